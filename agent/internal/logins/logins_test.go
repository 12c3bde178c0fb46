package logins

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
	"github.com/isthmusdata/isthmus/internal/wire"
	"github.com/isthmusdata/isthmus/internal/wire/wiretest"
)

// control gives every user the password "right". A token is the name of its user.
type control struct {
	keys    scram.Keys
	checked atomic.Int64 // passwords
	renewed atomic.Int64
	away    atomic.Bool
	deleted atomic.Value // a user
	version atomic.Uint64
}

var challenge = scram.Challenge{Nonce: "nonce", Salt: []byte("salt"), Iterations: scram.MinIterations}

func (c *control) reachable() error {
	if c.away.Load() {
		return client.ErrUnavailable
	}
	return nil
}

func (c *control) login(user string) (client.UserLogin, error) {
	if c.deleted.Load() == user {
		return client.UserLogin{}, &client.WrongLogin{Reason: "deleted"}
	}
	return client.UserLogin{User: user, Ticket: []byte(user), Renew: time.Hour, Version: c.version.Load()}, c.reachable()
}

func (c *control) ScramFirst(_ context.Context, _ client.ClientConn, _ string, message []byte) (client.ScramChallenge, error) {
	return client.ScramChallenge{Message: []byte(challenge.String()), State: message, Mechanism: Scram256}, c.reachable()
}

func (c *control) ScramFinal(_ context.Context, _ client.ClientConn, state, message []byte) (client.UserLogin, error) {
	c.checked.Add(1)
	first, _ := scram.ParseFirst(state)
	signature, err := scram.SHA256.Verify(c.keys, first, challenge, message)
	if err != nil {
		return client.UserLogin{}, &client.WrongLogin{Reason: err.Error()}
	}
	login, err := c.login(first.User)
	login.Message = signature
	return login, err
}

func (c *control) CheckToken(_ context.Context, _ client.ClientConn, token []byte) (client.UserLogin, error) {
	return c.login(string(token))
}

func (c *control) CheckCertificate(context.Context, client.ClientConn, []*x509.Certificate) (client.UserLogin, error) {
	return client.UserLogin{}, errors.ErrUnsupported
}

func (c *control) RenewTickets(_ context.Context, all []client.Renewal) {
	for i := range all {
		c.renewed.Add(1)
		all[i].Login, all[i].Err = c.login(string(all[i].Ticket))
	}
}

// inVirtualTime runs a test with a checker and its control plane. It uses one processor, because the race detector has crashed
// when two run timers of the same bubble at once.
func inVirtualTime(t *testing.T, test func(*testing.T, *Checker, *control)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		salted, err := scram.SHA256.Salted("right", challenge.Salt, challenge.Iterations)
		if err != nil {
			t.Fatal(err)
		}
		c := &control{keys: scram.SHA256.Keys(salted)}
		k, err := New(Deps{Control: c, Reachable: c.reachable, Log: slog.New(slog.DiscardHandler), Registerer: prometheus.NewRegistry()})
		if err != nil {
			t.Fatal(err)
		}
		test(t, k, c)
	})
}

// try sends one message, and describes the outcome and how long it took.
func try(ctx context.Context, k *Checker, origin, mechanism, message string) string {
	began := time.Now()
	answer, id, err := (&exchange{Checker: k, origin: origin, mechanism: mechanism}).Step(ctx, []byte(message))
	outcome := "later"
	if wrong := (*wire.WrongCredentials)(nil); errors.As(err, &wrong) {
		outcome = "wrong"
	} else if err == nil {
		outcome = id.User + string(answer)
	}
	return fmt.Sprint(outcome, " ", time.Since(began))
}

func plain(user, password string) string { return "\x00" + user + "\x00" + password }

func TestWrongPasswordsWaitAndRightOnesDoNot(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, k *Checker, c *control) {
		for i, step := range []struct{ origin, user, password, want string }{
			{"a", "ada", "one", "wrong 1s"}, {"a", "ada", "two", "wrong 2s"}, {"a", "ada", "right", "ada 0s"},
			{"a", "ada", "two", "wrong 4s"}, {"a", "ada", "two", "wrong 4s"},
			{"b", "ada", "two", "wrong 1s"}, {"a", "bob", "two", "wrong 1s"},
		} {
			if got := try(t.Context(), k, step.origin, Plain, plain(step.user, step.password)); got != step.want {
				t.Errorf("step %d: %s, want %s", i, got, step.want)
			}
		}
		time.Sleep(forgetGuesses)
		if got := try(t.Context(), k, "a", Plain, plain("ada", "two")); got != "wrong 1s" {
			t.Errorf("much later: %s", got)
		}
	})
}

