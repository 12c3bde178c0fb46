package agent

import (
	"net"
	"testing"
)

func TestPeersGetAnAddressThatTheyCanReach(t *testing.T) {
	for _, c := range []struct{ listen, want string }{
		{"0.0.0.0:0", "10.0.0.7"}, {":0", "10.0.0.7"}, {"127.0.0.1:0", "127.0.0.1"},
	} {
		l, err := net.Listen("tcp", c.listen)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		_, port, err := net.SplitHostPort(l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if got, want := reachable(l.Addr(), "10.0.0.7:7946"), net.JoinHostPort(c.want, port); got != want {
			t.Errorf("--peer %s: others get %s, want %s", c.listen, got, want)
		}
	}
}
