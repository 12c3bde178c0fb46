package server

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// saltedPasswords keeps hashes, as clients do.
var saltedPasswords sync.Map

// beginScram relays the first step of a login, and returns the second.
func beginScram(t *testing.T, c *client.Client, id uint64, user, password string) func(*client.Client) (client.UserLogin, error) {
	conn, first := client.ClientConn{ID: id, Address: "10.0.0.1"}, scram.ClientFirst(user, "nonce")
	got, err := c.ScramFirst(t.Context(), conn, "SCRAM-SHA-256", first)
	return func(c *client.Client) (client.UserLogin, error) {
		if err != nil {
			return client.UserLogin{}, err
		}
		challenge, err := scram.ParseChallenge(got.Message)
		if err != nil {
			return client.UserLogin{}, err
		}
		hash, _ := saltedPasswords.LoadOrStore(password+string(challenge.Salt), sync.OnceValues(func() ([]byte, error) {
			return scram.SHA256.Salted(password, challenge.Salt, challenge.Iterations)
		}))
		salted, err := hash.(func() ([]byte, error))()
		if err != nil {
			return client.UserLogin{}, err
		}
		return c.ScramFinal(t.Context(), conn, got.State, scram.SHA256.ClientFinal(first, challenge, salted))
	}
}

func mustLogIn(t *testing.T, c *client.Client, id uint64, user, password string) client.UserLogin {
	t.Helper()
	login, err := beginScram(t, c, id, user, password)(c)
	if err != nil || login.User != user {
		t.Fatalf("log in as %s: %+v, %v", user, login, err)
	}
	return login
}

func createUser(t *testing.T, c *client.Client, name string, groups ...string) {
	t.Helper()
	if err := c.CreateUser(t.Context(), name, groups, "secret"); err != nil {
		t.Fatal(err)
	}
}

func isWrongLogin(err error) bool {
	var wrong *client.WrongLogin
	return errors.As(err, &wrong)
}

// setPassword sends request 51, and returns the code of its only user.
func setPassword(t *testing.T, c *client.Client, call client.TunnelCall, user, password string) (int16, error) {
	t.Helper()
	salted, err := scram.SHA256.Salted(password, []byte("salt"), 4096)
	if err != nil {
		t.Fatal(err)
	}
	request := &kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{Name: user, Mechanism: 1, Iterations: 4096, Salt: []byte("salt"), SaltedPassword: salted}}}
	call.Key, call.Body = request.Key(), request.AppendTo(nil)
	body, err := c.Call(t.Context(), call)
	if err != nil {
		return 0, err
	}
	var response kmsg.AlterUserSCRAMCredentialsResponse
	if err := response.ReadFrom(body); err != nil || len(response.Results) != 1 {
		t.Fatalf("%+v, %v", response, err)
	}
	return response.Results[0].ErrorCode, nil
}

func TestALoginSurvivesAChangeOfTheLeader(t *testing.T) {
	t.Parallel()
	v := newVoters(t, 3)
	v.change = func(d *Deps) { d.Seal, d.Unseal = unencrypted, unencrypted }
	v.start("1", "2", "3")
	v.ready("1", "2", "3")
	a := &agent{Client: v.dial()}
	createUser(t, a.Client, "alice", "g-a")
	a.login(t, "a", "produce")

	follower := v.dial(v.others()[0])
	follower.UseSession(a.Session())
	eventually.Succeeds(t, "a follower checks a login", func() error {
		_, err := beginScram(t, follower, 1, "alice", "secret")(follower)
		return err
	})
	var finish func(*client.Client) (client.UserLogin, error)
	eventually.Succeeds(t, "the leader checks a login", func() error {
		finish = beginScram(t, a.Client, 2, "alice", "secret")
		_, err := finish(a.Client)
		return err
	})
	v.kill(v.leader())
	var login client.UserLogin
	eventually.Succeeds(t, "another node takes the second step", func() (err error) {
		login, err = finish(a.Client)
		return err
	})
	v.leader()
	if _, err := a.Call(t.Context(), client.TunnelCall{Key: 50, Body: new(kmsg.DescribeUserSCRAMCredentialsRequest).AppendTo(nil), Ticket: login.Ticket, Connection: 2}); err != nil {
		t.Errorf("the ticket at the new leader: %v", err)
	}
}

