# The collector in the production account: OTLP in, to the produce-only group.
receivers:
  otlp: {protocols: {http: {endpoint: "${env:OTLP_ADDRESS}"}}}
processors:
  batch: {timeout: 100ms}
exporters:
  kafka:
    brokers: ${env:BROKERS} # [host:port, ...]
    producer: {compression: lz4, required_acks: -1}
service:
  telemetry: {metrics: {level: none}}
  pipelines:
    logs: {receivers: [otlp], processors: [batch], exporters: [kafka]}
    traces: {receivers: [otlp], processors: [batch], exporters: [kafka]}
