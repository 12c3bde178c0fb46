package root

import (
	"net"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// TestStatusWithoutControlPlane: the commands fail within seconds, and say what they tried.
func TestStatusWithoutControlPlane(t *testing.T) {
	t.Parallel()
	closed := faultnet.Closed(t)
	silent, err := net.Listen("tcp", freeport.Of(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = silent.Close() })
	for _, name := range []string{"status", "health", "top"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			refusal(t, 1, []string{name, "--control", closed}, closed, "is it running?")
		})
	}
	refusal(t, 1, []string{"health", "--control", silent.Addr().String(), "--timeout", "500ms"}, "did not answer within 500ms")
	refusal(t, 2, []string{"top", "--control", closed, "--interval", "1ms"}, "at least 500ms")
	refusal(t, 2, []string{"health", "--timeout", "0s"}, "--timeout")
}
