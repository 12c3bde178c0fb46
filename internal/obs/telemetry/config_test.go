package telemetry

import (
	"math"
	"reflect"
	"strings"
	"testing"
)

func TestConfigAsPeopleTypeIt(t *testing.T) {
	c := Config{Endpoint: " https://otlp.example/otlp/\r", Protocol: "HTTP/protobuf", Signals: []string{"Traces", " logs"}}
	want := Config{Endpoint: "https://otlp.example/otlp", Protocol: HTTP, Signals: []string{Traces, Logs}}
	if err := c.Validate(); err != nil || !reflect.DeepEqual(c, want) {
		t.Errorf("%+v, %v", c, err)
	}
	for want, change := range map[string]func(*Config){
		"such as http://localhost:4318": func(c *Config) { c.Endpoint = "localhost:4318" },
		"leave out /v1/traces":          func(c *Config) { c.Endpoint = "http://localhost:4318/v1/traces" },
		"OTEL_EXPORTER_OTLP_HEADERS":    func(c *Config) { c.Endpoint = "https://me:secret@otlp.example" },
		"use http or grpc":              func(c *Config) { c.Protocol = "udp" },
		"use traces, metrics or logs":   func(c *Config) { c.Signals = []string{"spans"} },
		"--trace-sample 10: use a":      func(c *Config) { c.Sample = 10 },
		"--trace-sample NaN: use a":     func(c *Config) { c.Sample = math.NaN() },
	} {
		c := Default()
		change(&c)
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
