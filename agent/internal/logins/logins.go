package logins

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// The SASL mechanisms.
const (
	Scram512 = "SCRAM-SHA-512"
	Scram256 = "SCRAM-SHA-256"
	Plain    = "PLAIN"
	Bearer   = "OAUTHBEARER"
)

// Control is the part of the control plane that checks logins.
type Control interface {
	ScramFirst(ctx context.Context, conn client.ClientConn, mechanism string, message []byte) (client.ScramChallenge, error)
	ScramFinal(ctx context.Context, conn client.ClientConn, state, message []byte) (client.UserLogin, error)
	CheckToken(ctx context.Context, conn client.ClientConn, token []byte) (client.UserLogin, error)
	CheckCertificate(ctx context.Context, conn client.ClientConn, chain []*x509.Certificate) (client.UserLogin, error)
	RenewTickets(ctx context.Context, all []client.Renewal)
}

// Deps are the dependencies of a Checker. All are required.
type Deps struct {
	Control    Control
	Reachable  func() error // returns why the control plane is away, or nil
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// Checker implements wire.Authenticator for all listeners of an agent.
type Checker struct {
	Deps
	backlog  *backlog // is Control
	guesses  *guesses
	hasher   *hasher
	refused  *refusedCertificates
	renewals *prometheus.CounterVec
	rate     *wire.RateLog

	authorities atomic.Pointer[x509.CertPool] // has only their names; nil: none

	version atomic.Uint64 // of the last heartbeat
	beat    chan struct{} // has an element after a heartbeat
}

const (
	// checkTimeout bounds one step of a login. Java clients give up on logins that take 10 s.
	checkTimeout = 5 * time.Second
	// failurePause is the least time until a failure is answered. librdkafka would otherwise try 18 times a second.
	failurePause = time.Second
)

// New returns a Checker. Run renews the tickets of its logins.
func New(deps Deps) (*Checker, error) {
	k := &Checker{
		Deps: deps, guesses: newGuesses(), hasher: newHasher(), refused: newRefusedCertificates(), rate: wire.NewRateLog(deps.Log, time.Minute),
		beat: make(chan struct{}, 1),
		renewals: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "isthmus_logins_renewals_total",
			Help: "Renewals of clients' tickets by result: renewed, ended, or failed and tried again later."}, []string{"result"}),
	}
	k.backlog = &backlog{Control: deps.Control}
	k.Control = k.backlog
	for _, result := range []string{"renewed", "ended", "failed"} {
		k.renewals.WithLabelValues(result)
	}
	if err := errors.Join(deps.Registerer.Register(k.renewals), deps.Registerer.Register(k.hasher.hashes)); err != nil {
		return nil, fmt.Errorf("register metrics of logins: %w", err)
	}
	return k, nil
}

// Ready returns an error if the control plane is away or behind, and still is after 1 to 2 s. The wait spreads the clients' retries.
func (k *Checker) Ready(ctx context.Context) error {
	if k.obstacle() == nil {
		return nil
	}
	sched.Pause(ctx, failurePause+rand.N(failurePause))
	return k.obstacle()
}

func (k *Checker) obstacle() error {
	if k.backlog.steps.Load() >= maxBacklog {
		return errBacklog
	}
	return k.Reachable()
}

// Begin implements wire.Authenticator.
func (k *Checker) Begin(c *wire.Conn, mechanism string) wire.Exchange {
	return &exchange{Checker: k, conn: connOf(c), origin: c.Origin(), mechanism: mechanism}
}

func connOf(c *wire.Conn) client.ClientConn {
	return client.ClientConn{ID: c.ID(), Listener: c.Listener(), Address: c.RemoteHost()}
}

func identityOf(l client.UserLogin) *wire.Identity {
	now := time.Now()
	id := &wire.Identity{User: l.User, Ticket: l.Ticket, Renew: now.Add(l.Renew), Version: l.Version}
	if l.Life > 0 {
		id.Ends = now.Add(l.Life)
	}
	return id
}

// wrongLogin returns the control plane's refusal in err, or nil if err is another error.
func wrongLogin(err error) (wrong *client.WrongLogin) {
	errors.As(err, &wrong)
	return wrong
}

// forWire marks a refusal of the control plane as wrong credentials.
func forWire(err error) error {
	if wrong := wrongLogin(err); wrong != nil {
		return &wire.WrongCredentials{Reason: wrong.Reason, Text: wrong.Text}
	}
	return err
}
