package root

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// ownContexts gives a test a folder for configurations without contexts.
func ownContexts(t *testing.T) (file string) {
	t.Helper()
	dir := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", dir)
	return filepath.Join(dir, "isthmus", "contexts.yaml")
}

// does runs a command that must succeed.
func does(t *testing.T, line string) (stdout, stderr string) {
	t.Helper()
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.Trim(args[i], "'")
	}
	code, stdout, stderr := command(t, args...)
	if code != 0 {
		t.Fatalf("isthmus %s: code %d, %s", line, code, stderr)
	}
	return stdout, stderr
}

func wantOptions(t *testing.T, line string, want ...string) {
	t.Helper()
	printed, _ := does(t, line+" --print-config")
	printed = strings.Join(strings.Fields(printed), " ")
	for _, part := range want {
		if !strings.Contains(printed, part) {
			t.Errorf("isthmus %s: lacks %q:\n%s", line, part, printed)
		}
	}
}

// TestContextSetsOptionsOfConnections: a flag wins over a variable, that over the context, and that over the default.
func TestContextSetsOptionsOfConnections(t *testing.T) {
	ownContexts(t)
	if out, _ := does(t, "context create lab --control 127.0.0.1:1,127.0.0.1:2 --login open --brokers 127.0.0.1:3"); !strings.Contains(out, "in use: control plane at 127.0.0.1:1,127.0.0.1:2") {
		t.Errorf("the first context is not in use: %s", out)
	}
	if out, _ := does(t, "context create prod --control 127.0.0.1:4 --login aws-sigv4"); !strings.Contains(out, "isthmus context use prod") {
		t.Errorf("the second context: %s", out)
	}
	lab := []string{"control: [127.0.0.1:1, 127.0.0.1:2] # context lab", "login: open # context lab"}
	wantOptions(t, "topic list", lab...)
	wantOptions(t, "topic list --context prod", "control: [127.0.0.1:4] # context prod", "login: aws-sigv4 # context prod", "control-pin: \"\" # default")
	wantOptions(t, "topic list --context ''", "control: [127.0.0.1:7400] # default")
	wantOptions(t, "topic list --login auto", lab[0], "login: auto # flag")
	wantOptions(t, "topic list --control 127.0.0.1:5", "control: [127.0.0.1:5] # flag", "login: auto # default") // another cluster, another login
	wantOptions(t, "topic list --context lab --control 127.0.0.1:5", "control: [127.0.0.1:5] # flag", "login: open # context lab")
	wantOptions(t, "bench fetch", "brokers: [127.0.0.1:9092] # default") // no load on a cluster that the command line does not name
	wantOptions(t, "bench fetch --context lab", "brokers: [127.0.0.1:3] # context lab")
	wantOptions(t, "agent --group g --roles fetch", "control: [127.0.0.1:7400] # default")
	if out, _ := does(t, "cost --write 10"); !strings.Contains(out, "10 MiB/s written") {
		t.Errorf("cost asks the context in use instead of estimating: %s", out)
	}
	refusal(t, 1, []string{"cost", "--since", "1d"}, "context lab", "127.0.0.1:1")

	does(t, "context use prod")
	wantOptions(t, "topic list", "# context prod")
	t.Setenv("ISTHMUS_CONTEXT", "lab")
	wantOptions(t, "topic list", lab...)
	if _, note := does(t, "context use prod"); !strings.Contains(note, "ISTHMUS_CONTEXT=lab is set and overrides") {
		t.Errorf("the note is %q", note)
	}
	t.Setenv("ISTHMUS_LOGIN", "auto")
	wantOptions(t, "topic list", lab[0], "login: auto # environment ISTHMUS_LOGIN")
	t.Setenv("ISTHMUS_CONTEXT", "")
	wantOptions(t, "topic list", "control: [127.0.0.1:7400] # default")
}

// TestContextCommands: every verb does its work, prints JSON, and says what it chose.
func TestContextCommands(t *testing.T) {
	file := ownContexts(t)
	dir := t.TempDir()
	t.Chdir(dir)
	_, note := does(t, "context create prod --control 127.0.0.1:1 --control-ca ./ca.crt")
	if ca := filepath.Join(dir, "ca.crt"); !strings.Contains(note, ca) {
		t.Errorf("no note about a file that does not exist: %q", note)
	}
	var one contextResult
	out, _ := does(t, "context describe -o json")
	if err := json.Unmarshal([]byte(out), &one); err != nil || one.Name != "prod" || !one.Current || one.Options["control-ca"] != filepath.Join(dir, "ca.crt") {
		t.Errorf("%+v, %v", one, err)
	}
	does(t, "context alter prod --unset control-ca --control-insecure --control 127.0.0.1:2,127.0.0.1:3")
	does(t, "context create lab --brokers 127.0.0.1:4 --use")
	out, _ = does(t, "context list")
	if want := "prod      -        127.0.0.1:2,127.0.0.1:3   -       -"; !strings.Contains(out, want) || !strings.Contains(out, "lab       yes") {
		t.Errorf("list:\n%s", out)
	}
	for line, words := range map[string][]string{
		"context create prod --control 127.0.0.1:1":           {"already exists", "isthmus context alter prod"},
		"context create x":                                    {"--control", "--brokers"},
		"context create x --control nonsense":                 {"HOST:PORT"},
		"context create x --control 127.0.0.1:1 --login opn":  {"did you mean"},
		"context create x --control 127.0.0.1:1 --login mtls": {"--login-cert"},
		"context alter prod":                                  {"nothing to change"},
		"context alter prod --unset control-insecur":          {"did you mean control-insecure?"},
		"context alter prod --control-ca x":                   {"--control-insecure"},
		"context use prdo":                                    {"did you mean prod?", "isthmus context list"},
		"topic list --context prdo":                           {"did you mean prod?"},
		"context describe prdo":                               {"did you mean prod?"},
	} {
		code, _, stderr := command(t, strings.Fields(line)...)
		for _, word := range words {
			if code == 0 || !strings.Contains(stderr, word) {
				t.Errorf("isthmus %s: code %d, %s lacks %q", line, code, stderr, word)
			}
		}
	}
	if _, note := does(t, "context delete lab"); !strings.Contains(note, "no context is in use now") {
		t.Errorf("delete: %q", note)
	}
	does(t, "context use prod")
	if out, _ := does(t, "context use ''"); !strings.Contains(out, "127.0.0.1:7400") {
		t.Errorf("use nothing: %s", out)
	}
	if err := os.WriteFile(file, []byte("\ufeffcurrent: prod\r\ncontexts:\r\n  prod:\r\n    contrl: 127.0.0.1:1\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	refusal(t, 2, []string{"topic", "list"}, file, "context prod", `did you mean "control"?`)
	wantOptions(t, "topic list --control 127.0.0.1:5", "# flag") // needs no contexts, so a fault in their file does no harm
}

// TestBrokersOfADryRunKeepTheContext: they may be Kafka's, so they neither choose the control plane nor get the context's login.
func TestBrokersOfADryRunKeepTheContext(t *testing.T) {
	ownContexts(t)
	does(t, "context create lab --control 127.0.0.1:1 --brokers 127.0.0.1:2 --tls")
	control := "control: [127.0.0.1:1] # context lab"
	wantOptions(t, "mirror create", control, "brokers: [127.0.0.1:2] # context lab", "tls: true # context lab")
	wantOptions(t, "mirror create --brokers 127.0.0.1:3", control, "tls: false # default")
	t.Setenv("ISTHMUS_BROKERS", "127.0.0.1:3")
	wantOptions(t, "mirror alter copy", control, "tls: false # default")
}
