package agent

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
)

const lakeRole = "arn:aws:iam::111111111111:role/lake"

var paidTable, webTables = iam.TableScope{Topic: "paid"}, iam.TableScope{Topic: "web-", Prefix: true}

// taggedRole is one table role of the share orders, with the control plane and the IAM that a worker sees.
type taggedRole struct {
	tableRoles
	now      time.Time
	answer   map[string][]client.TableRole
	reported map[string]string
	tags     map[string]string
	lists    int
	fault    error
}

func newTaggedRole(tagged ...iam.TableScope) *taggedRole {
	w := &taggedRole{now: time.Unix(1e9, 0), tags: tagsFor(tagged...)}
	w.tableRoles = tableRoles{
		cluster: "main", log: slog.New(slog.DiscardHandler),
		ask: func(_ context.Context, checks map[string]string) (map[string][]client.TableRole, error) {
			w.reported = checks
			return w.answer, nil
		},
		open: func(context.Context, string) (roleTags, error) { return w, nil },
	}
	w.grant(tagged...)
	return w
}

func tagsFor(tables ...iam.TableScope) map[string]string {
	return policy.TableTags(policy.Layout{Cluster: "main", Share: "orders"}, tables)
}

func (w *taggedRole) grant(tables ...iam.TableScope) {
	w.answer = map[string][]client.TableRole{"orders": {{Group: "lake", ARN: lakeRole, Tables: tables}}}
}

func (w *taggedRole) Tags(context.Context, string) (map[string]string, error) {
	w.lists++
	return maps.Clone(w.tags), w.fault
}

func (w *taggedRole) Untag(_ context.Context, _ string, keys []string) error {
	for _, key := range keys {
		delete(w.tags, key)
	}
	return nil
}

// pass lets the worker run for a while, with a step at once, as after a change of the grants.
func (w *taggedRole) pass(ctx context.Context, d time.Duration) {
	end := w.now.Add(d)
	for w.now.Before(end) {
		w.now = w.now.Add(w.step(ctx, w.now))
	}
	w.now = end
}

func TestTagsGoWithTheirGrants(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*taggedRole)
		left   []iam.TableScope
	}{
		"nothing changes":               {func(*taggedRole) {}, []iam.TableScope{paidTable, webTables}},
		"one grant goes":                {func(w *taggedRole) { w.grant(webTables) }, []iam.TableScope{webTables}},
		"a grant becomes narrower":      {func(w *taggedRole) { w.grant(paidTable, iam.TableScope{Topic: "web-a"}) }, []iam.TableScope{paidTable}},
		"a wider grant replaces both":   {func(w *taggedRole) { w.grant(iam.TableScope{}) }, []iam.TableScope{paidTable, webTables}},
		"the share forgets the role":    {func(w *taggedRole) { w.answer["orders"] = nil }, nil},
		"the worker loses the share":    {func(w *taggedRole) { w.answer = nil }, []iam.TableScope{paidTable, webTables}},
		"a grant goes, and it restarts": {func(w *taggedRole) { w.grant(); w.shares = nil }, nil},
	} {
		w := newTaggedRole(paidTable, webTables)
		w.pass(t.Context(), 5*time.Minute)
		if w.lists != 1 {
			t.Errorf("%s: IAM was asked %d times while nothing changed", name, w.lists)
		}
		c.change(w)
		if w.pass(t.Context(), 10*time.Second); !maps.Equal(w.tags, tagsFor(c.left...)) {
			t.Errorf("%s: the role has %v", name, w.tags)
		}
	}
}

// TestTagJustBeforeItsGrantStays: an invitation tags the role first.
func TestTagJustBeforeItsGrantStays(t *testing.T) {
	w := newTaggedRole(paidTable, webTables)
	w.grant(paidTable)
	w.pass(t.Context(), time.Second)
	w.pass(t.Context(), time.Second) // another change wakes the worker
	w.grant(paidTable, webTables)
	if w.pass(t.Context(), time.Hour); !maps.Equal(w.tags, tagsFor(paidTable, webTables)) {
		t.Errorf("the role has %v", w.tags)
	}
	w.tags = tagsFor(paidTable, webTables, iam.TableScope{}) // as by an old Terraform configuration
	if w.pass(t.Context(), tableRolesRecheck+time.Minute); !maps.Equal(w.tags, tagsFor(paidTable, webTables)) {
		t.Errorf("a tag without a grant stays: %v", w.tags)
	}
}

func TestFaultsOfTableRolesAreReported(t *testing.T) {
	w := newTaggedRole(paidTable)
	w.grant()
	w.fault = errors.New("access denied")
	if w.pass(t.Context(), 2*time.Minute); !strings.Contains(w.reported["orders"], "access denied") || w.lists != 2 {
		t.Errorf("after %d requests: %q", w.lists, w.reported)
	}
	w.fault = nil
	w.pass(t.Context(), 2*time.Minute)
	if fault, checked := w.reported["orders"]; fault != "" || !checked || !maps.Equal(w.tags, tagsFor()) {
		t.Errorf("after the repair: %q, tags %v", w.reported, w.tags)
	}
	w.tags = map[string]string{}
	if w.pass(t.Context(), tableRolesRecheck+2*time.Minute); !strings.Contains(w.reported["orders"], "lacks the tag isthmus:tables=main/orders") {
		t.Errorf("a role without tags: %q", w.reported)
	}
}

func TestIAMIsAtOtherServers(t *testing.T) {
	const ceph, vpce = "https://storage.example.org:9000", "https://vpce-1.sts.eu-west-1.vpce.amazonaws.com"
	for want, endpoints := range map[string][]string{"": {vpce, "", "https://s3.cn-north-1.amazonaws.com.cn"}, ceph: {"", ceph}} {
		if got := otherServer(endpoints...); got != want {
			t.Errorf("%q: %q", endpoints, got)
		}
	}
}
