package invite

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Server is the part of a code that admits one agent on a plain server. The code's secret is then a join token.
type Server struct {
	Group   string   `json:"g"`
	Roles   []string `json:"r"`
	Address string   `json:"h"` // HOST:PORT for Kafka clients
}

// IsCode reports whether a text is meant to have a code, which may still be damaged.
func IsCode(text string) bool { return strings.Contains(strings.ToLower(text), prefix) }

// Token returns the join token of a server's code.
func (l Code) Token() []byte { return hex.AppendEncode(nil, l.Secret) }

// ParseServer reads HOST or HOST:PORT, and returns HOST:PORT.
func ParseServer(text string) (string, error) {
	bare, _ := units.KafkaAddresses([]string{units.TidyAddress(text)})
	address := strings.ToLower(bare[0])
	if ip := net.ParseIP(strings.Trim(address, "[]")); ip != nil || !strings.Contains(address, ":") {
		address = net.JoinHostPort(strings.Trim(address, "[]"), "9092")
	}
	host, port, err := units.SplitAddress(address)
	if err != nil {
		return "", err
	}
	host = strings.TrimSuffix(host, ".")
	return net.JoinHostPort(host, port), certs.CheckHost(host)
}

// ServersCommand returns the command that prints codes for a group's servers.
func ServersCommand(group string, hosts ...string) string {
	command := "isthmus invite create " + group
	for _, host := range hosts {
		command += " --server " + shell.Quote(host)
	}
	return command
}

// AdmitServer stores a join token for one server, and returns the route with its secret. t has all but the hash and the host.
func AdmitServer(ctx context.Context, c *client.Client, route Code, address string, t client.JoinToken) (_ Code, err error) {
	route.Server, route.Secret = &Server{Group: t.Group, Roles: t.Roles, Address: address}, make([]byte, secretSize)
	if _, err := rand.Read(route.Secret); err != nil {
		return Code{}, fmt.Errorf("create a secret: %w", err)
	}
	hash := sha256.Sum256(route.Token())
	t.Hash = hash[:]
	if t.Host, _, err = net.SplitHostPort(address); err != nil {
		return Code{}, err
	}
	return route, c.PutJoinToken(ctx, t)
}
