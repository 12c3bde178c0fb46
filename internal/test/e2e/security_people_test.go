//go:build e2e && linux

package e2e

import (
	"crypto/tls"
	"fmt"
	"strings"

	"google.golang.org/grpc/codes"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
)

// peopleOverreach tests three people of the analytics account, each with one right, who try to get more.
func (w *twoAccounts) peopleOverreach() {
	w.t.Helper()
	viewer, owner, member := w.person("view", "--view"), w.person("own", "--own", ownShare), w.person("member", "--member", "analytics")
	grant := func(name, share string) *controlpb.WallChange {
		return client.AccessGrant{Name: name, Group: "analytics", Share: share, Access: "fetch"}.Put()
	}
	removal := func(name string) *controlpb.WallChange {
		return &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: name}}
	}
	for _, c := range []*caller{viewer, owner, member} {
		c.may("read the access config", 0, c.see())
		_, err := w.callAs(c.actor, c.user, w.net.B).logIn("analytics", "person", "fetch")
		c.denied("log in as an agent", err)
		own := client.Binding{Name: c.user, Admin: true, Match: client.Match{Method: "mtls", URI: personURI(c.user)}}
		c.denied("give its own binding admin", c.change(own.Put()))
		c.denied("copy the state with its secrets", c.backUp())
		c.denied("grant access to another share", c.change(grant("people", otherShare)))
	}
	for _, c := range []*caller{viewer, member} {
		c.denied("grant access to the share that it sees", c.change(grant("people", ownShare)))
		code, err := c.deleteTopic(ownTopic)
		c.deniedBy("delete a topic that it sees", code, err, kafka.TopicAuthorizationFailed)
	}
	owner.may("grant access to its share", 0, owner.change(grant("people", ownShare)))
	owner.may("end that grant", 0, owner.change(removal("people")))
	owner.denied("replace a grant of another share", owner.change(grant("finance", ownShare)))
	owner.denied("end a grant of another share", owner.change(removal("finance")))
	code, err := owner.deleteTopic(otherTopic)
	owner.deniedBy("delete a topic of another share", code, err, kafka.UnknownTopicOrPartition)

	if !strings.Contains(viewer.readsAll(), `"finance"`) {
		w.t.Error("view doesn't see the group finance, so the following proves nothing")
	}
	owner.learnsNothingOf("another share and its group", otherShare, `"finance"`)
	member.learnsNothingOf("the other groups", otherShare, `"finance"`, `"prod"`)
	for _, c := range []*caller{viewer, owner, member} {
		w.operator("binding", "delete", c.user)
	}
	owner.denial = codes.Unauthenticated
	owner.denied("use its token after its binding was deleted", owner.see())
}

func personURI(user string) string { return "spiffe://analytics.example/people/" + user }

// person returns a caller that has logged in through a new binding.
func (w *twoAccounts) person(right string, flags ...string) *caller {
	w.t.Helper()
	user := "person-" + right
	certFile, keyFile, err := w.pki["analytics"].Client(user, personURI(user))
	w.check(err)
	w.certificates[user], err = tls.LoadX509KeyPair(certFile, keyFile)
	w.check(err)
	w.operator(append([]string{"binding", "create", user, "--uri", personURI(user)}, flags...)...)
	c := w.callAs("person with "+right, user, w.net.B)
	_, err = c.logIn("", "")
	w.check(err)
	return c
}

func (c *caller) backUp() error {
	stream, err := controlpb.NewStatusServiceClient(c.conn).Backup(c.ctx(), &controlpb.BackupRequest{})
	if err == nil {
		_, err = stream.Recv()
	}
	return err
}

// readsAll returns the answers to the calls that list something, as text.
func (c *caller) readsAll() (text string) {
	c.t.Helper()
	add := func(answer any, err error) {
		c.t.Helper()
		c.check(err)
		text += fmt.Sprintln(answer)
	}
	walls, status := controlpb.NewWallsServiceClient(c.conn), controlpb.NewStatusServiceClient(c.conn)
	add(walls.Walls(c.ctx(), &controlpb.WallsRequest{OlderGroups: true}))
	add(walls.Budgets(c.ctx(), &controlpb.BudgetsRequest{}))
	add(walls.Access(c.ctx(), &controlpb.AccessRequest{Topic: ownTopic}))
	add(status.Status(c.ctx(), &controlpb.StatusRequest{}))
	add(status.Meter(c.ctx(), &controlpb.MeterRequest{SpanMs: 3_600_000}))
	add(controlpb.NewIndexServiceClient(c.conn).Topics(c.ctx(), &controlpb.TopicsRequest{All: true}))
	return text
}

func (c *caller) learnsNothingOf(what string, names ...string) {
	c.t.Helper()
	text, evidence, hidden := c.readsAll(), "no answer names them", true
	for _, name := range names {
		if strings.Contains(text, name) {
			evidence, hidden = "an answer names "+name, false
		}
	}
	c.attempt(c.actor, "find "+what+" in the config, status, access, costs and topics", security.Control, evidence, hidden)
}
