# The control plane, a group that produces, one that fetches, and one that deletes objects. Everybody logs in with certificates.
control:
  enabled: true
  bucket: file:///bucket
  secretsKey: {existingSecret: isthmus-secrets}
  tls: {existingSecret: control-tls}
  login:
    clientCAs: [{domain: lab, existingSecret: lab-ca}]
  extraVolumes: &volume [{name: bucket, persistentVolumeClaim: {claimName: bucket}}]
  extraVolumeMounts: &mount [{name: bucket, mountPath: /bucket}]
controlPlane: {caSecret: lab-ca}
agentDefaults:
  replicas: 1
  kafka: {insecure: true, logins: [none]}
  extraVolumes: *volume
  extraVolumeMounts: *mount
agents:
  prod:
    roles: [produce]
    login: {method: mtls, existingSecret: prod-login}
  analytics:
    roles: [fetch]
    login: {method: mtls, existingSecret: analytics-login}
  maintenance:
    roles: [jobs]
    login: {method: mtls, existingSecret: maintenance-login}
