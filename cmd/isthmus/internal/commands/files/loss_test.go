package files

import (
	"context"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
)

func TestOnlyWhoSeesTheShareGetsACount(t *testing.T) {
	t.Parallel()
	c := startCluster(t).as("admin")
	c.says("apply -f " + c.file("a.yaml", `shares: [{name: near, bucket: s3://near}]
groups: [{name: readers}]
topics: [{name: mine, share: near}, {name: granted}, {name: hidden}]
grants: [{name: g, group: readers, access: read, topic: granted}]
`+adminBinding+`- {name: ann, match: {uri: "spiffe://lab/ann"}, grant: {own: near, member: readers}}
`))
	c.as("ann").byHand(func(ctx context.Context, o *cli.Operator) error {
		for name, want := range map[string]string{"mine": "0 records", "granted": "an unknown number of records", "hidden": "an unknown number of records"} {
			if got, err := topics.Records(o.Client.Expiring(ctx, name, 0, -1)); got != want || err != nil {
				t.Errorf("%s: %q, %v; want %q", name, got, err, want)
			}
		}
		return nil
	})
}
