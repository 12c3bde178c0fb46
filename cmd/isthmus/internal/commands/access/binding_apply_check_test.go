package access

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// TestRehearse: changes are checked by the rules of the control plane, together with what exists, before any is made.
func TestRehearse(t *testing.T) {
	role := func(n string) client.Match {
		return client.Match{Method: "aws-sigv4", ARN: "arn:aws:iam::222222222222:role/" + n}
	}
	admin := client.Binding{Name: "root", Admin: true, Match: role("root")}
	agent := client.Binding{Name: "a", Group: "a", Roles: []string{"fetch"}, IDPrefixes: []string{"a-"}, Match: role("a")}
	thief := client.Binding{Name: "b", Group: "b", Roles: []string{"fetch"}, IDPrefixes: []string{"a-b"}, Match: role("b")}
	lost := client.Binding{Name: "c", Group: "c", Roles: []string{"fetch"}, Shares: []string{"nowhere"}, Match: role("c")}
	open, closed := client.AccessConfig{Open: true}, client.AccessConfig{Bindings: []client.Binding{agent, admin}}
	for _, c := range []struct {
		name string
		have client.AccessConfig
		put  []client.Binding
		want []string // none: it is accepted
	}{
		{"first without admin", open, []client.Binding{agent}, []string{"put a: ", "must have admin", "nothing was changed"}},
		{"first with admin", open, []client.Binding{admin, agent}, nil},
		{"every fault", closed, []client.Binding{thief, lost}, []string{"put b: ", "overlaps", "put c: ", "nowhere"}},
		{"same again", closed, []client.Binding{agent}, nil},
		{"unknown to this program", client.AccessConfig{Bindings: []client.Binding{{Name: "new", Match: client.Match{Method: "later"}}}}, []client.Binding{lost}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			changes := make([]*controlpb.WallChange, len(c.put))
			for i, b := range c.put {
				changes[i] = b.Put()
			}
			err := tryChanges(c.have, changes, func(i int) string { return c.put[i].Name })
			if (err == nil) != (len(c.want) == 0) {
				t.Fatalf("got %v, want %q", err, c.want)
			}
			for _, part := range c.want {
				if !strings.Contains(err.Error(), part) {
					t.Errorf("%q is not in: %v", part, err)
				}
			}
		})
	}
}
