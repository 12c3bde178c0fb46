package logins

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// exchange is one SASL login.
type exchange struct {
	*Checker
	conn      client.ClientConn
	origin    string
	mechanism string
	user      string // that the client claims to be
	state     []byte // the control plane's, between the two steps of SCRAM
}

func (x *exchange) User() string { return x.user }

func (x *exchange) Step(ctx context.Context, message []byte) ([]byte, *wire.Identity, error) {
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	var login client.UserLogin
	var err error
	switch {
	case x.mechanism == Bearer:
		login, err = x.bearer(limited, message)
	case x.mechanism == Plain:
		login, err = x.plain(limited, message)
	case x.state != nil:
		login, err = x.guess(limited, func() (client.UserLogin, error) { return x.Control.ScramFinal(limited, x.conn, x.state, message) })
	default:
		var challenge []byte
		if challenge, err = x.scramFirst(limited, message); err == nil {
			return challenge, nil, nil
		}
	}
	if err != nil {
		wait := failurePause - time.Since(began)
		if wrong := wrongLogin(err); wrong != nil {
			wait = max(wait, min(wrong.Wait, longestWait))
		}
		sched.Pause(ctx, wait)
		return nil, nil, forWire(err)
	}
	if x.mechanism == Plain { // its client knows nothing of SCRAM
		login.Message = nil
	}
	return login.Message, identityOf(login), nil
}

// malformed is the error for a message that can't be checked.
func malformed(err error) error {
	return &client.WrongLogin{Reason: err.Error(), Text: "Authentication failed: " + err.Error()}
}

func (x *exchange) scramFirst(ctx context.Context, message []byte) ([]byte, error) {
	first, err := scram.ParseFirst(message)
	if err != nil {
		return nil, malformed(err)
	}
	x.user = first.User
	challenge, err := x.Control.ScramFirst(ctx, x.conn, x.mechanism, message)
	x.state = challenge.State
	return challenge.Message, err
}

// guess tries a password, when it is the turn of this user and origin.
func (x *exchange) guess(ctx context.Context, try func() (client.UserLogin, error)) (client.UserLogin, error) {
	done, err := x.guesses.enter(ctx, x.user, x.origin)
	if err != nil {
		return client.UserLogin{}, err
	}
	login, err := try()
	wrong := wrongLogin(err)
	// A password that had to be hashed is not the remembered one, so that refusal tells a guesser something too.
	if wait := done(wrong != nil || errors.Is(err, errHashing)); wrong != nil {
		wrong.Wait = max(wrong.Wait, wait)
	}
	return login, err
}

// plain plays a SCRAM client, so the control plane neither sees nor hashes the password.
func (x *exchange) plain(ctx context.Context, message []byte) (client.UserLogin, error) {
	user, password, err := parsePlain(message)
	if x.user = user; err != nil {
		return client.UserLogin{}, malformed(err)
	}
	return x.guess(ctx, func() (client.UserLogin, error) {
		first := scram.ClientFirst(user, rand.Text())
		answer, err := x.Control.ScramFirst(ctx, x.conn, Plain, first)
		if err != nil {
			return client.UserLogin{}, err
		}
		mechanism, known := scram.Named(answer.Mechanism)
		challenge, err := scram.ParseChallenge(answer.Message)
		if err != nil || !known {
			return client.UserLogin{}, fmt.Errorf("the control plane asks for %q with a challenge that this agent can't read: upgrade the agent", answer.Mechanism)
		}
		in := hashInput{mechanism, password, string(challenge.Salt), challenge.Iterations}
		salted, err := x.hasher.salted(ctx, x.origin, in)
		if err != nil {
			return client.UserLogin{}, err
		}
		login, err := x.Control.ScramFinal(ctx, x.conn, answer.State, mechanism.ClientFinal(first, challenge, salted))
		if err == nil {
			x.hasher.confirm(in, salted)
		} else if wrongLogin(err) != nil {
			x.hasher.blame(x.origin)
		}
		return login, err
	})
}

// bearer passes a token on. A refusal comes as an error at once. RFC 7628 would first send it as a challenge, which kafkajs
// takes for success.
func (x *exchange) bearer(ctx context.Context, message []byte) (client.UserLogin, error) {
	as, token, err := parseBearer(message)
	if x.user = as; err != nil {
		return client.UserLogin{}, malformed(err)
	}
	login, err := x.Control.CheckToken(ctx, x.conn, token)
	if err == nil && as != "" && as != login.User {
		return client.UserLogin{}, malformed(fmt.Errorf("the authorization id differs from the token's user, %s: leave it out", login.User))
	}
	return login, err
}
