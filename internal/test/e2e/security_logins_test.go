//go:build e2e && linux

package e2e

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	franzscram "github.com/twmb/franz-go/pkg/sasl/scram"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
)

const usersPassword = "correct horse battery staple"

// thievesWithLogins tests what clients that log in, and the agents that relay their logins, can do.
func (w *twoAccounts) thievesWithLogins() {
	w.t.Helper()
	file := filepath.Join(w.t.TempDir(), "password")
	w.check(os.WriteFile(file, []byte(usersPassword), 0o600))
	for user, groups := range map[string]string{"writer": "prod", "reader": "analytics", "both": "prod,analytics"} {
		w.operator("user", "create", user, "--group", groups, "--password-file", file)
	}
	certificate, key, err := w.ca.Server("prod-logins", w.net.A.Address)
	w.check(err)
	secure := &agent{kafka: w.net.A.At(9293)}
	a := w.startAgent(w.net.A, "prod", "produce", 2, "--listener", fmt.Sprintf("name=secure,address=%s,logins=scram,tls-cert=%s,tls-key=%s", secure.kafka, certificate, key))
	w.agentReady(w.net.A, a)
	as := func(user, password string) *kgo.Client {
		return w.kafka(w.net.A, []*agent{secure}, kgo.SASL(franzscram.Auth{User: user, Pass: password}.AsSha512Mechanism()))
	}
	w.loggedInClient(as)
	w.relaysLogins(as, file)
	a.terminate()
}

func (w *twoAccounts) loggedInClient(as func(user, password string) *kgo.Client) {
	w.t.Helper()
	const actor = "logged-in client"
	deny := func(what string, err error, code int16) {
		w.t.Helper()
		evidence, denied := kafkaDenied(err, code)
		w.attempt(actor, what, security.Control, evidence, denied)
	}
	client := kadm.NewClient(as("writer", usersPassword))
	describe := func(topic string) error {
		found, err := client.ListTopics(w.brief(), topic)
		return errors.Join(err, found[topic].Err)
	}
	w.works(actor, "be told of a topic that its group is granted", describe(ownTopic))
	deny("be told of another share's topic", describe(otherTopic), security.UnknownTopic)
	_, err := client.DescribeUserSCRAMs(w.brief())
	deny("list users", err, kerr.ClusterAuthorizationFailed.Code)
	altered, err := client.AlterUserSCRAMs(w.brief(), nil, []kadm.UpsertSCRAM{{User: "both", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "mine"}})
	deny("set another user's password", errors.Join(err, altered["both"].Err), kerr.ClusterAuthorizationFailed.Code)
	deny("log in as another user, with a guess", as("both", "mine").Ping(w.brief()), kerr.SaslAuthenticationFailed.Code)
}

// relaysLogins plays a stolen agent of group analytics.
func (w *twoAccounts) relaysLogins(as func(user, password string) *kgo.Client, passwordFile string) {
	w.t.Helper()
	const actor = "agent that relays logins"
	// Whatever a relay can pass on, a client with the password can send itself.
	evidence, denied := kafkaDenied(as("reader", usersPassword).Ping(w.brief()), kerr.SaslAuthenticationFailed.Code)
	w.attempt(actor, "pass a client's login on to another group", security.Control, evidence, denied)
	w.works(actor, "the same for a user that counts in both groups", as("both", usersPassword).Ping(w.brief()))

	session := func(group, agent, role string, in security.VPC) *caller {
		c := w.callAs(actor, group, in)
		_, err := c.logIn(group, agent, role)
		w.check(errors.Join(err, c.join(group, agent, role)))
		return c
	}
	thief, neighbour := session("analytics", "relay", "fetch", w.net.B), session("analytics", "relay-2", "fetch", w.net.B)
	producer := session("prod", "relay", "produce", w.net.A)
	use := func(what string, c *caller, ticket []byte, connection uint64) {
		w.t.Helper()
		refusal, err := c.useTicket(ticket, connection)
		w.check(err)
		w.attempt(actor, what, security.Control, refusal.GetReason(), refusal != nil && !refusal.GetAgain())
	}
	ticket := thief.relay("both")
	refusal, err := thief.useTicket(ticket, 1)
	if refusal != nil {
		err = errors.New(refusal.GetReason())
	}
	w.works(actor, "use the ticket of its client's connection", err)
	use("use it for another connection", thief, ticket, 2)
	use("use it as another agent", neighbour, ticket, 1)
	use("use it in the user's other group", producer, ticket, 1)
	use("use a ticket of another cluster", thief, w.ticketOfAnotherCluster(passwordFile), 1)
	w.operator("user", "password", "both")
	use("use a ticket after the password has changed", thief, ticket, 1)

	users := controlpb.NewUsersServiceClient(thief.conn)
	_, err = users.Users(thief.ctx(), &controlpb.UsersRequest{Group: "analytics"})
	thief.denied("list users", err)
	_, err = users.ChangeUsers(thief.ctx(), &controlpb.ChangeUsersRequest{Change: &controlpb.UsersChange{Change: &controlpb.UsersChange_User{
		User: &controlpb.UserChange{Name: "reader", Groups: []string{"analytics", "prod"}},
	}}})
	thief.denied("let a user count in another group", err)
	for _, c := range []*caller{thief, neighbour, producer} {
		w.check(c.endSession(c.session))
	}
}

