package data

import (
	"strings"
	"testing"
)

func TestPlainConfig(t *testing.T) {
	for pair, want := range map[string]string{
		"retention.ms=7d": "604800000", "retention.ms=-1": "-1", "retention.ms=1000": "1000", "max.message.bytes=2m": "2097152",
		"retention.bytes=10GB": "10000000000", "cleanup.policy=delete": "delete", "message.timestamp.type=LogAppendTime": "LogAppendTime",
	} {
		key, _, _ := strings.Cut(pair, "=")
		if got, err := parsePairs([]string{pair}); err != nil || got[key] != want {
			t.Errorf("%s: %v, %v; want %s", pair, got, err, want)
		}
	}
}
