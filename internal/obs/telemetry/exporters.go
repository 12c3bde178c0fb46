package telemetry

import (
	"context"

	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploggrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploghttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetricgrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetrichttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

func (c *Config) spanExporter(ctx context.Context) (sdktrace.SpanExporter, error) {
	if c.Protocol == GRPC {
		return otlptracegrpc.New(ctx, otlptracegrpc.WithEndpointURL(c.Endpoint))
	}
	return otlptracehttp.New(ctx, otlptracehttp.WithEndpointURL(c.Endpoint+"/v1/"+Traces))
}

func (c *Config) metricExporter(ctx context.Context) (sdkmetric.Exporter, error) {
	if c.Protocol == GRPC {
		return otlpmetricgrpc.New(ctx, otlpmetricgrpc.WithEndpointURL(c.Endpoint))
	}
	return otlpmetrichttp.New(ctx, otlpmetrichttp.WithEndpointURL(c.Endpoint+"/v1/"+Metrics))
}

func (c *Config) logExporter(ctx context.Context) (sdklog.Exporter, error) {
	if c.Protocol == GRPC {
		return otlploggrpc.New(ctx, otlploggrpc.WithEndpointURL(c.Endpoint))
	}
	return otlploghttp.New(ctx, otlploghttp.WithEndpointURL(c.Endpoint+"/v1/"+Logs))
}
