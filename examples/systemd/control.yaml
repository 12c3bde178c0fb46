# Options of isthmus-control.service. "isthmus control --help --all" explains them. After a change, check the file:
#   isthmus control --config /etc/isthmus/control.yaml --print-config

# The log of the control plane. The service can write only below this folder.
data-dir: /var/lib/isthmus

# Where the cluster keeps its records, and the cluster's name, which can't change later.
#bucket: s3://BUCKET/PREFIX?region=eu-central-1
#cluster: isthmus

# A restore needs this key, so keep a copy on another machine. The ARN of a KMS key works too. The service can't write there, so run:
#   openssl rand -base64 32 | sudo install -m 640 -g isthmus /dev/stdin /etc/isthmus/secrets.key
#secrets-key: /etc/isthmus/secrets.key

# Agents connect here. A new cluster then needs secrets-key.
#listen: 0.0.0.0:7400
#advertise: [control.example.com]
