package why

import (
	"context"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

// withWorkers answers that a share has some running workers.
type withWorkers struct {
	Source
	agents int32
}

func (s withWorkers) Access(context.Context, client.AccessQuery) (client.TopicAccess, error) {
	return client.TopicAccess{Groups: []client.GroupAccess{{Group: "ops", Role: "jobs", Allowed: true, Agents: s.agents}}}, nil
}

func TestWhatEncryptionKeepsFromAGroup(t *testing.T) {
	owner, member := client.Rights{Own: []string{"shop"}}, client.Rights{Member: []string{"acme"}}
	waits, tooOld := client.TopicAccess{WaitsForEncryption: true}, client.TopicAccess{TooOld: true}
	for name, c := range map[string]struct {
		answer          client.TopicAccess
		rights          client.Rights
		agents, workers int32
		want            Result
		says            string
	}{
		"nothing":               {client.TopicAccess{}, owner, 1, 1, "", ""},
		"a worker runs":         {waits, owner, 1, 1, Warning, "clients try again"},
		"no worker runs":        {waits, owner, 1, 0, No, "no agent with the role jobs runs"},
		"workers are not seen":  {waits, member, 1, 0, Warning, "whether a worker runs"},
		"its only agent is old": {tooOld, member, 1, 1, No, "before version 0.7"},
		"one of two may be new": {tooOld, member, 2, 1, Warning, "before version 0.7"},
	} {
		in := &inquiry{Cluster: Cluster{Rights: c.rights}, Question: Question{Group: "acme", Access: "fetch", Topic: "orders"}, share: "shop"}
		in.answer, in.access.Agents = c.answer, c.agents
		checks, err := in.encryption(t.Context(), withWorkers{agents: c.workers})
		if err != nil {
			t.Fatal(err)
		}
		got := append(checks, Check{})[0]
		if got.Result != c.want || !strings.Contains(got.cause, c.says) {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
