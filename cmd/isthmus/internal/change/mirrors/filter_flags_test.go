package mirrors

import (
	"slices"
	"testing"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

func flagsWith(t *testing.T, args ...string) *FilterFlags {
	t.Helper()
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	i := AddFilterFlags(flags, nil)
	if err := flags.Parse(args); err != nil {
		t.Fatal(err)
	}
	return i
}

func TestPathsFromAFileOfWindows(t *testing.T) {
	f, err := flagsWith(t, "--keep=*", "--hash=\ufeffemail\r\nphone\r").Over(nil)
	if err != nil || !slices.Equal(f.GetHash(), []string{"email", "phone"}) {
		t.Errorf("it hashes %q: %v", f.GetHash(), err)
	}
}

func TestOtherSecretsDontKeepAnOwnerFromTakingRecordsBack(t *testing.T) {
	for _, x := range []struct {
		flags   []string
		group   string
		secrets []string
		ok      bool
	}{
		{nil, "g", []string{"new"}, true}, // only --trim
		{[]string{"--keep=id"}, "g", []string{"new", "old"}, true},
		{[]string{"--keep=id"}, "g", []string{"new"}, false},
		{nil, "heir", []string{"new", "old"}, false},
	} {
		settings := func(group string) *mirrorpb.Settings {
			return &mirrorpb.Settings{Group: group, Filter: &mirrorpb.Filter{Hash: []string{"id"}, SecretFingerprint: "old"}}
		}
		c := &Cluster{}
		c.Mirrors = &controlpb.ListMirrorsResponse{Groups: []*controlpb.MirrorGroup{{Name: x.group, SecretFingerprints: x.secrets}}}
		change := &controlpb.AlterMirror{Was: settings("g"), Settings: settings(x.group)}
		err := c.chooseSecret(change, Refilter{Flags: flagsWith(t, x.flags...)})
		if got := change.GetSettings().GetFilter().GetSecretFingerprint(); (err == nil) != x.ok || got != "old" {
			t.Errorf("%+v: the secret is %s: %v", x, got, err)
		}
	}
}
