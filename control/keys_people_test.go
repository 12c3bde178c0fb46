package control

import (
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestPeopleSeeOnlyTheirOlderGroups: a partner learns neither who else holds a share back, nor how much the share has stored.
func TestPeopleSeeOnlyTheirOlderGroups(t *testing.T) {
	w := newKeyed(t, Rules)
	w.login("prod", controlpb.RoleProduce, olderLevel)
	w.login("ops", controlpb.RoleJobs, olderLevel)
	for name, c := range map[string]struct {
		rights access.Rights
		older  []string
		counts bool
	}{
		"viewer":   {access.Rights{View: true}, []string{"ops", "prod"}, true},
		"owner":    {access.Rights{Own: []string{topic.DefaultShare}}, []string{"ops", "prod"}, true},
		"member":   {access.Rights{Member: []string{"prod"}}, []string{"prod"}, false},
		"stranger": {access.Rights{Member: []string{"other"}}, nil, false},
	} {
		e := w.s.EncryptionFor(c.rights, []*controlpb.Share{{Name: topic.DefaultShare}}, true, func(int) {})[0]
		if e.GetEncrypted() || !slices.Equal(e.GetOlderGroups(), c.older) || (e.PlainObjects != nil) != c.counts {
			t.Errorf("%s gets %v", name, e)
		}
	}
}
