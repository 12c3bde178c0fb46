//go:build e2e

package cluster

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// overwrite gives a file the content of another one.
func overwrite(t *testing.T, file, with string) {
	t.Helper()
	text, err := os.ReadFile(with)
	if err == nil {
		err = os.WriteFile(file, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestClientCAIsReadAgain(t *testing.T) {
	t.Parallel()
	old, next, file := newLabCA(t), newLabCA(t), filepath.Join(t.TempDir(), "lab.crt")
	overwrite(t, file, old.file)
	_, address, admin := startControlEverywhere(t, func(c *controlConfig) { c.Admission.ClientCAs = []string{"lab=" + file} })
	if code, _, stderr := command(t, append([]string{"binding", "create", "op", "--admin", "--uri", "spiffe://lab/op"}, asAdmin(address, admin)...)...); code != 0 {
		t.Fatal(stderr)
	}
	check := func(when string, trusted *labCA) {
		t.Helper()
		for _, ca := range []*labCA{old, next} {
			cert, key := ca.identity("op")
			code, _, stderr := command(t, "group", "list", "--control", address, "--control-ca", filepath.Join(admin, "ca.crt"), "--login-cert", cert, "--login-key", key)
			if (code == 0) != (ca == trusted) {
				t.Errorf("%s, with the old authority %v: exit code %d, %s", when, ca == old, code, stderr)
			}
		}
	}
	check("before the change", old)
	overwrite(t, file, next.file)
	check("after the change", next)
	overwrite(t, file, os.DevNull)
	check("while the file is empty", next)
}

func TestControlCAIsReadAgain(t *testing.T) {
	t.Parallel()
	_, address, admin := startControlEverywhere(t)
	l := login.Default()
	l.Addresses, l.CA, l.Cert, l.Key = []string{address}, newLabCA(t).file, filepath.Join(admin, "admin.crt"), filepath.Join(admin, "admin.key")
	config, err := l.Client("", "", nil)
	if err != nil {
		t.Fatal(err)
	}
	config.LeaveStrangers = true
	c, err := client.Dial(config, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ask := func() error {
		_, err := c.Status(t.Context())
		return err
	}
	if ask() == nil {
		t.Fatal("another authority is accepted")
	}
	overwrite(t, l.CA, filepath.Join(admin, "ca.crt"))
	eventually.Succeeds(t, "the client trusts the new authority", ask)
}
