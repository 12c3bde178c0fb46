# Agents that read, in another account. They dial out to the control plane.
region: eu-west-1
controlPlane:
  addresses: [control.example.com:7400]
  pin: sha256:0d0b3ee4d2ad4b1e2b2cbc0a3ad4f8b6a1e2d9a3b7c1f5e8d6c4b2a09f8e7d6c
agents:
  analytics:
    roles: [fetch]
    replicas: 3
    kafka: {insecure: true, logins: [none]}
    serviceAccount:
      annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::333333333333:role/isthmus-agent-analytics"}
