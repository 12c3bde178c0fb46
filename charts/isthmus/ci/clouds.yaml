# Control nodes and agents with workload identity: of GKE, and of AKS.
control:
  enabled: true
  bucket: gs://acme-events
  secretsKey: {existingSecret: isthmus-secrets}
  login:
    oidcIssuers: ["https://accounts.google.com", "https://sts.windows.net/11111111-2222-3333-4444-555555555555/"]
  options: {oidc-audience: "api://isthmus"}
  serviceAccount:
    annotations: {iam.gke.io/gcp-service-account: control@acme.iam.gserviceaccount.com}
controlPlane:
  pin: sha256:0d0b3ee4d2ad4b1e2b2cbc0a3ad4f8b6a1e2d9a3b7c1f5e8d6c4b2a09f8e7d6c
agentDefaults:
  kafka: {insecure: true, logins: [none]}
agents:
  gke:
    roles: [fetch]
    login: {method: google-oidc}
    serviceAccount:
      annotations: {iam.gke.io/gcp-service-account: agent@acme.iam.gserviceaccount.com}
  aks:
    roles: [fetch]
    login: {method: azure-oidc}
    options: {login-audience: "api://isthmus"}
    podLabels: {azure.workload.identity/use: "true"}
    serviceAccount:
      annotations: {azure.workload.identity/client-id: 66666666-7777-8888-9999-000000000000}
