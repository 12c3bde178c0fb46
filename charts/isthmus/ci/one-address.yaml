# Groups whose agents share an address: that of a service, or of a load balancer.
controlPlane:
  addresses: [control.example.com:7400]
agents:
  analytics:
    roles: [fetch]
    kafka: {reach: one-address, insecure: true, logins: [none]}
  partners:
    roles: [fetch]
    kafka:
      reach: one-address
      host: kafka.example.com
      deregistrationSeconds: 30
      sourceRanges: [203.0.113.0/24]
      tls: {existingSecret: kafka-tls}
      logins: [scram]
    listeners:
      inside: {port: 9093}
networkPolicy:
  enabled: true
  kafkaFrom: [{podSelector: {}}]
