//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestAnExportHasWhatCommandsHaveMade compares two clusters by the other commands, so it notices what both export and apply overlook.
func TestAnExportHasWhatCommandsHaveMade(t *testing.T) {
	t.Parallel()
	first, second := startControl(t), startControl(t)
	for _, line := range []string{
		"share create orders --bucket " + bucketURL(t.TempDir(), "") + " --owner Checkout --listed --role lab/fetch=arn:aws:iam::111111111111:role/lab",
		"group create lab --roles fetch --note n --bytes-out 10MB --offsets 20k --topic-prefix lab.",
		"topic create paid --share orders -p 3 -c retention.ms=30d --description Paid --listed=false",
		"table create paid --format json --layout nested --retention 90d --column at=timestamptz",
		"grant create --group lab --access fetch --share orders --topic paid --until 30d",
		"user create ann --group lab",
		"user issuer create sso --group lab --url https://127.0.0.1:1 --claim roles=kafka",
		"user rule create corp --group lab --ca " + newLabCA(t).file,
		"acl create --group lab --user ann --operation read --topic p* --consumer-group lab-x --host 10.0.0.1",
		"acl create --group lab --user root --super",
		"acl mode shadow --group lab",
		"quota set --group lab --user * --bytes-out 1MiB --mutations 0.5",
	} {
		first.operate(strings.Fields(line)...)
	}
	file := filepath.Join(t.TempDir(), "cluster.yaml")
	first.must(os.WriteFile(file, []byte(first.operate("export")), 0o600))
	if code, _, said := command(t, "diff", "-f", file, "--control", second.controlAddr()); code != 3 {
		t.Errorf("diff exits with %d: %s", code, said)
	}
	second.operate("apply", "-f", file)
	for _, line := range []string{
		"export", "share describe orders", "group describe lab", "topic list", "find -o json", "grant list", "user issuer describe sso",
		"user rule describe corp", "acl list", "acl mode --group lab", "quota list", "diff -f " + file,
	} {
		if want, got := first.operate(strings.Fields(line)...), second.operate(strings.Fields(line)...); got != want {
			t.Errorf("%s:\n%s\nwant:\n%s", line, got, want)
		}
	}

	first.must(os.WriteFile(file, []byte("grants: [{name: x, group: lab, access: fetch, topic: paid, share: default}]"), 0o600))
	refusal(t, 1, []string{"apply", "-f", file, "--control", first.controlAddr()}, "topic paid is in share orders")
}
