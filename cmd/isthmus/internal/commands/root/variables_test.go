package root

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// resolved reads the options of a command line while some variables are set. It returns the flags and the notes.
func resolved(t *testing.T, line string, variables ...string) (flags *pflag.FlagSet, notes string, err error) {
	t.Helper()
	t.Run(line, func(t *testing.T) { // which unsets the variables again
		for _, v := range variables {
			name, value, _ := strings.Cut(v, "=")
			t.Setenv(name, value)
		}
		cmd, args, fault := newRoot(false).Find(strings.Fields(line))
		if fault != nil {
			t.Fatal(fault)
		}
		if fault := cmd.ParseFlags(args); fault != nil {
			t.Fatal(fault)
		}
		var said bytes.Buffer
		cmd.SetErr(&said)
		for range 2 { // as when a command asks first
			_, err = cli.Resolve(cmd)
		}
		flags, notes = cmd.Flags(), said.String()
	})
	return flags, notes, err
}

// eachOption visits the options that variables set, of the servers or of the other commands.
func eachOption(cmd *cobra.Command, ofServers bool, visit func(path string, f *pflag.Flag)) {
	path := strings.TrimPrefix(cmd.CommandPath(), "isthmus ")
	first, _, _ := strings.Cut(path, " ")
	if slices.Contains([]string{"agent", "control", "catalog", "playground", "demo", "standby"}, first) == ofServers && cmd.Flags().Lookup("print-config") != nil {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if cli.IsOption(f) && (!ofServers || path == first) {
				visit(path, f)
			}
		})
	}
	for _, child := range cmd.Commands() {
		eachOption(child, ofServers, visit)
	}
}

// TestNoVariableOfAServerActsInSilence fails for a new option that has the name of a server's, until somebody has decided what it means.
func TestNoVariableOfAServerActsInSilence(t *testing.T) {
	sameMeaning := []string{"cluster", "flush-interval", "for", "http", "log-level", "log-table", "open", "output", "sts-endpoint"}
	ignored := map[string]string{
		"access": "sha256:" + strings.Repeat("0f", 32), "catalog": "127.0.0.1:8181", "id": "control-1", "state": "/var/lib/isthmus", "port": "tcp://10.0.0.1:9092",
	}
	named := map[string]string{"bucket": "s3://acme", "group": "prod", "max-agents": "100", "password-file": "password", "roles": "fetch", "user": "alice"}
	ofServers := map[string]bool{}
	eachOption(New(), true, func(_ string, f *pflag.Flag) { ofServers[f.Name] = true })
	seen := map[string]bool{}
	eachOption(New(), false, func(path string, f *pflag.Flag) {
		// Kubernetes sets these for services whose names begin with isthmus.
		ofKubernetes := slices.Contains(strings.Split(f.Name, "-"), "port") || strings.HasSuffix(f.Name, "service-host")
		if (!ofServers[f.Name] && !ofKubernetes) || cli.IsConnection(f.Name) || slices.Contains(sameMeaning, f.Name) {
			return
		}
		seen[f.Name] = true
		variable := cli.EnvName(f.Name)
		flags, notes, err := resolved(t, path, variable+"="+ignored[f.Name]+named[f.Name])
		switch set := flags.Changed(f.Name); {
		case ignored[f.Name]+named[f.Name] == "":
			t.Errorf("isthmus %s --%s takes %s, which a server has too: add it to cli/variables.go, or use cli.AddOnlyTyped", path, f.Name, variable)
		case ignored[f.Name] != "" && (set || err != nil || notes != ""):
			t.Errorf("isthmus %s doesn't ignore %s: %v %s", path, variable, err, notes)
		case named[f.Name] != "" && (!set || err != nil || strings.Count(notes, variable) != 1):
			t.Errorf("isthmus %s doesn't take and name %s: %v %s", path, variable, err, notes)
		}
	})
	if len(seen) != len(ignored)+len(named) {
		t.Errorf("only these options are shared: %v", seen)
	}
}

func TestNoVariableOfAServerAddsAChange(t *testing.T) {
	ofServers := map[string]string{"group": "prod", "max-agents": "100", "roles": "fetch", "user": "alice"}
	typed := map[string]string{
		"mirror alter": "--freshness 5s", "binding alter": "--shares a", "group alter": "--note x", "user rule alter": "--case lower", "user alter": "--add-group a",
	}
	eachOption(New(), false, func(path string, f *pflag.Flag) {
		if !strings.HasSuffix(path, " alter") || ofServers[f.Name] == "" {
			return
		}
		variable := cli.EnvName(f.Name) + "=" + ofServers[f.Name]
		flags, notes, err := resolved(t, path+" "+typed[path], variable)
		if selects := path == "user alter"; err != nil || flags.Changed(f.Name) != selects || strings.Contains(notes, "is ignored") == selects {
			t.Errorf("%s isthmus %s %s: %v %s", variable, path, typed[path], err, notes)
		}
	})
}