func TestThousandsOfLoginsWriteNothing(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	createUser(t, b.dial(), "alice", "g-a")
	a := b.agent("a", "produce")
	before := b.node.raft.Applied()
	renewals := make([]client.Renewal, 2000)
	var all sync.WaitGroup
	for i := range renewals {
		all.Go(func() {
			for { // a busy machine may take longer than a step waits
				login, err := beginScram(t, a.Client, uint64(i), "alice", "secret")(a.Client)
				if err != nil && !errors.Is(err, client.ErrUnavailable) {
					t.Error(err)
				}
				if !errors.Is(err, client.ErrUnavailable) {
					renewals[i] = client.Renewal{Conn: client.ClientConn{ID: uint64(i)}, Ticket: login.Ticket}
					return
				}
			}
		})
	}
	all.Wait()
	renewals[7].Conn.ID++
	a.RenewTickets(t.Context(), renewals)
	for i, r := range renewals {
		if (i == 7 && !isWrongLogin(r.Err)) || (i != 7 && r.Login.User != "alice") {
			t.Fatalf("renewal %d: %+v", i, r)
		}
	}
	if n := b.node.raft.Applied() - before; n > uint64(len(renewals))/10 { // ticks write too
		t.Errorf("%d entries in the log", n)
	}
	if err := b.node.service.writeAudit(t.Context()); err != nil {
		t.Fatal(err)
	}
	events, _, err := b.dial().Audit(t.Context(), client.AuditQuery{Group: "g-a"}) // logins may be in the archive by now
	must(t, err)
	if !slices.ContainsFunc(events, func(e client.AuditEvent) bool {
		return e.Identity == "User:alice" && strings.HasPrefix(e.Detail, "client login by SCRAM-SHA-256 (")
	}) {
		t.Errorf("no sum of the logins among %v", events)
	}
}

func TestOnlyATicketNamesThePrincipal(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	operator := b.dial()
	createUser(t, operator, "alice", "g-a")
	a, other := b.agent("a", "produce"), b.agent("b", "produce")
	login := mustLogIn(t, a.Client, 1, "alice", "secret")
	author := func(user string, call client.TunnelCall) (by string) {
		t.Helper()
		if code, err := setPassword(t, a.Client, call, user, "secret"); code != 0 || err != nil {
			t.Fatalf("code %d, %v", code, err)
		}
		b.node.Peek(func(st *control.State) { by = st.UserIn("g-a", user).GetCreatedBy() })
		return by
	}
	if by := author("one", client.TunnelCall{Principal: "User:alice"}); !strings.HasPrefix(by, "User:ANONYMOUS ") {
		t.Errorf("without a ticket: %s", by)
	}
	own := client.TunnelCall{Principal: "User:root", Ticket: login.Ticket, Connection: 1}
	if by := author("two", own); !strings.HasPrefix(by, "User:alice ") {
		t.Errorf("with a ticket: %s", by)
	}
	if _, err := setPassword(t, other.Client, own, "three", "secret"); !isWrongLogin(err) {
		t.Errorf("the ticket at another agent: %v", err)
	}
	if err := operator.DeleteUser(t.Context(), "alice", ""); err != nil {
		t.Fatal(err)
	}
	if _, err := setPassword(t, a.Client, own, "three", "secret"); !isWrongLogin(err) {
		t.Errorf("the ticket of a deleted user: %v", err)
	}
	if beat, err := a.Heartbeat(t.Context(), a.Session(), 0); err != nil || beat.LoginVersion <= login.Version {
		t.Errorf("version %d after %d, %v", beat.LoginVersion, login.Version, err)
	}
	if _, err := beginScram(t, operator, 1, "one", "secret")(operator); !errors.Is(err, client.ErrDenied) {
		t.Errorf("a login without an agent: %v", err)
	}
}

func TestACallRenewsAnExpiredTicket(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	var ahead atomic.Int64
	b.deps.Wall = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	b.start()
	createUser(t, b.dial(), "alice", "g-a")
	a := b.agent("a", "produce")
	login := mustLogIn(t, a.Client, 1, "alice", "secret")
	ahead.Store(int64(61 * time.Minute))
	if _, err := a.Call(t.Context(), client.TunnelCall{Key: 50, Body: new(kmsg.DescribeUserSCRAMCredentialsRequest).AppendTo(nil), Ticket: login.Ticket, Connection: 1}); err != nil {
		t.Error(err)
	}
}

