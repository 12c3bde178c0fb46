package overview

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/finding"
)

func TestAStandbyHasATickOnlyIfItIsReady(t *testing.T) {
	shut := finding.StandbyReach.Problem("denied").Of(finding.Group, "acme")
	for want, r := range map[string]Report{
		"✓ A failover to s3://us would lose nothing.":                                         {Pair: &client.StandbyStatus{Ready: true, LagMs: new(int64(0))}},
		"✓ A failover to s3://us would lose the last 1 s.":                                    {Pair: &client.StandbyStatus{Ready: true, LagMs: new(int64(1))}},
		"! A failover to s3://us would lose the last 5 minutes.":                              {Pair: &client.StandbyStatus{LagMs: new(int64(300_000))}},
		"! A failover to s3://us is not known to work: no whole, usable copy is reported.":    {Pair: &client.StandbyStatus{}},
		"✗ A failover to s3://us would lose the last 3 s. The agents of acme may not follow.": {Pair: &client.StandbyStatus{LagMs: new(int64(3000))}, reported: []finding.Finding{shut}},
	} {
		r.Pair.Bucket = "s3://us?region=us-east-1"
		if x := r.PairRemarks()[0]; x.Mark+" "+x.Text != want {
			t.Errorf("got %s %s, want %s", x.Mark, x.Text, want)
		}
	}
}

func TestRolesThatNobodyHasTriedGetNoTick(t *testing.T) {
	roles := []client.ShareRole{
		{Group: "lake", Role: "table", ARN: "arn:a"}, {Group: "nightly", Role: "fetch", ARN: "arn:b"}, {Group: "shop", Role: "produce", ARN: "arn:c"},
	}
	facts := reach.Facts{AccessConfig: client.AccessConfig{Shares: []client.Share{{Name: "default", Bucket: "s3://eu", Roles: roles}}}}
	r := Report{
		Pair: &client.StandbyStatus{Ready: true, LagMs: new(int64(0))}, Agents: []Agent{{Group: "shop", Roles: []string{"produce"}}}, reach: facts.Map(),
	}
	x := r.PairRemarks()[0]
	if x.Mark != MarkUnsure || !strings.Contains(x.Text, "lake") || !strings.Contains(x.Text, "nightly") || strings.Contains(x.Text, "shop") {
		t.Error(x)
	}
}

func TestStatusHasALineForTheStandby(t *testing.T) {
	const line = " A failover to s3://us would lose the last 2 s."
	status := &client.Status{}
	if r := newReport(status, &client.Activity{}); strings.Contains(r.Short()+r.Screen(), "failover") {
		t.Errorf("without a standby:\n%s\n%s", r.Short(), r.Screen())
	}
	status.Standby = &client.StandbyStatus{Bucket: "s3://us", Ready: true, LagMs: new(int64(2000))}
	if r := newReport(status, &client.Activity{}); !strings.Contains(r.Short(), MarkYes+line) || !strings.Contains(r.Screen(), "standby "+line) {
		t.Errorf("want %q in:\n%s\n%s", line, r.Short(), r.Screen())
	}
}
