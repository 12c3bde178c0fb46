package try

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/demo/local"
	"github.com/isthmusdata/isthmus/control/client"
)

// joinLife is how long a join token is valid.
const joinLife = 24 * time.Hour

// newJoinToken returns a random token, and its hash, which the control plane stores.
func newJoinToken() (token string, hash []byte, err error) {
	var raw [20]byte
	if _, err := rand.Read(raw[:]); err != nil {
		return "", nil, fmt.Errorf("create a join token: %w", err)
	}
	token = "isthmus-join-" + strings.ToLower(base32.StdEncoding.EncodeToString(raw[:]))
	sum := sha256.Sum256([]byte(token))
	return token, sum[:], nil
}

// printJoin creates a join token, and prints the command with which an agent on another machine joins.
func printJoin(ctx context.Context, w io.Writer, c *local.Cluster, operator *client.Client, advertise string) error {
	token, hash, err := newJoinToken()
	if err != nil {
		return err
	}
	err = operator.PutJoinToken(ctx, client.JoinToken{
		Hash: hash, Until: time.Now().Add(joinLife), Group: playgroundGroup, Roles: []string{"produce", "fetch"}, IDPrefixes: []string{"*"},
	})
	if err != nil {
		return fmt.Errorf("create a join token: %w", err)
	}
	address, err := reachable(c.Control().OutsideAddr(), advertise)
	if err != nil {
		return err
	}
	fmt.Fprintf(w, `
To join from another machine (once, within %d hours; the agent needs its own credentials for the bucket)
  isthmus agent --control %s --control-pin %s --join %s --group %s --roles fetch --state ./isthmus-agent
`, int(joinLife.Hours()), address, c.Control().Pin(), token, playgroundGroup)
	return nil
}

// reachable returns an address at which other machines can reach a listener.
func reachable(listens net.Addr, advertise string) (string, error) {
	host, port, err := net.SplitHostPort(listens.String())
	if err != nil {
		return "", fmt.Errorf("the control plane listens on %s: %w", listens, err)
	}
	if advertise != "" {
		return net.JoinHostPort(advertise, port), nil
	}
	if ip := net.ParseIP(host); ip == nil || !ip.IsUnspecified() {
		return net.JoinHostPort(host, port), nil
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		return "", fmt.Errorf("list the addresses of this machine: %w", err)
	}
	best := ""
	for _, o := range own {
		if n, ok := o.(*net.IPNet); ok && n.IP.IsGlobalUnicast() && (best == "" || (n.IP.To4() != nil && strings.Contains(best, ":"))) {
			best = n.IP.String()
		}
	}
	best = cmp.Or(best, "127.0.0.1") // the machine has no other address
	return net.JoinHostPort(best, port), nil
}
