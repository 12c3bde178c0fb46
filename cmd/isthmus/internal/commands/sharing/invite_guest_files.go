package sharing

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/contexts"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/settings"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

const guestMechanism = "SCRAM-SHA-512"

// guestFiles are a guest's settings with its password. There are two, because librdkafka refuses Java's way to name a password.
// The zero value has none.
type guestFiles struct {
	group, address   string
	java, librdkafka string // paths
}

func filesOf(group, address, out string) guestFiles {
	const ending = ".librdkafka.conf"
	if name, is := strings.CutSuffix(out, ending); is {
		out = name + ".properties"
	}
	return guestFiles{group, address, out, strings.TrimSuffix(out, filepath.Ext(out)) + ending}
}

func (f guestFiles) paths() []string {
	if f.java == "" {
		return nil
	}
	return []string{f.java, f.librdkafka}
}

// heading is the first line of both files.
func (f guestFiles) heading() string {
	return fmt.Sprintf("# Kafka settings of the guest %s at %s. Keep them secret: they have its password.\n", f.group, f.address)
}

func (f guestFiles) exist() bool {
	_, err := os.Stat(f.java)
	return err == nil
}

// check refuses files that have anything but earlier settings of this guest, whose password no longer works.
func (f guestFiles) check() error {
	for _, path := range f.paths() {
		if _, err := os.Stat(filepath.Dir(path)); err != nil {
			return fmt.Errorf("--out: %w", err)
		}
		text, err := userfile.Read(path, userfile.Keys)
		if !errors.Is(err, fs.ErrNotExist) && (err != nil || !strings.HasPrefix(string(text), f.heading())) {
			return fmt.Errorf("%s exists: name a new file with --out", path)
		}
	}
	return nil
}

// write writes both files, which only their creator can read.
func (f guestFiles) write(password string) error {
	if err := f.check(); err != nil || f.java == "" {
		return err
	}
	c := settings.Connection{
		Addresses: []string{f.address}, TLS: !invite.IsLocal(f.address), PublicCA: true, Login: guestMechanism, User: f.group, Password: password,
		ConsumerGroup: f.group + "-1", Registry: "http://" + f.address,
	}
	if c.TLS {
		c.Registry = "https://" + f.address
	}
	java, _ := c.For(settings.Java) // notes are for what a person must fill in
	librdkafka, _ := c.For(settings.Librdkafka)
	heading := f.heading() + fmt.Sprintf("# Names of consumer groups must begin with %s-. Schemas are at %s, with the same login.\n", f.group, c.Registry)
	err := f.remove()
	if err == nil {
		err = errors.Join(cli.WritePassword(f.java, heading+java), cli.WritePassword(f.librdkafka, heading+librdkafka))
	}
	if err != nil {
		return fmt.Errorf("write the guest's settings: %w", err)
	}
	return nil
}

func (f guestFiles) remove() error {
	for _, path := range f.paths() {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// forAgents returns the file for the options of a guest's agents. If the usual one is another cluster's, it is named after the settings.
func (f guestFiles) forAgents(group, pin string) (string, error) {
	const ending = "-agent.yaml"
	path := filepath.Join(filepath.Dir(f.java), group+ending)
	err := checkOptionsFile(path, group, pin)
	if err != nil && f.java != "" {
		path = strings.TrimSuffix(f.java, filepath.Ext(f.java)) + ending
		err = checkOptionsFile(path, group, pin)
	}
	if err != nil {
		return "", usage.Error{Err: err}
	}
	return path, nil
}

// writeAgentsFile writes the options of a guest's agents, apart from their certificates.
func (h *hosting) writeAgentsFile(r planner.Result) error {
	ca, err := writeAuthority(h.agentsFile, r.Code)
	if err != nil {
		return err
	}
	l := login.Config{Addresses: r.Code.Addresses, Pin: r.Code.Pin, Method: r.Bucket.Agents[0].Method, Audience: r.Bucket.AzureAudience}
	if region := h.O.Flags().Lookup("login-region"); region != nil && l.Method == bindings.MethodSigV4 {
		l.Region = cli.FlagValue(region)
	}
	_, port, err := net.SplitHostPort(h.address)
	if err != nil {
		return err
	}
	options := agentOptions(l, ca, r.Bucket, []string{grants.Fetch}, h.Cloud.STSEndpoint)
	options["advertise"], options["kafka"], options["kafka-logins"] = contexts.Values{h.address}, contexts.Values{":" + port}, contexts.Values{"scram"}
	if invite.IsLocal(h.address) {
		options["kafka"] = contexts.Values{h.address}
	}
	if err := writeOptions(h.agentsFile, options); err != nil {
		return err
	}
	h.report.Files.Agents = h.agentsFile
	return nil
}