// A guesser opens many connections, and doesn't wait for answers.
func TestGuessingInParallelIsSlowAndHoldsUpNobodyElse(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, k *Checker, c *control) {
		for range 3 {
			try(t.Context(), k, "a", Plain, plain("ada", "guess"))
		}
		synctest.Wait()
		c.checked.Store(0)
		var guesses sync.WaitGroup
		for range 500 {
			guesses.Go(func() { try(t.Context(), k, "a", Plain, plain("ada", "guess")) })
		}
		synctest.Wait()
		if n := c.checked.Load(); n != guessesAtOnce {
			t.Errorf("%d guesses were checked at once", n)
		}
		if got := try(t.Context(), k, "b", Plain, plain("ada", "right")) + ", " + try(t.Context(), k, "a", Plain, plain("bob", "right")); got != "ada 0s, bob 0s" {
			t.Errorf("others get %s", got)
		}
		guesses.Wait()
		if n := c.checked.Load() - 2; n != 2*guessesAtOnce {
			t.Errorf("%d guesses were checked before the rest gave up", n)
		}
	})
}

func TestPlainPasswordsAreHashedOnceAnHourButCheckedEachTime(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, k *Checker, c *control) {
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() {
				if got := try(t.Context(), k, "a", Plain, plain("ada", "right")); got != "ada 0s" {
					t.Error(got)
				}
			})
		}
		all.Wait()
		c.deleted.Store("ada")
		if got, hashes := try(t.Context(), k, "a", Plain, plain("ada", "right")), testutil.ToFloat64(k.hasher.hashes); got != "wrong 1s" || hashes != 1 {
			t.Errorf("the deleted user gets %s, after %v hashes", got, hashes)
		}
		time.Sleep(rememberHashes)
		if try(t.Context(), k, "a", Plain, plain("bob", "right")); testutil.ToFloat64(k.hasher.hashes) != 2 {
			t.Error("the password is remembered for more than an hour")
		}
	})
}

func TestAnOriginWithManyWrongPasswordsGetsFewHashed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, k *Checker, c *control) {
		for range freeHashes + 1 {
			k.hasher.blame("a")
		}
		var all sync.WaitGroup
		for i := range 200 {
			all.Go(func() { try(t.Context(), k, "a", Plain, plain(fmt.Sprint("user", i), fmt.Sprint("guess", i))) })
		}
		synctest.Wait()
		if got := try(t.Context(), k, "b", Plain, plain("ada", "right")) + ", " + try(t.Context(), k, "a", Plain, plain("ada", "right")); got != "ada 0s, ada 0s" {
			t.Errorf("the right password gets %s", got)
		}
		all.Wait()
		if hashes := testutil.ToFloat64(k.hasher.hashes); hashes != 1+26 {
			t.Errorf("%v passwords were hashed", hashes)
		}
	})
}

func TestMessages(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, k *Checker, c *control) {
		for _, m := range []struct{ mechanism, message, want string }{
			{Plain, "ada\x00ada\x00right", "ada 0s"},
			{Plain, plain("a=b,c", "right"), "a=b,c 0s"},
			{Plain, "bob\x00ada\x00right", "wrong 1s"},
			{Plain, plain("ada", ""), "wrong 1s"},
			{Plain, plain("ada", strings.Repeat("x", maxPlain)), "wrong 1s"},
			{Plain, "ada right", "wrong 1s"},
			{Scram512, "p=tls-unique,,n=ada,r=x", "wrong 1s"},
			{Bearer, "n,,\x01auth=Bearer ada\x01\x01", "ada 0s"},
			{Bearer, "n,a=ada,\x01host=x\x01auth=bearer  ada\r\n\x01logicalCluster=lkc\x01\x01", "ada 0s"},
			{Bearer, "n,a=bob,\x01auth=Bearer ada\x01\x01", "wrong 1s"},
			{Bearer, "n,,\x01auth=Basic ada\x01\x01", "wrong 1s"},
			{Bearer, "ada", "wrong 1s"},
		} {
			if got := try(t.Context(), k, "a", m.mechanism, m.message); got != m.want {
				t.Errorf("%s %q: %s, want %s", m.mechanism, m.message, got, m.want)
			}
		}
	})
}

