package overview

import (
	"slices"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
)

// concernsOf judges a cluster in which the group partner is invited.
func concernsOf(s client.Status, reminders client.Reminders) (keys []string) {
	s.Leader, s.Warnings = "1", slices.Concat(s.Problems, s.Warnings)
	s.Agents = append(s.Agents, client.Agent{Group: "maintenance"})
	r := newReport(&s, &client.Activity{})
	r.Shares, r.Reminders = []Share{{Name: "orders"}}, reminders
	r.Judge(time.Minute)
	for _, c := range r.Concerns(func(group string) bool { return group == "partner" }) {
		keys = append(keys, c.Key)
	}
	return keys
}

func troubleOf(group, quote string) client.Status {
	const page = " (docs/reference/certificates.md)"
	return client.Status{
		EmptyGroups: []string{group},
		Agents:      []client.Agent{{Group: group, Faults: []client.ShareFault{{Share: "orders", Role: "fetch", Reason: quote}}}},
		Problems: []string{
			"agents of group " + group + `: the certificate "` + quote + `" of "--tls-cert" expired at 2027-03-01T12:00:00Z` + page,
			"2 more certificates of agents of group " + group + " have expired" + page,
			`a budget is used up: group "` + group + `" has 10 agents`,
			"group " + group + " locks out every client: its ACLs need a login",
			`share "orders": an object of group prod is missing, and consumers stop there: see isthmus segment skip orders --dry-run ` +
				"(group " + group + " reports offset 7 of matches/0) (docs/operate/recovery.md#missing-objects)",
		},
		Warnings: []string{"agents of group " + group + `: the certificate "` + quote + `" of "--login-cert" expires at 2027-04-01T12:00:00Z` + page},
	}
}

func TestAPartnersOwnTroubleIsNoConcern(t *testing.T) {
	if got := concernsOf(troubleOf("partner", "denied"), client.Reminders{}); len(got) != 0 {
		t.Errorf("a partner causes %q", got)
	}
	if got := concernsOf(troubleOf("prod", "denied"), client.Reminders{}); len(got) != 8 {
		t.Errorf("the same trouble of an own group causes %q, want 8", got)
	}
}

func TestAPartnerHidesNoConcern(t *testing.T) {
	own, partner := troubleOf("prod", "denied"), troubleOf("partner", "anything")
	both := client.Status{
		EmptyGroups: []string{"partner", "prod"}, Agents: slices.Concat(own.Agents, partner.Agents),
		Problems: slices.Concat(partner.Problems, own.Problems), Warnings: slices.Concat(partner.Warnings, own.Warnings),
	}
	if got, want := concernsOf(both, client.Reminders{}), concernsOf(own, client.Reminders{}); !slices.Equal(got, want) {
		t.Errorf("beside a partner, the concerns are %q, want %q", got, want)
	}
	quoted := client.Status{Problems: []string{"mirror m doesn't advance: (group partner reports offset 7 of matches/0)"}}
	if got := concernsOf(quoted, client.Reminders{}); len(got) != 1 {
		t.Errorf("a problem that quotes a partner gives %q", got)
	}
}

func TestKeysOutlastFiguresAndReasons(t *testing.T) {
	keys := func(problems ...string) []string {
		return concernsOf(client.Status{Problems: problems, Warnings: []string{"some agents are too old"}}, client.Reminders{})
	}
	before := keys("answers wait for the journal in the bucket, which lacks the last 12s: timeout", "control node 2 does not answer: replace it")
	after := keys("answers wait for the journal in the bucket, which lacks the last 1m12.5s: denied", "control node 2 does not answer: replace it",
		"control node 3 does not answer: replace it")
	if len(before) != 2 || len(after) != 3 || !slices.Equal(before, after[:2]) || after[1] == after[2] {
		t.Errorf("the keys are %q, and then %q", before, after)
	}
}

func TestEachGrantThatEndsIsAConcern(t *testing.T) {
	var reminders client.Reminders
	for _, name := range []string{"a", "b", "c", "d", "e", "f", "g"} {
		reminders.Ends = append(reminders.Ends, client.GrantEnd{Grant: client.AccessGrant{Name: name, Group: "partner", Until: time.Now().Add(time.Hour)}})
		reminders.TotalEnds++
	}
	if got := concernsOf(client.Status{}, reminders); len(slices.Compact(got)) != 7 {
		t.Errorf("seven grants give %q", got)
	}
}
