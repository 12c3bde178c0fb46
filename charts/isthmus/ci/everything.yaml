# Every value is set.
image: {repository: registry.example.com/isthmus, tag: "1.2.3", digest: "sha256:4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945", pullPolicy: Always}
imagePullSecrets: [registry]
nameOverride: streams
fullnameOverride: acme
region: eu-west-1
clusterDomain: k8s.acme.internal
commonLabels: {team: data}
commonAnnotations: {contact: data@acme.example}
terminationGracePeriodSeconds: 120
control:
  enabled: true
  replicas: 3
  cluster: live
  bucket: s3://acme-events/streams?region=eu-west-1
  secretsKey: {kmsKeyArn: "arn:aws:kms:eu-west-1:222222222222:key/1234abcd-12ab-34cd-56ef-1234567890ab"}
  tls: {existingSecret: control-tls}
  noticeWebhook: {existingSecret: notices}
  advertise: [control.example.com, 10.9.8.7]
  login:
    stsRegions: [eu-west-1, us-east-1]
    oidcIssuers: ["https://a1b2.tokens.sts.global.api.aws"]
    clientCAs: [{domain: lab, existingSecret: lab-ca}, {domain: office.example, existingSecret: office-ca}]
  console:
    enabled: true
    url: https://console.example.com
    issuer: https://login.example.com
    clientId: isthmus
    clientSecret: {existingSecret: console-client}
    scopes: [email, groups]
    tls: {existingSecret: console-tls}
    service: {type: LoadBalancer, annotations: {a: b}}
  outside: {enabled: true, type: NodePort, domain: control.example.com, sourceRanges: [10.0.0.0/8], annotations: {a: b}}
  persistence: {size: 200Gi, storageClass: gp3}
  resources: {requests: {cpu: "2", memory: 16Gi}, limits: {cpu: "4", memory: 16Gi}}
  options: {max-topics: 2000000, journal: sync, compact-after: 10m, auto-create-topics: false}
  serviceAccount: {create: true, name: control, annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::222222222222:role/isthmus-live-control"}}
  podLabels: {tier: control}
  podAnnotations: {note: control}
  nodeSelector: {kubernetes.io/arch: amd64}
  tolerations: [{key: dedicated, operator: Equal, value: isthmus, effect: NoSchedule}]
  affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: In, values: [ssd]}]}]}}}
  priorityClassName: system-cluster-critical
  extraEnv: [{name: HTTPS_PROXY, value: "http://proxy:3128"}]
  extraEnvFrom: [{configMapRef: {name: settings, optional: true}}]
  extraVolumes: [{name: more, emptyDir: {}}]
  extraVolumeMounts: [{name: more, mountPath: /more}]
agentDefaults:
  replicas: 3
  podLabels: {tier: agents}
  kafka: {tls: {existingSecret: kafka-tls}, logins: [none], serviceAnnotations: {a: b}, sourceRanges: [10.0.0.0/8]}
  autoscaling: {enabled: true, minReplicas: 3, maxReplicas: 4, targetCPU: 50}
  serviceAccount: {annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::222222222222:role/isthmus-agent-prod"}}
  extraEnv: [{name: HTTPS_PROXY, value: "http://proxy:3128"}]
  extraVolumes: [{name: more, emptyDir: {}}]
  extraVolumeMounts: [{name: more, mountPath: /more}]
agents:
  prod-a: {group: prod, zone: eu-west-1a, roles: [produce], options: {flush-interval: 100ms, max-connections: 1000000}, affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: noisy}}}}]}}, kafka: {reach: node-port, nodePort: 30092}}
  prod-b: {group: prod, zone: eu-west-1b, roles: [produce], kafka: {reach: node-port, nodePort: 30093}}
  analytics: {roles: [fetch], credentials: web-identity, kafka: {reach: load-balancer, port: 9094, domain: kafka.example.com}}
  batch: {roles: [fetch], zone: "", kafka: {reach: pod-ips, logins: [scram, plain]}, listeners: {partners: {port: 9095, reach: load-balancer, domain: partners.example.com, logins: [certificate], tls: {existingSecret: partners-tls}}, mesh: {port: 9096, reach: node-port, nodePort: 30096, logins: [none], tls: {existingSecret: ""}, insecure: true}}, login: {method: aws-sigv4}, tolerations: [{operator: Exists}]}
  maintenance: {roles: [jobs], replicas: 1, autoscaling: {enabled: false}, priorityClassName: low, serviceAccount: {create: false, name: jobs}, login: {method: mtls, existingSecret: maintenance-login}}
metrics:
  enabled: true
  cluster: acme-live
  serviceMonitor: {enabled: true, interval: 10s, labels: {release: prometheus}}
  alerts: {enabled: true, labels: {release: prometheus}, disabled: [IsthmusProcessDown]}
  dashboards: {enabled: true, labels: {team: platform}, annotations: {grafana_folder: isthmus}}
networkPolicy:
  enabled: true
  kafkaFrom: [{namespaceSelector: {matchLabels: {kafka: allowed}}}]
  consoleFrom: [{ipBlock: {cidr: 10.1.0.0/16}}]
  controlFrom: [{ipBlock: {cidr: 10.0.0.0/8}}]
  metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
catalog:
  enabled: true
  replicas: 3
  url: https://tables.example.com:8181
  tls: {existingSecret: catalog-tls}
  service: {type: LoadBalancer, annotations: {team: data}}
  trustedProxies: [10.0.0.0/16]
  glue: ["analytics@eu-west-1=arn:aws:iam::333333333333:role/isthmus-glue"]
  login: {method: mtls, existingSecret: catalog-login}
  resources: {limits: {memory: 2Gi}}
  options: {group-rate: 200}
  serviceAccount: {name: tables, annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::222222222222:role/isthmus-live-catalog"}}
  podLabels: {tier: edge}
  podAnnotations: {note: tables}
  nodeSelector: {pool: edge}
  tolerations: [{key: edge, operator: Exists}]
  affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: noisy}}}}]}}
  priorityClassName: high
  extraEnv: [{name: GOMEMLIMIT, value: 1600MiB}]
  extraEnvFrom: [{configMapRef: {name: proxy}}]
  extraVolumes: [{name: extra, emptyDir: {}}]
  extraVolumeMounts: [{name: extra, mountPath: /extra}]