func TestVariablesKeepTheirOtherUses(t *testing.T) {
	const hash = "sha256:0f0f"
	for _, c := range []struct{ variable, line, option, want string }{
		{"ISTHMUS_GROUP=export", "mirror alter --yes --print sh --output json --control a:1", "group", "export"},
		{"ISTHMUS_FRESHNESS=5s", "mirror alter --retention 1d", "freshness", "5s"},
		{"ISTHMUS_CATALOG=true", "binding alter --shares a", "catalog", "true"},
		{"ISTHMUS_PORT=7443", "console", "port", "7443"},
		{"ISTHMUS_ID=control-1", "control restore", "id", "control-1"},
		{"ISTHMUS_GROUP=prod", "binding create --roles fetch --admin", "group", "prod"},
		{"ISTHMUS_GROUP=prod", "binding create --view=false", "group", "prod"},
		// A binding for a person would fail with a group.
		{"ISTHMUS_GROUP=prod", "binding create --admin", "group", ""},
		{"ISTHMUS_ROLES=fetch", "binding create --own shop", "roles", ""},
		{"ISTHMUS_ACCESS=/etc/isthmus/access.yaml", "why", "access", "read"},
		{"ISTHMUS_ID=1", "topic undelete", "id", ""},
		// Typos reach the command, which refuses them.
		{"ISTHMUS_ID=c24e82a30d4a4b94", "topic delete --now", "id", "c24e82a30d4a4b94"},
		{"ISTHMUS_ID=c24e8", "topic delete --now", "id", "c24e8"},
		{"ISTHMUS_ID=null", "topic delete --now", "id", "null"},
		{"ISTHMUS_ACCESS=raed", "invite create", "access", "raed"},
		{"ISTHMUS_ACCESS=" + hash, "invite create", "access", hash},
		{"ISTHMUS_STATE=Ongiong", "transaction list", "state", "Ongiong"},
	} {
		flags, _, err := resolved(t, c.line, c.variable)
		if got := cli.FlagValue(flags.Lookup(c.option)); err != nil || got != c.want || cli.Typed(flags, c.option) {
			t.Errorf("%s isthmus %s: --%s is %q, want %q and not typed: %v", c.variable, c.line, c.option, got, c.want, err)
		}
	}
	for line, variable := range map[string]string{"console": "ISTHMUS_PORT=tcp", "binding create": "ISTHMUS_CATALOG=ture"} {
		if _, _, err := resolved(t, line, variable); err == nil {
			t.Errorf("isthmus %s accepts %s", line, variable)
		}
	}
}

// TestAReportSaysThatAVariableNarrowsIt finds such options by their help.
func TestAReportSaysThatAVariableNarrowsIt(t *testing.T) {
	found := 0
	eachOption(New(), false, func(path string, f *pflag.Flag) {
		narrows := slices.ContainsFunc([]string{"only ", "list only ", "look only ", "show only "}, func(start string) bool { return strings.HasPrefix(f.Usage, start) })
		changes := slices.ContainsFunc([]string{" create", " alter", " skip", " approve", "consume", " reset", " import", " trim"}, func(end string) bool { return strings.HasSuffix(path, end) })
		if !narrows || changes {
			return
		}
		found++
		value := map[string]string{"bool": "true", "duration": "1s"}[f.Value.Type()]
		if value == "" {
			value = "1"
		}
		if _, notes, _ := resolved(t, path, cli.EnvName(f.Name)+"="+value); !strings.Contains(notes, "this report is limited to --"+f.Name) {
			t.Errorf("isthmus %s --%s: %q", path, f.Name, notes)
		}
	})
	if found < 10 {
		t.Errorf("only %d options narrow a report", found)
	}
	if _, notes, _ := resolved(t, "access --group a", "ISTHMUS_GROUP=b"); notes != "" {
		t.Errorf("a typed flag gets a note: %s", notes)
	}
}

func TestNoAccessIsGivenWhileAFilterIsIgnored(t *testing.T) {
	control := " --control " + faultnet.Closed(t)
	for _, option := range []string{"where", "keep", "hash", "drop"} {
		t.Run(option, func(t *testing.T) {
			t.Setenv(cli.EnvName(option), "a=b")
			for _, line := range []string{
				"invite create acme --account 444444444444 --topic a --yes", "grant create --group acme --access read --topic a", "request approve 1 --yes", "mirror create --from a --share b",
			} {
				refusal(t, 2, strings.Fields(line+control), cli.EnvName(option), "give --"+option)
				if code, _, stderr := command(t, strings.Fields(line+" --print-config --"+option+" c=d")...); code != 0 {
					t.Errorf("isthmus %s with a typed --%s: %s", line, option, stderr)
				}
			}
		})
	}
}
