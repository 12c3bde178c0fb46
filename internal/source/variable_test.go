package source

import (
	"strings"
	"testing"
)

func TestSourceInAVariable(t *testing.T) {
	t.Setenv("SOURCE_0", "kafka: {brokers: ['127.0.0.1:9092'], topics: [orders]}")
	if s, err := Read("env:SOURCE_0"); err != nil || !s.Kafka.MayLeave("orders") {
		t.Error(s, err)
	}
	t.Setenv("SOURCE_0", "")
	if _, err := Read("env:SOURCE_0"); err == nil || !strings.Contains(err.Error(), `"SOURCE_0" is empty`) {
		t.Error(err)
	}
}
