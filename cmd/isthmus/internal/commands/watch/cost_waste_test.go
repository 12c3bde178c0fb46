package watch

import (
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/cost"
	"github.com/isthmusdata/isthmus/internal/meter"
)

func TestAGroupThatReadsMuchMoreThanItDeliversIsNamed(t *testing.T) {
	agents := []client.Agent{{Group: "lake", Roles: []string{"fetch"}}, {Group: "all", Roles: []string{"fetch", "jobs"}}, {Group: "copy", Roles: []string{"mirror"}}}
	for about, c := range map[string]struct {
		spent cost.Spent
		want  string
	}{
		"a small topic":           {cost.Spent{Group: "lake", Read: 20, Out: 1}, "group lake read 20 GiB of share orders to deliver 1.0 GiB."},
		"three zones far away":    {cost.Spent{Group: "lake", Read: 3, Out: 1, MayBeFar: true}, "group lake read 3.0 GiB"},
		"three zones nearby":      {spent: cost.Spent{Group: "lake", Read: 3, Out: 1}},
		"one zone far away":       {spent: cost.Spent{Group: "lake", Read: 1.2, Out: 1, MayBeFar: true}},
		"a short look":            {spent: cost.Spent{Group: "lake", Read: 0.05, Out: 0.001}},
		"no consumers":            {spent: cost.Spent{Group: "lake", Read: 20}},
		"jobs":                    {spent: cost.Spent{Group: "all", Read: 20, Out: 1}},
		"jobs that have stopped":  {spent: cost.Spent{Group: "lake", Read: 20, Out: 1, Deletes: 1}},
		"mirrors":                 {spent: cost.Spent{Group: "copy", Read: 20, Out: 1}},
		"the sum of other groups": {spent: cost.Spent{Read: 20, Out: 1}},
	} {
		c.spent.Share = "orders"
		got := strings.Join(wasteNotes([]cost.Spent{c.spent}, agents), "\n")
		if !strings.HasPrefix(got, c.want) || (c.want == "" && got != "") {
			t.Errorf("%s: %q", about, got)
		}
	}
}

func TestThreeReadsOfEachByteAreNamedUnlessTheGroupIsKnownToBeNear(t *testing.T) {
	prices, err := cost.DefaultPrices()
	if err != nil {
		t.Fatal(err)
	}
	const bucket = "s3://b?region=us-east-1"
	uses := []cost.Use{{Group: "lake", Share: "orders", Counts: meter.Counts{meter.GetBytes: 3 << 30, meter.FetchBytes: 1 << 30}}}
	for about, c := range map[string]struct {
		bucket, zone  string
		groupZones    []string
		named, priced bool
	}{
		"far":                       {bucket: bucket, zone: "eu-west-1a", named: true, priced: true},
		"near":                      {bucket: bucket, zone: "us-east-1a"},
		"no zone, or a hidden one":  {bucket: bucket, named: true},
		"far by the group's zones":  {bucket: bucket, groupZones: []string{"eu-west-1a", "eu-west-1b"}, named: true, priced: true},
		"near by the group's zones": {bucket: bucket, groupZones: []string{"us-east-1a"}},
		"zones that disagree":       {bucket: bucket, zone: "eu-west-1a", groupZones: []string{"us-east-1a"}, named: true},
		"a region without prices":   {bucket: "s3://b?region=xx-west-9", zone: "eu-west-1a", named: true},
		"a folder":                  {bucket: "file:///b"},
	} {
		access := client.AccessConfig{
			Shares: []client.Share{{Name: "orders", Bucket: c.bucket}},
			Groups: []client.AgentGroup{{Name: "lake", Zones: c.groupZones}},
		}
		agents := []client.Agent{{Group: "lake", Zone: c.zone}}
		m, err := cost.Measure(time.Unix(0, 0), time.Unix(3600, 0), uses, nil, whereIs(access, agents, prices), cost.DefaultWorkload(), prices)
		if err != nil {
			t.Fatal(err)
		}
		if notes := wasteNotes(m.Spent, agents); (len(notes) > 0) != c.named || (m.All.Egress > 0) != c.priced {
			t.Errorf("%s: traffic costs %v, notes %q", about, m.All.Egress, notes)
		}
	}
}