func TestAgentsReachOnlyTheUsersOfTheirGroup(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	operator := b.dial()
	createUser(t, operator, "alice", "g-a")
	createUser(t, operator, "both", "g-a", "g-b")
	a, other := b.agent("a", "produce"), b.agent("b", "produce")
	describe := func(names ...string) (text string) {
		request, response := &kmsg.DescribeUserSCRAMCredentialsRequest{}, &kmsg.DescribeUserSCRAMCredentialsResponse{}
		for _, name := range names {
			request.Users = append(request.Users, kmsg.DescribeUserSCRAMCredentialsRequestUser{Name: name})
		}
		body, err := other.Call(t.Context(), client.TunnelCall{Key: 50, Body: request.AppendTo(nil)})
		if err = errors.Join(err, response.ReadFrom(body)); err != nil {
			t.Fatal(err)
		}
		for _, r := range response.Results {
			text += fmt.Sprintf("%s %d %d;", r.User, r.ErrorCode, len(r.CredentialInfos))
		}
		return text
	}
	if got := describe() + describe("alice", "nobody", "both", "both"); got != "both 0 2;alice 91 0;nobody 91 0;both 92 0;" {
		t.Errorf("described: %s", got)
	}
	for user, want := range map[string]int16{"alice": 0, "both": kafka.ClusterAuthorizationFailed, "": kafka.UnacceptableCredential} {
		if code, err := setPassword(t, other.Client, client.TunnelCall{}, user, "taken"); code != want || err != nil {
			t.Errorf("set the password of %q: %d, %v, want %d", user, code, err, want)
		}
	}
	mustLogIn(t, other.Client, 1, "alice", "taken")
	mustLogIn(t, a.Client, 1, "alice", "secret")
	if _, err := beginScram(t, a.Client, 1, "alice", "taken")(a.Client); !isWrongLogin(err) {
		t.Errorf("another group's password: %v", err)
	}

	upsert := func(name string, mechanism int8, iterations int32) kmsg.AlterUserSCRAMCredentialsRequestUpsertion {
		return kmsg.AlterUserSCRAMCredentialsRequestUpsertion{Name: name, Mechanism: mechanism, Iterations: iterations, Salt: []byte("salt"), SaltedPassword: make([]byte, 32)}
	}
	request, response := &kmsg.AlterUserSCRAMCredentialsRequest{
		Deletions:  []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "alice", Mechanism: 1}, {Name: "nobody", Mechanism: 1}, {Name: "twice", Mechanism: 2}},
		Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{upsert("twice", 1, 4096), upsert("few", 1, 4095), upsert("many", 1, 16385), upsert("odd", 3, 4096), upsert("short", 2, 4096)},
	}, &kmsg.AlterUserSCRAMCredentialsResponse{}
	body, err := other.Call(t.Context(), client.TunnelCall{Key: 51, Body: request.AppendTo(nil)})
	if err = errors.Join(err, response.ReadFrom(body)); err != nil {
		t.Fatal(err)
	}
	got := ""
	for _, r := range response.Results {
		got += fmt.Sprintf("%s %d;", r.User, r.ErrorCode)
	}
	if got += describe(); got != "alice 0;nobody 91;twice 92;few 93;many 93;odd 33;short 93;both 0 2;" {
		t.Errorf("altered: %s", got)
	}
}

func TestAgentsWithoutAdminCannotManageUsers(t *testing.T) {
	t.Parallel()
	b, _ := boundBed(t)
	createUser(t, b.as("", "", nil, role("ops")).Client, "alice", "prod")
	a := b.as("prod", "p1", []string{"produce"}, role("prod"))
	if _, err := a.Login(t.Context(), client.LoginRequest{Agent: "p1", Group: "prod", Roles: []string{"produce"}}); err != nil {
		t.Fatal(err)
	}
	login := mustLogIn(t, a.Client, 1, "alice", "secret")
	if code, err := setPassword(t, a.Client, client.TunnelCall{Ticket: login.Ticket, Connection: 1}, "alice", "x"); code != kafka.ClusterAuthorizationFailed || err != nil {
		t.Errorf("request 51: %d, %v", code, err)
	}
	_, listing := a.Users(t.Context(), "prod")
	if creating := a.CreateUser(t.Context(), "bob", []string{"prod"}, "x"); !errors.Is(listing, client.ErrDenied) || !errors.Is(creating, client.ErrDenied) {
		t.Errorf("list: %v; create: %v", listing, creating)
	}
}

