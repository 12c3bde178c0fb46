# Options of isthmus-catalog.service. "isthmus catalog --help --all" explains them. After a change, check the file:
#   isthmus catalog --config /etc/isthmus/catalog.yaml --print-config

# The control nodes. The catalog's identity needs a binding with --catalog.
#control: [127.0.0.1:7400]

# Query engines connect here. An address beyond loopback needs a certificate. The user isthmus must be able to read its key.
#listen: 0.0.0.0:8181
#advertise: https://tables.example.com:8181
#tls-cert: /etc/isthmus/catalog.crt
#tls-key: /etc/isthmus/catalog.key

# Groups whose tables are kept in AWS Glue, for Athena and Databricks.
#glue: ["analytics@eu-west-1=arn:aws:iam::333333333333:role/isthmus-glue"]
