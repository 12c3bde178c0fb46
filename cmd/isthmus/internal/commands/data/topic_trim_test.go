package data

import (
	"strings"
	"testing"
)

func TestDescribeErasing(t *testing.T) {
	if got := describeErasing(2); !strings.Contains(got, "may still be in the bucket: up to 2 objects") {
		t.Errorf("with objects left: %s", got)
	}
}
