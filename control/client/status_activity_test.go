package client

import (
	"errors"
	"testing"
)

// TestActivityOfAnOlderControlPlane: callers can tell that the control plane doesn't know the call.
func TestActivityOfAnOlderControlPlane(t *testing.T) {
	if _, err := serve(t, &script{}).Activity(t.Context(), 0, 0); !errors.Is(err, ErrOlder) {
		t.Errorf("a control plane without this service: %v", err)
	}
}
