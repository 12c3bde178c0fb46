package logins

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// State is the part of control.State that logins read.
// A package that mentions control.State itself compiles all of its B-trees again.
type State interface {
	Limits() base.Limits
	UserIn(group, name string) *controlpb.User
	LoginSources(group string) []*access.LoginSource
	LoginVersion(group string) uint64
	CheckLoginName(group string, x *access.LoginSource, name string) error
}

// Deps are the dependencies of a Checker.
type Deps struct {
	Peek func(read func(State))
	// Key derives a key of 32 bytes that is the same at all nodes of the cluster, and in no other cluster.
	Key func(purpose string) ([]byte, error)
	Now func() time.Time
	// Done is called when a login has succeeded or was refused.
	Done      func(Outcome)
	Transport http.RoundTripper // to token issuers; nil: the default
}

// Outcome is the end of a login.
type Outcome struct {
	Agent     access.Caller
	Mechanism string
	User      string // empty unless the user exists: people type passwords into the wrong field
	Result    string
}

// Results of a login.
const (
	OK    = "ok"
	Wrong = "wrong"
	Again = "again" // it could not be checked
)

// Checker checks logins. Its methods may be called concurrently.
type Checker struct {
	deps    Deps
	keys    keys
	guards  guards
	issuers *identity.BearerKeys
	rules   *lru.Cache[*access.LoginSource, *rule]
}

// New returns a Checker.
func New(d Deps) (*Checker, error) {
	k, err := newKeys(d.Key)
	if err != nil {
		return nil, fmt.Errorf("derive the keys of client logins: %w", err)
	}
	return &Checker{deps: d, keys: k, issuers: identity.NewBearerKeys(d.Transport), rules: newCache[*access.LoginSource, *rule](4096)}, nil
}

func newCache[K comparable, V any](size int) *lru.Cache[K, V] {
	cache, _ := lru.New[K, V](size) // fails only for a size below 1
	return cache
}

// attempt is a step that is being checked.
type attempt struct {
	Origin
	now     time.Time
	address string // one of IPv4, or an IPv6 /64
	guard   *guard
	spent   int // of the group's budget

	mechanism string
	claimed   string // the name under which wrong answers are counted
	user      string // set once the user is known to exist
}

// later is the error of a step that could not be checked.
type later struct{ error }

// secret is an error that the client must not see, because it reveals something about users, rules or issuers.
type secret struct{ error }

// Check answers one step of a login at an agent.
func (c *Checker) Check(ctx context.Context, agent access.Caller, step *controlpb.LoginStep) *controlpb.LoginAnswer {
	a := &attempt{
		Origin: Origin{agent.Group, agent.Agent, step.GetConnection()}, now: c.deps.Now(), guard: c.guards.of(agent.Group),
		address: identity.SourceOf(step.GetAddress()),
	}
	answer, err := c.answer(ctx, a, step)
	if _, renewal := step.GetStep().(*controlpb.LoginStep_Renew); renewal && err != nil {
		return &controlpb.LoginAnswer{Refusal: refusal(err)}
	} else if renewal || len(answer.GetState()) > 0 {
		return answer
	}
	result := OK
	if err != nil {
		answer, result = &controlpb.LoginAnswer{Refusal: refusal(err)}, Again
	}
	switch {
	case err == nil:
		a.guard.right(a)
	case !answer.GetRefusal().GetAgain():
		answer.Refusal.WaitMs, result = a.guard.wrong(a).Milliseconds(), Wrong
	}
	c.deps.Done(Outcome{agent, a.mechanism, a.user, result})
	return answer
}

// What steps cost of a group's budget, in units of about 20 µs.
const (
	macCost       = 1
	signatureCost = 25
)

func (c *Checker) answer(ctx context.Context, a *attempt, step *controlpb.LoginStep) (*controlpb.LoginAnswer, error) {
	if err := a.guard.spend(a, macCost); err != nil {
		return nil, err
	}
	switch s := step.GetStep().(type) {
	case *controlpb.LoginStep_ScramFirst:
		return c.scramFirst(a, s.ScramFirst)
	case *controlpb.LoginStep_ScramFinal:
		return c.scramFinal(a, s.ScramFinal)
	case *controlpb.LoginStep_Token:
		return c.token(ctx, a, s.Token)
	case *controlpb.LoginStep_Certificate:
		return c.certificate(a, s.Certificate.GetChain())
	case *controlpb.LoginStep_Renew:
		return c.renew(a, s.Renew)
	}
	return nil, later{errors.New("this control plane does not know this way to log in: upgrade it")}
}

func refusal(err error) *controlpb.LoginRefusal {
	const most = 1024
	reason := err.Error()
	reason = strings.ToValidUTF8(reason[:min(len(reason), most)], "?")
	r := &controlpb.LoginRefusal{Reason: reason, Text: reason, Again: errors.As(err, &later{})}
	if errors.As(err, &secret{}) {
		r.Text = "invalid credentials; the agent's log has the reason"
	}
	return r
}

// sources returns the rules and issuers of a group.
func (c *Checker) sources(group string) (all []*access.LoginSource, cluster string) {
	c.deps.Peek(func(st State) { all, cluster = st.LoginSources(group), st.Limits().Meta.Cluster })
	return all, cluster
}
