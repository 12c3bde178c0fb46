package logins

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
)

const (
	ticketKind = "ticket 1"
	ticketLife = time.Hour
	// renewable is how long after its expiry a ticket can be renewed. Connections outlast an absence of the control plane of this length.
	renewable = 7 * 24 * time.Hour
	// leastLife is the shortest login. Clients fail if they must log in again within seconds.
	leastLife = time.Minute
	// grace lets requests that were sent just before the end of a login succeed, and covers differences of the nodes' clocks.
	grace = time.Minute
)

// ticket is the content of a ticket.
type ticket struct {
	user      string
	mechanism string // as the client named it
	by        string // the SCRAM mechanism of the password, or the key of the rule or issuer
	stamp     string // of that password, rule or issuer
	expires   int64  // Unix milliseconds
	ends      int64  // when the token or certificate ends; 0: never
	evidence  string // what the token or certificate has shown; see admits
}

// encode puts the evidence behind the last number, where nodes of earlier versions ignore it.
func (t ticket) encode() []byte {
	return fields(t.user, t.mechanism, t.by, t.stamp, number(uint64(t.expires)), number(uint64(t.ends))+t.evidence)
}

func (c *Checker) openTicket(o Origin, signed []byte) (t ticket, err error) {
	var expires, ends string
	content, ok := c.keys.verify(ticketKind, o, signed)
	if !ok || !readFields(content, &t.user, &t.mechanism, &t.by, &t.stamp, &expires, &ends) {
		return t, errors.New("the ticket is not for this connection, agent or cluster")
	}
	t.expires, t.ends = int64(binary.BigEndian.Uint64([]byte(expires))), int64(binary.BigEndian.Uint64([]byte(ends)))
	t.evidence = ends[8:]
	return t, nil
}

// passwordStamp differs for each time that a password is stored, because the encryption draws a nonce.
func passwordStamp(x *controlpb.ScramCredential) string {
	sum := sha256.Sum256(x.GetCiphertext())
	return string(sum[:8])
}

func credentialOf(u *controlpb.User, m scram.Mechanism) *controlpb.ScramCredential {
	for _, x := range u.GetCredentials() {
		if x.GetMechanism() == int32(m) {
			return x
		}
	}
	return nil
}

// standing returns an error if what admitted a ticket's user has ended, or would no longer admit it. It reads the group's version together
// with the user, so a later change has a higher one.
func (c *Checker) standing(t *ticket, group string, now time.Time) (version uint64, err error) {
	if t.ends != 0 && now.After(time.UnixMilli(t.ends).Add(grace)) {
		return 0, fmt.Errorf("the token or certificate of user %q has expired", t.user)
	}
	var x *access.LoginSource
	c.deps.Peek(func(st State) {
		version = st.LoginVersion(group)
		x, err = t.sourceIn(st, group)
	})
	if err != nil || x == nil || string(x.Stamp[:]) == t.stamp {
		return version, err
	}
	if !c.admits(x, t.user, []byte(t.evidence)) {
		return 0, fmt.Errorf("%s, which admitted user %q, was changed", t.by, t.user)
	}
	t.stamp = string(x.Stamp[:])
	return version, nil
}

// sourceIn checks a ticket's password, or returns its rule or issuer.
func (t ticket) sourceIn(st State, group string) (*access.LoginSource, error) {
	if m, password := scram.Named(t.by); password {
		u := st.UserIn(group, t.user)
		if u == nil {
			return nil, fmt.Errorf("user %q was deleted, or has left group %s", t.user, group)
		}
		if x := credentialOf(u, m); x == nil || passwordStamp(x) != t.stamp {
			return nil, fmt.Errorf("the password of user %q has changed", t.user)
		}
		return nil, nil
	}
	all := st.LoginSources(group)
	at := slices.IndexFunc(all, func(x *access.LoginSource) bool { return x.Key == t.by })
	if at < 0 {
		return nil, fmt.Errorf("%s, which admitted user %q, was deleted, or has left group %s", t.by, t.user, group)
	}
	return all[at], st.CheckLoginName(group, all[at], t.user)
}

// issue returns the answer with a ticket.
func (c *Checker) issue(a *attempt, t ticket) (*controlpb.LoginAnswer, error) {
	version, err := c.standing(&t, a.Group, a.now)
	if err != nil {
		return nil, secret{err}
	}
	answer := &controlpb.LoginAnswer{User: t.user, RenewMs: (ticketLife / 2).Milliseconds(), Version: version}
	if t.ends != 0 {
		answer.LifeMs = max(t.ends-a.now.UnixMilli(), 1)
	}
	t.expires = a.now.Add(ticketLife).UnixMilli()
	answer.Ticket, a.user = c.keys.sign(ticketKind, a.Origin, t.encode()), t.user
	return answer, nil
}

// admit issues the ticket of a login by a rule or an issuer.
func (c *Checker) admit(a *attempt, x *access.LoginSource, user string, ends time.Time, evidence []byte) (*controlpb.LoginAnswer, error) {
	if len(evidence) > maxEvidence {
		evidence = nil
	}
	return c.issue(a, ticket{
		user: user, mechanism: a.mechanism, by: x.Key, stamp: string(x.Stamp[:]), ends: max(ends.UnixMilli(), a.now.Add(leastLife).UnixMilli()),
		evidence: string(evidence),
	})
}

func (c *Checker) renew(a *attempt, signed []byte) (*controlpb.LoginAnswer, error) {
	t, err := c.openTicket(a.Origin, signed)
	if err != nil {
		return nil, err
	}
	if a.now.After(time.UnixMilli(t.expires).Add(renewable)) {
		return nil, fmt.Errorf("the ticket of user %q expired too long ago to be renewed", t.user)
	}
	return c.issue(a, t)
}

// UserOf returns the user that a ticket proves.
func (c *Checker) UserOf(o Origin, signed []byte) (string, *controlpb.LoginRefusal) {
	t, err := c.openTicket(o, signed)
	now := c.deps.Now()
	if err == nil {
		_, err = c.standing(&t, o.Group, now)
	}
	if err == nil && now.UnixMilli() >= t.expires {
		err = later{fmt.Errorf("the ticket of user %q has expired", t.user)}
	}
	if err != nil {
		return "", refusal(err)
	}
	return t.user, nil
}
