# Options of isthmus-agent.service. "isthmus agent --help --all" explains them. After a change, check the file:
#   isthmus agent --config /etc/isthmus/agent.yaml --print-config

# The agent's group, and what the agent does. Each cluster needs an agent with the role jobs in the bucket's account.
#group: prod
#roles: [produce, fetch]

# Kafka clusters for the role mirror, and schema registries. These files have logins, so let only the service read them:
#   install -m 640 -g isthmus prod.yaml /etc/isthmus/
#source: [prod=/etc/isthmus/prod.yaml]

# The control nodes.
#control: [127.0.0.1:7400]

# Kafka clients connect here. An address beyond loopback needs a certificate. The user isthmus must be able to read its key.
#kafka: 0.0.0.0:9092
#advertise: broker-1.example.com:9092
#tls-cert: /etc/isthmus/agent.crt
#tls-key: /etc/isthmus/agent.key

# How these clients must log in: scram, plain, oauthbearer, certificate. Beyond loopback it is needed, and none serves everybody.
#kafka-logins: [scram]

# More addresses for clients, each with its own logins and TLS.
#listener: [{name: partners, address: "0.0.0.0:9093", logins: [certificate], tls-cert: /etc/isthmus/agent.crt, tls-key: /etc/isthmus/agent.key}]