func TestConnectionsOfListenersAreSummed(t *testing.T) {
	var l clientListeners
	report := func(session uint64, at time.Duration, anonymous int64) {
		l.report(session, "prod", &controlpb.UsersReport{Listeners: []*controlpb.ListenerReport{{Name: "old", Anonymous: anonymous}}}, at, time.Minute)
	}
	report(1, 0, 100)
	report(2, time.Hour, 1)
	report(2, time.Hour, 2)
	report(3, time.Hour, 3)
	report(4, time.Hour, -50)
	if got := l.sums("", time.Minute); len(got) != 1 || got[0].GetListener().GetAnonymous() != 5 || len(l.sums("ads", 0)) != 0 {
		t.Errorf("%v", got)
	}
}

func TestAListenerHasAFewAddressesThatSpeakAlike(t *testing.T) {
	var l clientListeners
	for i, address := range []string{"e:1", "d:1", "a:1", "a:1", "c:1", "b:1"} {
		l.report(uint64(i), "prod", &controlpb.UsersReport{Listeners: []*controlpb.ListenerReport{{Addresses: []string{address}, Tls: address == "b:1"}}}, 0, time.Minute)
	}
	got := ""
	for _, x := range l.sums("prod", 0) {
		got += fmt.Sprintln(x.GetListener().GetAddresses(), x.GetListener().GetTls())
	}
	if got != "[a:1 c:1 d:1] false\n[b:1] true\n" {
		t.Error(got)
	}
}

func TestChangesThatChangeNothingEndNoLoginAndCostNoBudget(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	operator := b.dial()
	createUser(t, operator, "alice", "g-a")
	a := b.agent("a", "produce")
	keys := func(name string) kmsg.AlterUserSCRAMCredentialsRequestUpsertion {
		return kmsg.AlterUserSCRAMCredentialsRequestUpsertion{Name: name, Mechanism: 2, Iterations: 4096, Salt: []byte("salt"), SaltedPassword: make([]byte, 64)}
	}
	request := &kmsg.AlterUserSCRAMCredentialsRequest{}
	for n := range 50 {
		request.Upsertions = append(request.Upsertions, keys(fmt.Sprint("user", n)))
		request.Deletions = append(request.Deletions, kmsg.AlterUserSCRAMCredentialsRequestDeletion{Name: fmt.Sprint("missing", n), Mechanism: 2})
	}
	reconcile := func() (version uint64) {
		var response kmsg.AlterUserSCRAMCredentialsResponse
		body, err := a.Call(t.Context(), client.TunnelCall{Key: 51, Body: request.AppendTo(nil)})
		if err = errors.Join(err, response.ReadFrom(body)); err != nil {
			t.Fatal(err)
		}
		for _, r := range response.Results {
			if want := map[bool]int16{true: kafka.ResourceNotFound}[strings.HasPrefix(r.User, "missing")]; r.ErrorCode != want {
				t.Fatalf("%s: code %d, want %d", r.User, r.ErrorCode, want)
			}
		}
		b.node.Peek(func(st *control.State) { version = st.LoginVersion("g-a") })
		return version
	}
	before := reconcile()
	for range 50 { // more than the budget
		reconcile()
	}
	login := mustLogIn(t, a.Client, 1, "alice", "secret")
	stands := func(change client.UserChange) bool {
		if _, err := operator.ChangeUser(t.Context(), change); err != nil {
			t.Fatal(err)
		}
		renewal := []client.Renewal{{Conn: client.ClientConn{ID: 1}, Ticket: login.Ticket}}
		a.RenewTickets(t.Context(), renewal)
		return renewal[0].Err == nil
	}
	if !stands(client.UserChange{Name: "alice", Password: "secret"}) || reconcile() != before {
		t.Error("the same passwords have changed the group's logins")
	}
	if !stands(client.UserChange{Name: "alice", Password: "secret", Groups: []string{"g-a", "g-c"}}) {
		t.Error("the same password and a further group have ended the login")
	}
	if stands(client.UserChange{Name: "alice", Password: "other"}) {
		t.Error("the login has outlasted its password")
	}
	before = reconcile()
	if request.Upsertions[0].SaltedPassword[0]++; reconcile() == before {
		t.Error("another password with the same salt has changed nothing")
	}
}
