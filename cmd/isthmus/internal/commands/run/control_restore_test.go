package run

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

func TestOnlyACleanStopProvesThatNothingIsMissing(t *testing.T) {
	if got := (&restoreReport{}).mayBeMissing(); got != "nothing" {
		t.Errorf("after a clean stop: %s", got)
	}
	if got := (&restoreReport{openEnded: true}).mayBeMissing(); !strings.HasPrefix(got, "nothing, if the journal still has its newest parts") {
		t.Errorf("after a crash: %s", got)
	}
	// A node that can't write its journal stops acknowledging, perhaps long before it ends.
	if got := (&restoreReport{MissingSeconds: 1}).mayBeMissing(); got != "what was acknowledged up to 1s after the time of the state" {
		t.Errorf("with a journal that lags: %s", got)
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
