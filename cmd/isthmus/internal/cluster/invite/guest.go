package invite

import (
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// ParseGuestAddress returns the address at which a guest's clients connect, in the form that the cluster stores.
func ParseGuestAddress(text string) (string, error) {
	bare, _ := units.KafkaAddresses([]string{units.TidyAddress(text)})
	host, port, err := units.SplitAddress(strings.ToLower(bare[0]))
	if err != nil {
		return "", err
	}
	if host == "" || net.ParseIP(host).IsUnspecified() {
		return "", errors.New("name the host to which the guest's clients connect, such as acme.streams.example:9093")
	}
	return net.JoinHostPort(strings.TrimSuffix(host, "."), port), nil
}

// ParseAgents reads who runs a guest's agents: one identity, or an account at AWS or Google.
func ParseAgents(text string) (m client.Match, account client.Account, err error) {
	text = strings.TrimSpace(text)
	switch tenant, object, _ := strings.Cut(text, "/"); {
	case text == "":
		return m, account, nil
	case strings.HasPrefix(text, "arn:"):
		m.ARN = text
	case strings.HasPrefix(text, "spiffe://"):
		m.URI = text
	case strings.Contains(text, "@"):
		m.Subject = text
	case bindings.IsAzureID(tenant):
		m.Issuer, m.Subject = tenant, object
	default:
		account, err = ParseAccount(text)
		return m, account, err
	}
	if err := bindings.SetMethod(&m); err != nil {
		return m, account, fmt.Errorf("%q: write an AWS account or role, a project or service account of Google, TENANT/OBJECT at Azure, or the spiffe:// URI of a certificate", text)
	}
	return m, account, nil
}

// GuestCommand returns the command that writes a guest's settings, and changes no terms.
func GuestCommand(group, address string) string {
	return "isthmus invite create " + group + " --guest " + shell.Quote(address)
}

// PasswordCommand returns the command that replaces the password of a guest's first user. Other groups may have users of that name.
func PasswordCommand(group string) string {
	return "isthmus user password " + group + " --group " + group
}
