//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

// joinable is a playground that agents on other machines can join. Its bucket is at a stand-in for S3.
type joinable struct {
	*playing
	join []string // the command line that it has printed, with free ports and without --state
}

func startJoinable(t *testing.T) *joinable {
	t.Helper()
	w := newTwoAccounts(t)
	key, secret := w.aws.User(labData, "owner")
	w.aws.SetPermission(w.aws.UserARN(labData, "owner"), statements(t, `{"Effect":"Allow","Action":"s3:*","Resource":"*"}`))
	t.Setenv("AWS_ACCESS_KEY_ID", key)
	t.Setenv("AWS_SECRET_ACCESS_KEY", secret)
	p := play(t, "--bucket", "s3://lab/play?region=us-east-1&path-style=true&endpoint="+w.url, "--listen", "0.0.0.0:0", "--advertise", "127.0.0.1")
	line := regexp.MustCompile(`isthmus (agent .*) --state \S+`).FindStringSubmatch(p.stdout.String())
	if line == nil {
		t.Fatalf("no command in %q", p.stdout.String())
	}
	return &joinable{p, append(strings.Fields(line[1]), "--kafka", "127.0.0.1:0", "--gossip", "127.0.0.1:0", "--http", "")}
}

// operate runs an operator's command on the playground's machine, and expects that it succeeds.
func (j *joinable) operate(args ...string) (stdout string) {
	j.t.Helper()
	return succeeds(j.t, append(args, "--control", j.control)...)
}

func (j *joinable) bindings() []client.Binding {
	j.t.Helper()
	return decode[[]client.Binding](j.t, j.operate("binding", "list", "-o", "json"))
}

// joined returns the agents with a session, except the playground's own.
func (j *joinable) joined() (names []string) {
	j.t.Helper()
	for _, a := range decode[[]client.Agent](j.t, j.operate("session", "list", "-o", "json")) {
		if a.KafkaAddress != j.kafka {
			names = append(names, a.Agent)
		}
	}
	return names
}

// TestASecondMachineJoinsOnce: the printed command works once. The agent gets a certificate and a binding, which it can renew,
// and with --state it still has them after a restart.
func TestASecondMachineJoinsOnce(t *testing.T) {
	if !isolated(t) {
		return
	}
	dir := t.TempDir()
	l := startJoinable(t)
	args, state := slices.Clip(l.join), filepath.Join(dir, "state")
	refusal(t, 1, swap(args, "--group", "prod"), "is bound by the join token to group")
	kept := append(args, "--state", state)
	first := startProcess(t, kept...)
	first.serves()
	name := l.joined()
	if all := l.bindings(); len(all) != 1 || !strings.HasSuffix(all[0].Match.URI, "/group/playground/agent/"+name[0]) {
		t.Errorf("bindings %v of agent %v", all, name)
	}
	if info, err := os.Stat(filepath.Join(state, "identity.pem")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("what is kept: %v, %v", info, err)
	}
	refusal(t, 1, args, "the join token is not", "used")
	first.stops()
	second := startProcess(t, kept...)
	second.serves()
	if again := l.joined(); len(again) != 1 || again[0] != name[0] {
		t.Errorf("after a restart the agents are %v, before %v", again, name)
	}
	if !strings.Contains(second.stderr.String(), `"method":"mtls"`) {
		t.Errorf("the second login is by another way:\n%s", second.stderr.String())
	}
	// This machine's own callers are admitted still: no operator has made a binding.
	l.operate("topic", "list")
	refusal(t, 2, swap(kept, "--group", "prod"), "belongs to an agent of group playground")
	refusal(t, 2, append(args[:1:1], "--group", "a", "--roles", "fetch", "--join", "x"), "--control-pin")
	second.stops()
}

// swap returns args with another value for a flag.
func swap(args []string, flag, value string) []string {
	args = append([]string(nil), args...)
	for i := range args[1:] {
		if args[i] == flag {
			args[i+1] = value
		}
	}
	return args
}

// TestCopiedStateIsShown: an agent starts with a copy of another's --state. It is refused, and status and audit say so.
func TestCopiedStateIsShown(t *testing.T) {
	if !isolated(t) {
		return
	}
	dir := t.TempDir()
	l := startJoinable(t)
	args, state, copied := slices.Clip(l.join), filepath.Join(dir, "state"), filepath.Join(dir, "copy")
	for start := range 3 {
		p := startProcess(t, slices.Concat(args, []string{"--state", state})...)
		p.serves()
		p.stops()
		if start == 0 {
			if err := os.CopyFS(copied, os.DirFS(state)); err != nil {
				t.Fatal(err)
			}
		}
	}
	refusal(t, 1, append(args, "--state", copied), "was copied", "new token")
	if code, stdout, _ := command(t, "status", "--control", l.control, "--output", "json"); code != 1 || !strings.Contains(stdout, "isthmus binding delete "+l.bindings()[0].Name) {
		t.Errorf("status, with exit code %d: %s", code, stdout)
	}
	if audit := l.operate("audit"); !strings.Contains(audit, "its certificate was copied") {
		t.Errorf("audit:\n%s", audit)
	}
}
