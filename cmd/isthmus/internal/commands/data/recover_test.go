package data

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/recovery"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestRecoverKeepsTheContextBesideBrokers(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", dir)
	const text = "current: home\ncontexts:\n  home:\n    control: localhost:9090\n    tls-ca: /ca.pem\n    tls-cert: /own.pem\n"
	if err := errors.Join(os.Mkdir(dir+"/isthmus", 0o700), os.WriteFile(filepath.Join(dir, "isthmus", "contexts.yaml"), []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	for args, authority := range map[string]string{"--brokers localhost:9092 --sasl-user ann": "/ca.pem", "--brokers localhost:9092": ""} {
		cmd := newRecover()
		cmd.Flags().String(cli.ContextFlag, "", "")
		err := cmd.ParseFlags(strings.Fields(args))
		if err == nil {
			_, err = cli.Resolve(cmd)
		}
		value := func(name string) string { return cmd.Flags().Lookup(name).Value.String() }
		if err != nil || !strings.Contains(value("control"), "localhost:9090") || value("tls-ca") != authority || value("tls-cert") != "" {
			t.Errorf("%s: %v, with the control plane %s and the authority %q", args, err, value("control"), value("tls-ca"))
		}
	}
}

func TestSettlingOnlyChangesWarnsOfNoLostRecords(t *testing.T) {
	found := &recovery.Found{Changes: []*controlpb.UndoneChange{{}}}
	if risk, question := discardQuestion(found); risk == discardIsFinal || !strings.Contains(question, "1 undone change") {
		t.Errorf("%s: %s", risk, question)
	}
	found.Unknown = errors.New("the bucket is away")
	if risk, _ := discardQuestion(found); risk != discardIsFinal {
		t.Error(risk)
	}
}
