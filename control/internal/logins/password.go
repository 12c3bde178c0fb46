package logins

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
)

const (
	stateKind = "scram 1"
	stateLife = time.Minute
)

func (c *Checker) user(group, name string) (u *controlpb.User) {
	c.deps.Peek(func(st State) { u = st.UserIn(group, name) })
	return u
}

// scramFirst answers with a challenge. Neither it nor the sealed state shows whether the user exists.
func (c *Checker) scramFirst(a *attempt, step *controlpb.ScramFirst) (*controlpb.LoginAnswer, error) {
	m, named := scram.Named(step.GetMechanism())
	if !named && step.GetMechanism() != controlpb.MechanismPlain {
		return nil, fmt.Errorf("there is no mechanism %.40q", step.GetMechanism())
	}
	a.mechanism = step.GetMechanism()
	first, err := scram.ParseFirst(step.GetMessage())
	if err != nil {
		return nil, err
	}
	u := c.user(a.Group, first.User)
	if !named {
		m = c.mechanismForPlain(a.Group, first.User, u)
	}
	challenge := scram.Challenge{Nonce: first.Nonce + rand.Text(), Salt: c.keys.falseSalt(a.Group, first.User, m), Iterations: scram.MinIterations}
	if x := credentialOf(u, m); x != nil {
		challenge.Salt, challenge.Iterations = x.GetSalt(), int(x.GetIterations())
	}
	state := fields(a.mechanism, m.String(), string(step.GetMessage()), challenge.String(), number(uint64(a.now.UnixMilli())))
	return &controlpb.LoginAnswer{Message: []byte(challenge.String()), State: c.keys.sign(stateKind, a.Origin, state), Mechanism: m.String()}, nil
}

// mechanismForPlain chooses the newest of a user's credentials. Both kinds occur for unknown names too, so the time that an agent hashes
// for doesn't reveal a user.
func (c *Checker) mechanismForPlain(group, name string, u *controlpb.User) scram.Mechanism {
	switch all := u.GetCredentials(); {
	case len(all) == 1, len(all) == 2 && all[0].GetChanged() > all[1].GetChanged():
		return scram.Mechanism(all[0].GetMechanism())
	case len(all) == 2 && all[0].GetChanged() < all[1].GetChanged():
		return scram.Mechanism(all[1].GetMechanism())
	}
	if c.keys.sum("mechanism", group, name)[0]%2 == 0 {
		return scram.SHA512
	}
	return scram.SHA256
}

// exchange is the content of a sealed state.
type exchange struct {
	hash      scram.Mechanism
	first     scram.First
	challenge scram.Challenge
}

func (c *Checker) openState(a *attempt, sealed []byte) (e exchange, err error) {
	var hash, first, challenge, began string
	content, ok := c.keys.verify(stateKind, a.Origin, sealed)
	if !ok || !readFields(content, &a.mechanism, &hash, &first, &challenge, &began) {
		return e, errors.New("the SCRAM exchange began at another connection, agent or cluster")
	}
	if a.now.Sub(time.UnixMilli(int64(binary.BigEndian.Uint64([]byte(began))))).Abs() > stateLife {
		return e, later{fmt.Errorf("the SCRAM exchange took more than %s, or the clocks of the control nodes differ", stateLife)}
	}
	e.hash, _ = scram.Named(hash)
	if e.first, err = scram.ParseFirst([]byte(first)); err == nil {
		e.challenge, err = scram.ParseChallenge([]byte(challenge))
	}
	return e, err
}

func (c *Checker) scramFinal(a *attempt, step *controlpb.ScramFinal) (*controlpb.LoginAnswer, error) {
	e, err := c.openState(a, step.GetState())
	if err != nil {
		return nil, err
	}
	name := e.first.User
	a.claimed = name
	if err := a.guard.mayTry(a); err != nil {
		return nil, err
	}
	u := c.user(a.Group, name)
	if u != nil {
		a.user = name
	}
	x := credentialOf(u, e.hash)
	keys, readable := c.keys.unseal(name, x)
	// Without keys the proof is checked all the same, so that malformed messages get the same answer for all names.
	signature, err := e.hash.Verify(keys, e.first, e.challenge, step.GetMessage())
	switch {
	case err != nil && !errors.Is(err, scram.ErrProof):
		return nil, err
	case u == nil:
		return nil, secret{fmt.Errorf("group %s has no user %.80q", a.Group, name)}
	case x == nil:
		return nil, secret{fmt.Errorf("user %q has no password for %s", name, e.hash)}
	case !readable:
		return nil, secret{fmt.Errorf("the password of user %q was lost in a restore without --secrets-key: set a new one with isthmus user password", name)}
	case err != nil:
		return nil, secret{fmt.Errorf("wrong password for user %q", name)}
	}
	answer, err := c.issue(a, ticket{user: name, mechanism: a.mechanism, by: e.hash.String(), stamp: passwordStamp(x)})
	if err == nil {
		answer.Message = signature
	}
	return answer, err
}
