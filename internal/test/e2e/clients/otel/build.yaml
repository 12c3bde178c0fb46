# What the OpenTelemetry collector of the end-to-end tests is built of: OTLP in, Kafka out and in again,
# OTLP out. Every version is that of the collector.
dist:
  name: otelcol
  description: OpenTelemetry collector with what isthmus is tested with
  output_path: ${BUILD_DIR}
receivers:
  - gomod: go.opentelemetry.io/collector/receiver/otlpreceiver v0.155.0
  - gomod: github.com/open-telemetry/opentelemetry-collector-contrib/receiver/kafkareceiver v0.155.0
exporters:
  - gomod: go.opentelemetry.io/collector/exporter/otlphttpexporter v0.155.0
  - gomod: github.com/open-telemetry/opentelemetry-collector-contrib/exporter/kafkaexporter v0.155.0
processors:
  - gomod: go.opentelemetry.io/collector/processor/batchprocessor v0.155.0
