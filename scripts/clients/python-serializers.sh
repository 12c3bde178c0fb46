#!/usr/bin/env bash
# Confluent's serializers for Python.
exec "$(dirname "$0")/../python-client.sh" python-serializers serializers.py \
  anyio==4.16.0 attrs==26.1.0 Authlib==1.10.0 avro==1.12.2 cachetools==8.0.5 certifi==2026.10.19.post1 \
  cffi==2.1.1 charset-normalizer==3.5.3 confluent-kafka==2.16.1 cryptography==51.0.1 fastavro==1.14.0 googleapis-common-protos==1.76.0 \
  h11==0.16.0 httpcore2==2.18.2 httpx2==2.18.2 idna==3.22 joserfc==1.8.0 jsonschema==4.26.0 \
  jsonschema-specifications==2025.9.1 protobuf==7.37.1 pycparser==3.12 referencing==0.37.0 requests==2.34.2 rpds-py==2026.9.1 \
  truststore==0.10.5 typing_extensions==4.16.0 urllib3==2.8.1