// relay logs a user in at connection 1, and returns its ticket.
func (c *caller) relay(user string) []byte {
	c.t.Helper()
	check := func(step *controlpb.LoginStep) *controlpb.LoginAnswer {
		step.Connection = &controlpb.ClientConnection{Id: 1}
		got, err := controlpb.NewUsersServiceClient(c.conn).CheckLogins(c.ctx(), &controlpb.CheckLoginsRequest{Session: c.session, Steps: []*controlpb.LoginStep{step}})
		c.check(err)
		if refusal := got.GetAnswers()[0].GetRefusal(); refusal != nil {
			c.t.Fatalf("log in as %s: %v", user, refusal)
		}
		return got.GetAnswers()[0]
	}
	first := scram.ClientFirst(user, "nonce")
	begun := check(&controlpb.LoginStep{Step: &controlpb.LoginStep_ScramFirst{ScramFirst: &controlpb.ScramFirst{Mechanism: scram.SHA256.String(), Message: first}}})
	challenge, err := scram.ParseChallenge(begun.GetMessage())
	c.check(err)
	salted, err := scram.SHA256.Salted(usersPassword, challenge.Salt, challenge.Iterations)
	c.check(err)
	return check(&controlpb.LoginStep{Step: &controlpb.LoginStep_ScramFinal{
		ScramFinal: &controlpb.ScramFinal{State: begun.GetState(), Message: scram.SHA256.ClientFinal(first, challenge, salted)},
	}}).GetTicket()
}

// useTicket lists consumer groups as the user of a ticket.
func (c *caller) useTicket(ticket []byte, connection uint64) (*controlpb.LoginRefusal, error) {
	got, err := controlpb.NewTunnelServiceClient(c.conn).Call(c.ctx(), &controlpb.CallRequest{
		Session: c.session, Key: int32(kmsg.ListGroups), Ticket: ticket, Connection: &controlpb.ClientConnection{Id: connection},
	})
	return got.GetTicketRefusal(), err
}

// ticketOfAnotherCluster starts a cluster with the same names of cluster, group, agent and user, and logs in there.
func (w *twoAccounts) ticketOfAnotherCluster(passwordFile string) []byte {
	w.t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	w.check(err)
	config := server.Default()
	config.BucketURL, config.Raft.Dir = "mem://", w.t.TempDir()
	node, err := server.Start(w.t.Context(), config, server.Deps{
		Store: memstore.New(nil), Logger: slog.New(slog.DiscardHandler), Registerer: prometheus.NewRegistry(), Listener: listener,
		Seal: func(_ context.Context, _ string, keys []byte) ([]byte, error) { return keys, nil }, // a user needs a secrets key
	})
	w.check(err)
	defer func() { w.check(node.Stop(context.Background())) }()
	w.check(node.WaitReady(w.t.Context()))
	conn, err := grpc.NewClient("passthrough:///"+listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	w.check(err)
	defer conn.Close()
	if out, err := exec.Command(w.bin, "user", "create", "both", "--group", "analytics", "--password-file", passwordFile, "--control", listener.Addr().String()).CombinedOutput(); err != nil {
		w.t.Fatalf("create a user in the other cluster: %v: %s", err, out)
	}
	c := &caller{twoAccounts: w, conn: conn}
	w.check(c.join("analytics", "relay", "fetch"))
	return c.relay("both")
}