func TestWithoutControlPlaneNothingIsCalledWrong(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, k *Checker, c *control) {
		c.away.Store(true)
		began := time.Now()
		if err, took := k.Ready(t.Context()), time.Since(began); err == nil || took < time.Second || took > 2*time.Second {
			t.Errorf("ready: %v after %v", err, took)
		}
		if got := try(t.Context(), k, "a", Plain, plain("ada", "right")); got != "later 1s" {
			t.Error(got)
		}
		time.AfterFunc(time.Second/2, func() { c.away.Store(false) })
		if err := k.Ready(t.Context()); err != nil {
			t.Errorf("the control plane is back, but: %v", err)
		}
	})
}

// stuck never answers a first step.
type stuck struct{ Control }

func (stuck) ScramFirst(ctx context.Context, _ client.ClientConn, _ string, _ []byte) (client.ScramChallenge, error) {
	<-ctx.Done()
	return client.ScramChallenge{}, ctx.Err()
}

func TestNoLoginBeginsBehindALongQueue(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, k *Checker, c *control) {
		k.backlog.Control = stuck{c}
		var all sync.WaitGroup
		for range maxBacklog {
			all.Go(func() { try(t.Context(), k, "a", Scram256, "n,,n=ada,r=x") })
		}
		synctest.Wait()
		during := k.Ready(t.Context())
		all.Wait()
		if after := k.Ready(t.Context()); !errors.Is(during, errBacklog) || after != nil {
			t.Errorf("ready: %v behind the queue, and %v after it", during, after)
		}
	})
}

func TestHeartbeatsRenewTicketsAndEndLogins(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, k *Checker, c *control) {
		config := wire.Default()
		config.IdleTimeout = 24 * time.Hour
		server, err := wire.NewServer(config, wire.Deps{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		pipes := wiretest.NewPipes()
		go server.Serve((&wire.Listener{Name: "secure", Mechanisms: []string{Bearer}, Logins: k}).On(pipes))
		go k.Run(t.Context(), server.LoggedIn)
		for _, user := range []string{"ada", "bob"} {
			logIn(t, pipes.Dial(), user)
		}
		beat := func(what string, renewed int64, open int) {
			t.Helper()
			k.Heartbeat(c.version.Load())
			synctest.Wait()
			if n, conns := c.renewed.Swap(0), len(server.LoggedIn()); n != renewed || conns != open {
				t.Errorf("%s: %d renewals and %d connections, want %d and %d", what, n, conns, renewed, open)
			}
		}
		beat("nothing has changed", 0, 2)
		time.Sleep(3 * time.Hour)
		c.away.Store(true)
		beat("renewals fail", 2, 2)
		c.away.Store(false)
		beat("they work again", 2, 2)
		beat("all are fresh", 0, 2)
		c.deleted.Store("bob")
		c.version.Add(1)
		beat("bob is deleted", 2, 1)
		beat("ada has the new version", 0, 1)
	})
}

func logIn(t *testing.T, c net.Conn, user string) {
	t.Helper()
	for _, r := range []kmsg.Request{
		&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: Bearer}, &kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte("n,,\x01auth=Bearer " + user + "\x01\x01")},
	} {
		_, sent := c.Write(kmsg.NewRequestFormatter().AppendRequest(nil, r, 0))
		if _, err := c.Read(make([]byte, 1024)); sent != nil || err != nil {
			t.Fatal(sent, err)
		}
	}
}

func FuzzPlain(f *testing.F) {
	f.Add([]byte("ada\x00ada\x00secret"))
	f.Add([]byte("\x00a=,\x00\xff"))
	f.Fuzz(func(t *testing.T, message []byte) {
		user, password, err := parsePlain(message)
		if rest := plain(user, password); err == nil && (user == "" || password == "" || (string(message) != rest && string(message) != user+rest)) {
			t.Errorf("read %q and %q", user, password)
		}
	})
}

func FuzzBearer(f *testing.F) {
	f.Add([]byte("n,a=a=2Cb,\x01auth=Bearer x.y.z\x01key=value\x01\x01"))
	f.Add([]byte("y,\x01auth=Bearer \x01"))
	f.Fuzz(func(t *testing.T, message []byte) {
		_, token, err := parseBearer(message)
		if err == nil && (len(token) == 0 || !strings.Contains(string(message), string(token)) || strings.Contains(string(token), "\x01")) {
			t.Errorf("read the token %q", token)
		}
	})
}
