package overview

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/finding"
)

func TestAStandbyHasATickOnlyIfItIsReady(t *testing.T) {
	shut := finding.StandbyReach.Problem("denied").Of(finding.Group, "acme")
	for want, r := range map[string]Report{
		"✓ A failover to s3://us would lose nothing.":                                         {Pair: &client.StandbyStatus{Ready: true, LagMs: new(int64(0))}},
		"✓ A failover to s3://us would lose the last 1 s.":                                    {Pair: &client.StandbyStatus{Ready: true, LagMs: new(int64(1))}},
		"! A failover to s3://us would lose the last 5 minutes.":                              {Pair: &client.StandbyStatus{LagMs: new(int64(300_000))}},
		"! A failover to s3://us is not known to work: no copy is reported.":                  {Pair: &client.StandbyStatus{}},
		"✗ A failover to s3://us would lose the last 3 s. The agents of acme may not follow.": {Pair: &client.StandbyStatus{LagMs: new(int64(3000))}, reported: []finding.Finding{shut}},
	} {
		r.Pair.Bucket = "s3://us?region=us-east-1"
		if x := r.PairRemarks()[0]; x.Mark+" "+x.Text != want {
			t.Errorf("got %s %s, want %s", x.Mark, x.Text, want)
		}
	}
}
