package run

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

func TestOnlyACompleteRestoreSaysThatNothingIsLost(t *testing.T) {
	for want, report := range map[string]restoreReport{
		"nothing": {Complete: true},
		"nothing but the records of missing objects": {Complete: true, Missing: []string{"key"}},
		"because a part is gone":                     {Gap: "a part is gone"},
		"the time of the backup":                     {backup: true, copied: true},
		"if this copy of the bucket is behind":       {copied: true},
		"later changes than the journal":             {later: true},
		"two versions could lead":                    {},
	} {
		if got := report.lost(); !strings.HasSuffix(got, want) || strings.HasPrefix(got, "nothing") != report.Complete {
			t.Errorf("%+v: %q, want %q at the end", report, got, want)
		}
	}
}

func TestARestoredNodeIsStartedWithItsKey(t *testing.T) {
	var out strings.Builder
	r := &restoring{}
	r.Raft.Dir, r.SecretsKey = "data", "my key"
	if err := (&restoreReport{}).print(&cli.Operator{Out: &out}, r); err != nil || !strings.Contains(out.String(), "--secrets-key 'my key'") {
		t.Errorf("%v\n%s", err, &out)
	}
}
