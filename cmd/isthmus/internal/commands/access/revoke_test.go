package access

import (
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestAnUndoGivesNoMoreThanWasTaken(t *testing.T) {
	t.Parallel()
	w, at := client.AccessConfig{
		Shares: []client.Share{{Name: "a", Roles: []client.ShareRole{{Group: "ana", Role: "fetch", ARN: "arn:aws:iam::111111111111:role/ana"}}}},
		Grants: []client.AccessGrant{{Name: "p", Group: "ana", Share: "a", Access: "fetch"}},
	}, time.Unix(1000, 0)
	taken := client.Revocation{Group: "ana", At: at}
	taken.Grants = []client.AccessGrant{w.Grants[0], {Name: "terraforms"}, {Name: "expired", Until: at}, {Name: "copy", CopyOf: "all"}, {Name: "free"}}
	owned := &controlpb.AccessFile{Grants: []*controlpb.Grant{{Name: "terraforms"}}}
	var notes strings.Builder
	back, err := grantsBack(&cli.Operator{Err: &notes}, w, taken, owned)
	if err != nil || len(back) != 1 || back[0].Name != "free" || strings.Count(notes.String(), "\n") != 3 {
		t.Errorf("%v, %v, %s", back, err, &notes)
	}
}
