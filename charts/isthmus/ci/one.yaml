# One control node, and one group for everything, in one Kubernetes cluster.
control:
  enabled: true
  bucket: s3://acme-events?region=eu-west-1
  secretsKey: {existingSecret: isthmus-secrets}
  login: {stsRegions: [eu-west-1]}
controlPlane:
  pin: sha256:0d0b3ee4d2ad4b1e2b2cbc0a3ad4f8b6a1e2d9a3b7c1f5e8d6c4b2a09f8e7d6c
agents:
  all:
    roles: [produce, fetch, jobs]
    kafka: {insecure: true, logins: [none]}
