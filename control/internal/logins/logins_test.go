package logins

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
)

// world is a state, a clock, and a node's checker.
type world struct {
	*Checker
	t        testing.TB
	state    *control.State
	now      time.Time
	issuer   fakeIssuer
	outcomes []Outcome
}

func newWorld(t testing.TB) *world {
	limits := base.DefaultLimits()
	limits.Meta = base.Meta{Cluster: "acme", ClusterID: "id", Incarnation: 1}
	w := &world{t: t, state: control.NewState(limits), now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}
	w.Checker = w.node("authority")
	return w
}

// node returns another checker of the same state.
func (w *world) node(authority string) *Checker {
	c, err := New(Deps{
		Peek: func(read func(State)) { read(w.state) }, Now: func() time.Time { return w.now }, Transport: &w.issuer,
		Key: func(purpose string) ([]byte, error) {
			key := sha256.Sum256([]byte(authority + purpose))
			return key[:], nil
		},
		Done: func(o Outcome) { w.outcomes = append(w.outcomes, o) },
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return c
}

func (w *world) change(c *controlpb.UsersChange) {
	w.t.Helper()
	if r := w.state.Apply(&controlpb.Command{Time: w.now.UnixMilli(), Op: &controlpb.Command_Users{Users: &controlpb.UsersCommand{Change: c}}}); r.Code != 0 {
		w.t.Fatal(r.Reason)
	}
}

func (w *world) changeUser(u *controlpb.UserChange) {
	w.t.Helper()
	w.change(&controlpb.UsersChange{Change: &controlpb.UsersChange_User{User: u}})
}

// hashed stands for the salted password. The server never sees how it was made, so tests skip the iterations.
func hashed(m scram.Mechanism, password string) []byte {
	return bytes.Repeat([]byte(password), m.Size())[:m.Size()]
}

func (w *world) credential(user string, m scram.Mechanism, password string) []*controlpb.ScramCredential {
	keys := m.Keys(hashed(m, password))
	x, err := w.Seal(user, &controlpb.NewPassword{Mechanism: int32(m), Iterations: 4096, Salt: []byte("salt"), StoredKey: keys.Stored, ServerKey: keys.Server})
	if err != nil {
		w.t.Fatal(err)
	}
	return []*controlpb.ScramCredential{x}
}

func (w *world) addUser(name, password string, groups ...string) {
	w.t.Helper()
	w.changeUser(&controlpb.UserChange{Name: name, Create: true, Groups: groups, Set: w.credential(name, scram.SHA256, password)})
}

// connection is a client's connection at an agent.
type connection struct {
	*world
	Origin
	address string
}

func (w *world) at(group string) connection {
	return connection{w, Origin{group, "agent", &controlpb.ClientConnection{Process: 1, Id: 1}}, "10.0.0.1"}
}

func (c connection) send(step *controlpb.LoginStep) *controlpb.LoginAnswer {
	step.Connection, step.Address = c.Connection, c.address
	return c.Check(c.t.Context(), access.Caller{Group: c.Group, Agent: c.Agent}, step)
}

// begin makes the first step of SCRAM, and returns its answer and the second step.
func (c connection) begin(mechanism, user, password string) (*controlpb.LoginAnswer, *controlpb.LoginStep) {
	c.t.Helper()
	first := scram.ClientFirst(user, "nonce")
	got := c.send(&controlpb.LoginStep{Step: &controlpb.LoginStep_ScramFirst{ScramFirst: &controlpb.ScramFirst{Mechanism: mechanism, Message: first}}})
	challenge, err := scram.ParseChallenge(got.GetMessage())
	if err != nil {
		c.t.Fatalf("%v: %v", got, err)
	}
	m, _ := scram.Named(got.GetMechanism())
	return got, &controlpb.LoginStep{Step: &controlpb.LoginStep_ScramFinal{ScramFinal: &controlpb.ScramFinal{State: got.GetState(), Message: m.ClientFinal(first, challenge, hashed(m, password))}}}
}

func (c connection) logIn(user, password string) *controlpb.LoginAnswer {
	c.t.Helper()
	_, final := c.begin("SCRAM-SHA-256", user, password)
	return c.send(final)
}

func (c connection) renewal(ticket []byte) *controlpb.LoginAnswer {
	return c.send(&controlpb.LoginStep{Step: &controlpb.LoginStep_Renew{Renew: ticket}})
}

// expect checks an answer. want is "ok USER", or "wrong" or "again" with a part of the reason.
func expect(t testing.TB, got *controlpb.LoginAnswer, want string) {
	t.Helper()
	result, text := OK, got.GetUser()
	if r := got.GetRefusal(); r != nil {
		if result, text = Wrong, r.GetReason(); r.GetAgain() {
			result = Again
		}
	}
	wantResult, part, _ := strings.Cut(want, " ")
	if result != wantResult || !strings.Contains(text, part) || (result == OK && (text != part || len(got.GetTicket()) == 0)) || (result != OK && len(got.GetTicket()) > 0) {
		t.Errorf("%s %s, want %s", result, text, want)
	}
}

// expectStanding checks whether a login at prod goes on after a change: for forwarded requests, and through two renewals.
func (w *world) expectStanding(what string, login *controlpb.LoginAnswer, stays bool) {
	w.t.Helper()
	c := w.at("prod")
	user, _ := w.UserOf(c.Origin, login.GetTicket())
	renewed := c.renewal(c.renewal(login.GetTicket()).GetTicket())
	if (user == login.GetUser()) != stays || (renewed.GetUser() == login.GetUser()) != stays {
		w.t.Errorf("after %s, the ticket proves %q, and its renewal gives %v", what, user, renewed.GetRefusal())
	}
}

func TestPlainTakesTheNewestPassword(t *testing.T) {
	w := newWorld(t)
	for n := range 16 { // each name has its own preference
		name, order := fmt.Sprint("user", n), []scram.Mechanism{scram.SHA256, scram.SHA512, scram.SHA256}[n%2:]
		for i, password := range []string{"old", "new"} {
			w.now = w.now.Add(time.Second)
			w.changeUser(&controlpb.UserChange{Name: name, Group: "prod", ByAgent: true, Set: w.credential(name, order[i], password)})
		}
		_, final := w.at("prod").begin("PLAIN", name, "new")
		expect(t, w.at("prod").send(final), "ok "+name)
	}
}

// TestEarlierVersionsReadTickets: they expect six fields, and read the first eight bytes of the last.
func TestEarlierVersionsReadTickets(t *testing.T) {
	all, _ := splitFields(ticket{ends: 7, evidence: "evidence"}.encode())
	if len(all) != 6 || !strings.HasPrefix(all[5], number(7)) {
		t.Errorf("fields %q", all)
	}
}

func TestAUserCountsOnlyInItsGroups(t *testing.T) {
	w := newWorld(t)
	w.addUser("alice", "first", "prod", "shop")
	w.addUser("alice", "second", "ads")
	expect(t, w.at("shop").logIn("alice", "first"), "ok alice")
	expect(t, w.at("ads").logIn("alice", "second"), "ok alice")
	expect(t, w.at("ads").logIn("alice", "first"), "wrong wrong password")
	expect(t, w.at("lab").logIn("alice", "first"), "wrong group lab has no user")
	_, final := w.at("prod").begin("PLAIN", "alice", "first")
	expect(t, w.at("prod").send(final), "ok alice")
	_, final = w.at("prod").begin("SCRAM-SHA-512", "alice", "first")
	expect(t, w.at("prod").send(final), "wrong no password for SCRAM-SHA-512")
	if o := w.outcomes[3]; o.User != "" || o.Result != Wrong || w.outcomes[4].Mechanism != "PLAIN" {
		t.Errorf("outcomes %+v", w.outcomes)
	}
}

func TestClientsCannotTellWhichUsersExist(t *testing.T) {
	w := newWorld(t)
	w.addUser("alice", "secret", "prod")
	salt := func(group, user string) string {
		got, _ := w.at(group).begin("SCRAM-SHA-256", user, "x")
		_, rest, _ := strings.Cut(string(got.GetMessage()), ",s=")
		return rest
	}
	before := salt("prod", "bob")
	w.Checker = w.node("authority")
	if salt("prod", "bob") != before || salt("prod", "carl") == before || salt("ads", "bob") == before || !strings.HasSuffix(before, ",i=4096") {
		t.Errorf("the false salt %s is not constant, or not one of its own", before)
	}
	known, unknown := w.at("prod").logIn("alice", "guess").GetRefusal(), w.at("prod").logIn("bob", "guess").GetRefusal()
	if known.GetText() != unknown.GetText() || known.GetWaitMs() != unknown.GetWaitMs() || known.GetReason() == unknown.GetReason() {
		t.Errorf("%v and %v", known, unknown)
	}
}

func TestStatesAndTicketsBelongToOneConnection(t *testing.T) {
	w := newWorld(t)
	w.addUser("alice", "secret", "prod", "shop")
	_, final := w.at("prod").begin("SCRAM-SHA-256", "alice", "secret")
	own := w.node("authority") // the second step may reach any node
	w.Checker = own
	login := w.at("prod").send(final)
	expect(t, login, "ok alice")
	for name, change := range map[string]func(*connection){
		"connection": func(c *connection) { c.Connection.Id++ }, "process": func(c *connection) { c.Connection.Process++ },
		"agent": func(c *connection) { c.Agent = "other" }, "group": func(c *connection) { c.Group = "shop" },
		"cluster": func(*connection) { w.Checker = w.node("other") },
	} {
		w.Checker = own
		other := w.at("prod")
		change(&other)
		expect(t, other.send(final), "wrong another connection")
		expect(t, other.renewal(login.GetTicket()), "wrong not for this connection")
		if user, refusal := w.UserOf(other.Origin, login.GetTicket()); user != "" || refusal == nil || refusal.GetAgain() {
			t.Errorf("the ticket at another %s: %q, %v", name, user, refusal)
		}
	}
	w.Checker = own
	expect(t, w.at("prod").renewal(final.GetScramFinal().GetState()), "wrong not for this connection")
	for i := range login.GetTicket() {
		changed := bytes.Clone(login.GetTicket())
		changed[i] ^= 1
		expect(t, w.at("prod").renewal(changed), "wrong not for this connection")
	}
	w.now = w.now.Add(stateLife + time.Second)
	expect(t, w.at("prod").send(final), "again took more than")
}

func TestATicketOutlastsAnAbsenceOfTheControlPlane(t *testing.T) {
	w := newWorld(t)
	w.addUser("alice", "secret", "prod")
	c := w.at("prod")
	old := c.logIn("alice", "secret").GetTicket()
	w.now = w.now.Add(10 * time.Minute)
	if user, refusal := w.UserOf(c.Origin, old); user != "alice" {
		t.Errorf("after 10 minutes: %v", refusal)
	}
	w.now = w.now.Add(24 * time.Hour)
	if _, refusal := w.UserOf(c.Origin, old); !refusal.GetAgain() {
		t.Errorf("after a day: %v", refusal)
	}
	if user, refusal := w.UserOf(c.Origin, c.renewal(old).GetTicket()); user != "alice" {
		t.Errorf("after its renewal: %v", refusal)
	}
	w.now = w.now.Add(renewable)
	expect(t, c.renewal(old), "wrong too long ago")
}

func TestChangesEndLogins(t *testing.T) {
	for want, change := range map[string]func(*world){
		"ok alice":          func(w *world) { w.changeUser(&controlpb.UserChange{Name: "alice", Groups: []string{"prod", "ads"}}) },
		"wrong was deleted": func(w *world) { w.changeUser(&controlpb.UserChange{Name: "alice", Delete: true}) },
		"wrong has left":    func(w *world) { w.changeUser(&controlpb.UserChange{Name: "alice", Groups: []string{"ads"}}) },
		"wrong has changed": func(w *world) {
			w.changeUser(&controlpb.UserChange{Name: "alice", Set: w.credential("alice", scram.SHA256, "secret")})
		},
		"wrong the password of": func(w *world) {
			w.changeUser(&controlpb.UserChange{Name: "alice", Delete: true})
			w.addUser("alice", "secret", "prod")
		},
	} {
		w := newWorld(t)
		w.addUser("alice", "secret", "prod")
		login, elsewhere := w.at("prod").logIn("alice", "secret"), w.state.LoginVersion("lab")
		change(w)
		expect(t, w.at("prod").renewal(login.GetTicket()), want)
		if user, _ := w.UserOf(w.at("prod").Origin, login.GetTicket()); (user == "alice") != (want == "ok alice") {
			t.Errorf("%s: the ticket proves %q", want, user)
		}
		if w.state.LoginVersion("prod") <= login.GetVersion() || w.state.LoginVersion("lab") != elsewhere {
			t.Errorf("%s: the version must rise in the user's groups alone", want)
		}
	}
}

func TestPasswordsNeedTheirAuthority(t *testing.T) {
	w := newWorld(t)
	w.addUser("alice", "secret", "prod")
	stored := w.state.UserIn("prod", "alice").GetCredentials()[0]
	if keys := scram.SHA256.Keys(hashed(scram.SHA256, "secret")); bytes.Contains(stored.GetCiphertext(), keys.Stored) || bytes.Contains(stored.GetCiphertext(), keys.Server) {
		t.Error("the state has the keys in clear")
	}
	if w.Lost("alice", stored) || !w.Lost("bob", stored) {
		t.Error("the keys must decrypt for their user alone")
	}
	w.Checker = w.node("new authority")
	expect(t, w.at("prod").logIn("alice", "secret"), "wrong lost in a restore")
}

func TestWrongAnswersWaitAndRightOnesDoNot(t *testing.T) {
	w := newWorld(t)
	w.addUser("alice", "secret", "prod")
	c, other := w.at("prod"), w.at("prod")
	other.address = "10.0.0.2"
	var waits []int64
	for _, x := range []connection{c, c, c, c, other, w.at("ads")} {
		waits = append(waits, x.logIn("alice", "guess").GetRefusal().GetWaitMs())
	}
	expect(t, c.logIn("alice", "secret"), "ok alice")
	w.now = w.now.Add(2 * forgiven)
	waits = append(waits, c.logIn("alice", "guess").GetRefusal().GetWaitMs())
	if got := fmt.Sprint(waits); got != "[1000 2000 4000 4000 1000 1000 1000]" {
		t.Errorf("waits of %s ms", got)
	}
}

func TestGuessersUseUpOnlyTheirOwnBudget(t *testing.T) {
	w := newWorld(t)
	w.addUser("alice", "secret", "prod", "ads")
	from := func(group string, n int) connection {
		c := w.at(group)
		c.address = fmt.Sprint("10.0.1.", n)
		return c
	}
	guess := func(n int) {
		_, final := from("prod", n).begin("SCRAM-SHA-256", "alice", "guess")
		for range wrongBurst {
			expect(t, from("prod", n).send(final), "wrong wrong password")
		}
	}
	guess(0)
	expect(t, from("prod", 0).logIn("alice", "secret"), "again from 10.0.1.0 are wrong")
	expect(t, from("prod", 100).logIn("alice", "secret"), "ok alice")
	for n := 1; n < groupWrongBurst/wrongBurst; n++ {
		guess(n)
	}
	for range groupWrongBurst/wrongBurst + 1 { // the first of each address had another budget
		expect(t, from("prod", 99).logIn("alice", "guess"), "wrong wrong password")
	}
	expect(t, from("prod", 99).logIn("alice", "secret"), "again in group prod are wrong")
	expect(t, from("prod", 101).logIn("alice", "secret"), "ok alice")
	expect(t, from("prod", 100).logIn("alice", "secret"), "ok alice")
	expect(t, from("ads", 0).logIn("alice", "secret"), "ok alice")
	w.now = w.now.Add(time.Second)
	expect(t, from("prod", 0).logIn("alice", "secret"), "ok alice")

	ticket := w.at("prod").logIn("alice", "secret").GetTicket()
	work := w.guards.of("prod").work
	work.AllowN(w.now, int(work.TokensAt(w.now)))
	expect(t, w.at("prod").renewal(ticket), "again used up its budget")
	expect(t, w.at("ads").logIn("alice", "secret"), "ok alice")
}

func TestItTakesThousandsOfNetworksToKeepANewAddressOut(t *testing.T) {
	for name, c := range map[string]struct {
		addresses string
		checked   int
		want      string
	}{
		"one machine":    {"2001:db8:0:1::%x", wrongBurst, "ok alice"},
		"one site":       {"2001:db8:0:%x::1", 1 + groupWrongBurst, "ok alice"},
		"a stolen agent": {"2001:db8:%x::1", groupWrongBurst, "again in group prod are wrong"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.addUser("alice", "secret", "prod")
			known, other := w.at("prod"), w.at("prod")
			expect(t, known.logIn("alice", "secret"), "ok alice")
			_, guess := other.begin("SCRAM-SHA-256", "alice", "guess")
			checked := 0
			for n := range 2 * groupWrongBurst {
				if other.address = fmt.Sprintf(c.addresses, n); !other.send(guess).GetRefusal().GetAgain() {
					checked++
				}
			}
			if checked != c.checked {
				t.Errorf("%d guesses were checked, want %d", checked, c.checked)
			}
			other.address = "2001:db8:ffff::1"
			expect(t, other.logIn("alice", "secret"), c.want)
			expect(t, known.logIn("alice", "secret"), "ok alice")
		})
	}
}

// FuzzSteps: bytes that no authority, issuer or user has made get no ticket.
func FuzzSteps(f *testing.F) {
	w := newWorld(f)
	w.addUser("alice", "secret", "prod")
	w.addIssuer(&controlpb.TokenIssuer{Name: "sso", Url: issuerURL})
	w.addRule(&controlpb.CertificateRule{Name: "corp", Authorities: newAuthority(w, nil).PEM()})
	_, final := w.at("prod").begin("SCRAM-SHA-256", "alice", "guess")
	f.Add(final.GetScramFinal().GetMessage())
	f.Add([]byte("n,,n=alice,r=x"))
	f.Add(newAuthority(w, nil).Certificate.Raw)
	f.Add(w.sign(newSigner(f, "ES256", "unknown"), nil))
	var one sync.Mutex
	f.Fuzz(func(t *testing.T, b []byte) {
		one.Lock()
		defer one.Unlock()
		w.t, w.now, w.outcomes = t, w.now.Add(time.Second), nil
		_, final := w.at("prod").begin("SCRAM-SHA-256", "alice", "guess")
		final.GetScramFinal().Message = b
		for _, step := range []*controlpb.LoginStep{
			final, {Step: &controlpb.LoginStep_ScramFirst{ScramFirst: &controlpb.ScramFirst{Mechanism: "PLAIN", Message: b}}},
			{Step: &controlpb.LoginStep_ScramFinal{ScramFinal: &controlpb.ScramFinal{State: b}}}, {Step: &controlpb.LoginStep_Token{Token: b}},
			{Step: &controlpb.LoginStep_Renew{Renew: b}}, {Step: &controlpb.LoginStep_Certificate{Certificate: &controlpb.ClientCertificate{Chain: [][]byte{b}}}},
		} {
			if got := w.at("prod").send(step); len(got.GetTicket()) > 0 || (got.GetRefusal() == nil && len(got.GetState()) == 0) {
				t.Fatalf("%v is answered %v", step, got)
			}
		}
	})
}

func BenchmarkScramLogin(b *testing.B) {
	w := newWorld(b)
	w.addUser("alice", "secret", "prod")
	for b.Loop() {
		w.now, w.outcomes = w.now.Add(time.Millisecond), nil
		expect(b, w.at("prod").logIn("alice", "secret"), "ok alice")
	}
}
