package reach

import (
	"slices"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
)

func TestBriefChangesSayWhatOthersGetOnce(t *testing.T) {
	const arn = "arn:aws:iam::222222222222:role/acme"
	reader := grant("acme", "fetch", "out", "copy")
	reader.Until = time.Date(2999, 4, 2, 8, 0, 0, 0, time.UTC)
	mirror := mirrortext.Mirror{Topic: "copy", Share: "out", Source: "orders", SourceShare: "shop", Group: "shop", Filter: &mirrortext.Filter{Keep: []string{"id"}}}
	start := Facts{Now: now}.WithGrants(grant("shop", "fetch", "shop", ""))
	withoutJobs := start.WithMirror(mirror).WithGrants(grant("shop", "produce", "out", "copy"))
	copied := withoutJobs.WithGrants(grant("shop", "jobs", "out", ""))
	shared := copied.WithGrants(reader).WithShares(client.Share{Name: "out", Roles: []client.ShareRole{{Group: "acme", Role: "fetch", ARN: arn}}})
	mirror.State, mirror.Source, mirror.SourceShare, mirror.Filter = mirrortext.Promoted, "eu/orders", "", nil
	unwatched := start.WithGrants(grant("lab", "fetch", "out", ""))
	closed := shared
	closed.ClosedRoles = []client.ClosedRole{{Share: "out", Group: "acme", Role: "fetch", ARN: arn}}
	for name, c := range map[string]struct {
		before, after Facts
		want          []string
	}{
		"the owner's own grants":        {start, copied, nil},
		"a copier that gets the source": {Facts{Now: now}, copied, []string{"group shop gains: read all topics of shop"}},
		"a maintainer without the source": {start, withoutJobs.WithGrants(grant("ops", "jobs", "out", "")), []string{
			"group ops gains: get orders in the mirror copy: id", "group ops gains: maintain all topics of out",
		}},
		"a reader of the mirror": {copied, shared, []string{
			"group acme gains: read all topics of out at the bucket, because some objects are not encrypted", "group acme gains: read the topic copy of out until 2 Apr 2999 (id)",
		}},
		"a reader of its share": {copied, copied.WithGrants(grant("lab", "fetch", "out", "")), []string{
			"group lab gains: get orders in the mirror copy: id", "group lab gains: read all topics of out",
		}},
		"the end of a watch": {unwatched.WithMirror(mirror), unwatched, nil},
		"a closed role":      {shared, closed, []string{"group acme loses: its read role at the bucket of out"}},
	} {
		var got []string
		for _, x := range BriefChanges(c.before.Map(), c.after.Map()) {
			got = append(got, x.String())
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
