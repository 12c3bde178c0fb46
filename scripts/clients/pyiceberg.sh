#!/usr/bin/env bash
# PyIceberg, and moto as a stand-in for AWS Glue. They share most of their dependencies.
exec "$(dirname "$0")/../python-client.sh" pyiceberg pyiceberg_driver.py pyiceberg==0.12.0 moto==5.2.5 \
  annotated-types==0.8.0 blinker==1.9.0 boto3==1.45.8 botocore==1.45.8 cachetools==8.0.5 certifi==2026.10.19.post1 cffi==2.1.1 \
  charset-normalizer==3.5.3 click==8.5.1 cryptography==51.0.1 Flask==3.1.3 flask-cors==6.0.5 fsspec==2026.9.0 idna==3.22 \
  itsdangerous==2.2.0 Jinja2==3.1.6 jmespath==1.1.0 markdown-it-py==4.4.0 MarkupSafe==3.0.4 mdurl==0.1.2 mmh3==5.3.2 \
  pyarrow==27.0.0 pycparser==3.12 pydantic==2.14.4 pydantic_core==2.50.5 Pygments==2.21.1 pyparsing==3.3.4 pyroaring==1.2.0 \
  python-dateutil==4.0.0 PyYAML==6.0.5 requests==2.34.2 responses==0.26.3 rich==15.0.0 s3transfer==0.19.5 strictyaml==1.7.3 \
  tenacity==9.2.1 typing-inspection==0.4.5 typing_extensions==4.16.0 tzdata==2026.6 urllib3==2.8.1 Werkzeug==3.1.9 xmltodict==1.1.1 \
  zstandard==0.26.0
