package why

import (
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Another partner's copy has the records that the group's own filter withholds.
func TestAFilteredPartnerIsPointedToItsOwnCopy(t *testing.T) {
	mirror := func(group string) mirrortext.Mirror {
		f := &mirrortext.Filter{Where: []string{"tenant=" + group}, Keep: []string{"id"}, Older: mirrortext.OlderPresent}
		return mirrortext.Mirror{Topic: "orders-for-" + group, Share: "for-" + group, Source: "orders", SourceShare: "default", Filter: f}
	}
	config := client.AccessConfig{Grants: []client.AccessGrant{{Name: "g", Group: "acme", Share: "for-acme", Access: "fetch", Topic: "orders-for-acme"}}}
	known := reach.From(config, []mirrortext.Mirror{mirror("acme"), mirror("bob")}, time.Now()).Map()
	for name, share := range map[string]string{"orders": "default", "orders-for-bob": "for-bob"} {
		in := inquiry{Cluster: Cluster{Report: &overview.Report{}}, Question: Question{Group: "acme", Access: "fetch", Topic: name}, share: share, known: known}
		in.access.Agents = 1
		c, found := in.mirrorInstead()
		short := in.short(Answer{Result: No, Summary: "acme can't read it"}, c, false)
		const want = "It reads the filtered copy orders-for-acme (tenant=acme: id; older records show more) with no expiry."
		if !found || len(short) != 1 || !strings.HasSuffix(short[0].Text, want) || short[0].Command != "" {
			t.Errorf("%s: %+v", name, short)
		}
	}
}

func TestASuspendedGroupIsNotSaidToLackABinding(t *testing.T) {
	in := inquiry{Cluster: Cluster{Rights: client.Rights{Admin: true}, Report: &overview.Report{}}, known: &reach.Map{}}
	in.Question = Question{Group: "acme", Access: "fetch", Topic: "orders"}
	in.access.Identities = []client.AccessIdentity{{Binding: "acme", Lacks: controlpb.LacksResumption}}
	if c, found := in.overruling(Check{Result: Yes}); !found || c.Command != "isthmus control resume acme" {
		t.Errorf("%+v", c)
	}
}

func TestTheCauseIsWhatToDealWithFirst(t *testing.T) {
	yes := Check{Result: Yes}
	no := func(title string) Check { return Check{Result: No, Title: title, Command: title} }
	for want, got := range map[string]Check{
		"grant":   decisive(no("binding"), no("grant"), no("agents"), no("bucket"), nil),
		"binding": decisive(no("binding"), yes, no("agents"), no("bucket"), nil),
		"bucket":  decisive(yes, yes, no("agents"), no("bucket"), nil),
		"login":   decisive(yes, yes, yes, Check{Result: Warning}, []Check{no("login")}),
		"acls":    decisive(yes, yes, yes, Check{Result: Unknown}, []Check{{Result: Unknown, Title: "acls"}}),
	} {
		if got.Title != want {
			t.Errorf("%+v, want %s", got, want)
		}
	}
}
