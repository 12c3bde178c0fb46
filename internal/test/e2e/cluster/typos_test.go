//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestTyposArePointedOut: commands accept names that do not exist yet, and print a note if a name looks like a typo.
func TestTyposArePointedOut(t *testing.T) {
	t.Parallel()
	p := play(t)
	at := []string{"--control", p.control}
	file := filepath.Join(t.TempDir(), "access.yaml")
	accessConfig := "groups: [{name: audit}]\ngrants:\n- {name: g, group: audti, share: default, access: fetch}\nbindings:\n- match: {uri: 'spiffe://other/me'}\n  name: me\n  grant: {admin: true}\n"
	if err := os.WriteFile(file, []byte(accessConfig), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		line string
		code int
		want string // on standard error; empty: no note but those on who gains and loses access
	}{
		{"topic create orders", 0, ""},
		{"grant create --group playground --access fetch --topic orders", 0, ""},
		{"grant create --group playgruond --access fetch", 0, "no group playgruond; did you mean playground?"},
		{"grant alter playground-fetch-default --topic ordres", 0, "no topic ordres; did you mean orders?"},
		{"grant alter playground-fetch-default --prefix ord", 0, ""},
		{"grant alter playground-fetch-default --prefix paid-", 0, "no topic begins with paid-"},
		{"grant create --group playground --access offsets --consumer-group dash", 0, "no consumer group dash"},
		{"grant alter playground-offsets-default --consumer-group dash*", 0, "no consumer group begins with dash yet"},
		{"grant alter playground-offsets-default --consumer-group *", 0, ""},
		{"share alter default --role playgrnd/fetch=arn:aws:iam::111111111111:role/x", 0, "did you mean playground?"},
		{"topic describe ordres", 1, "no topic ordres; did you mean orders?"},
		{"topic alter ordres --partitions 3", 1, "did you mean orders?"},
		{"topic delete ordres", 1, "did you mean orders?"},
		{"consumer-group describe none", 1, "no consumer group none"},
		{"session list --group playground", 0, ""},
		{"session list --group playgroun", 0, "did you mean playground?"},
		{"grant list --group playgroun", 0, "did you mean playground?"},
		{"user list --group playgroun", 0, "did you mean playground?"},
		{"request list --share defaalt", 0, "did you mean default?"},
		{"topic list --share defaalt", 0, "did you mean default?"},
		{"quota set --group playground --user nobody --bytes-in 1MiB", 0, "no user nobody"},
		{"table login playgroun", 0, "did you mean playground?"},
		{"audit --topic ordres", 0, "did you mean orders?"},
		{"revoke playgroudn", 1, "nothing was revoked: no group playgroudn; did you mean playground?"},
		{"diff -f " + file, 3, "no group audti; did you mean audit?"},
		{"diff -f " + file, 3, "nobody can log in through binding me: the control plane accepts only certificates of"},
		{"binding create me --arn arn:aws:iam::111111111111:user/me --admin", 0, "isthmus control admin-cert"},
	} {
		code, _, stderr := command(t, append(strings.Fields(c.line), at...)...)
		stderr = regexp.MustCompile(`note: group \S+ (gains|loses): .*`).ReplaceAllString(stderr, "")
		if code != c.code || !strings.Contains(stderr, c.want) || (c.want == "" && strings.Contains(stderr, "note: ")) {
			t.Errorf("isthmus %s: code %d, want %d and %q:\n%s", c.line, code, c.code, c.want, stderr)
		}
	}
}
