# The collector in the analytics account: from the fetch-only group to whatever takes OTLP as JSON.
receivers:
  kafka:
    brokers: ${env:BROKERS} # [host:port, ...]
    group_id: otel
    initial_offset: earliest
    message_marking: {after: true}
exporters:
  otlp_http: {endpoint: "http://${env:OTLP_ADDRESS}", encoding: json, compression: none}
service:
  telemetry: {metrics: {level: none}}
  pipelines:
    logs: {receivers: [kafka], exporters: [otlp_http]}
    traces: {receivers: [kafka], exporters: [otlp_http]}
