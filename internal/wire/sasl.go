package wire

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// SaslHandshake, key 17, versions 0 and 1, chooses a mechanism. SaslAuthenticate, key 36, versions 0 to 2, carries its
// messages. After SaslHandshake 0 they come as bare frames instead, see login.go.
//
//   - A mechanism that the listener doesn't have gets UNSUPPORTED_SASL_MECHANISM (33) and the list of those it has. A
//     listener without SASL answers ILLEGAL_SASL_STATE (34), as Kafka does.
//   - Only wrong credentials get SASL_AUTHENTICATION_FAILED (58), because clients give up on it.
//   - If logins can't be checked, the connection closes at SaslHandshake, which every client retries. If that turns out
//     later, SaslAuthenticate gets COORDINATOR_NOT_AVAILABLE (15).
//   - A client may log in again at any time (KIP-368), with the same mechanism and as the same user. It must do so
//     within the lifetime that version 1 of SaslAuthenticate names. Its first other request after that closes the
//     connection.

const (
	keySASLHandshake    = int16(kmsg.SASLHandshake)
	keySASLAuthenticate = int16(kmsg.SASLAuthenticate)

	// reauthPause is the shortest time between two re-authentications of a connection.
	reauthPause = time.Second

	uncheckedText = "the login can't be checked at the moment: try again. If this continues, access may have been revoked. The agent's log says why"
)

// saslState is the progress of a connection's logins. Only its reader uses it.
type saslState struct {
	mechanism string   // of the first accepted handshake
	exchange  Exchange // in progress; nil: none
	began     time.Time
	reauthed  time.Time // when the last re-authentication began
	failed    bool      // the connection closes after the answer, and nothing that follows may be served
}

func (s *Server) saslAPIs() []API {
	serve := HandlerFunc(func(ctx context.Context, r *Request, reply func(Reply)) {
		ctx, cancel := context.WithTimeout(ctx, s.cfg.LoginTimeout)
		defer cancel()
		reply(r.Conn.serveSASL(ctx, r))
	})
	return []API{{Key: keySASLHandshake, Max: 1, Handler: serve}, {Key: keySASLAuthenticate, Max: 2, Handler: serve}}
}

func (c *Conn) serveSASL(ctx context.Context, r *Request) (reply Reply) {
	if req, ok := r.Body.(*kmsg.SASLHandshakeRequest); ok {
		reply = c.saslHandshake(ctx, r, req.Mechanism)
	} else {
		reply = c.saslAuthenticate(ctx, r, r.Body.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes)
	}
	c.sasl.failed = reply.Close
	return reply
}

func (c *Conn) saslHandshake(ctx context.Context, r *Request, mechanism string) Reply {
	l, again := c.listener, c.Identity() != nil
	resp := kmsg.NewPtrSASLHandshakeResponse()
	resp.SupportedMechanisms = l.Mechanisms
	refused := func(code int16, closing bool, format string, args ...any) Reply {
		resp.ErrorCode = code
		c.loginFailed(attempt{mechanism: mechanism, clientID: r.ClientID}, resultInvalid, fmt.Errorf(format, args...))
		return Reply{Body: resp, Close: closing}
	}
	switch {
	case len(l.Mechanisms) == 0:
		return refused(kafka.IllegalSaslState, false, "the client uses SASL, this listener does not: set security.protocol=%s in the client, or use a listener with logins", l.protocol())
	case c.sasl.exchange != nil, again && c.sasl.mechanism == "":
		return refused(kafka.IllegalSaslState, true, "the client sent SaslHandshake during a login, or after one by certificate")
	case !slices.Contains(l.Mechanisms, mechanism): // the connection stays open, because franz-go tries its next mechanism on it
		return refused(kafka.UnsupportedSaslMechanism, again, "this listener does not have the mechanism: set sasl.mechanism to %s in the client", strings.Join(l.Mechanisms, " or "))
	case again && mechanism != c.sasl.mechanism:
		return refused(kafka.IllegalSaslState, true, "the client logged in with %s, and must use that again", c.sasl.mechanism)
	case again && r.Version == 0:
		return refused(kafka.UnsupportedVersion, true, "logging in again needs version 1 of SaslHandshake")
	}
	if again {
		sched.Pause(ctx, time.Until(c.sasl.reauthed.Add(reauthPause)))
		c.sasl.reauthed = time.Now()
	}
	if err := l.Logins.Ready(ctx); err != nil {
		c.loginFailed(attempt{mechanism: mechanism, clientID: r.ClientID}, resultUnchecked, err)
		return Reply{Close: true}
	}
	c.sasl.mechanism, c.sasl.exchange, c.sasl.began = mechanism, l.Logins.Begin(c, mechanism), time.Now()
	return Reply{Body: resp}
}

func (c *Conn) saslAuthenticate(ctx context.Context, r *Request, message []byte) Reply {
	resp := kmsg.NewPtrSASLAuthenticateResponse()
	if c.sasl.exchange == nil {
		text := "SaslAuthenticate must follow a successful SaslHandshake"
		c.loginFailed(attempt{clientID: r.ClientID}, resultInvalid, errors.New(text))
		resp.ErrorCode, resp.ErrorMessage = kafka.IllegalSaslState, &text
		return Reply{Body: resp, Close: true}
	}
	answer, err := c.saslStep(ctx, r.ClientID, message)
	if err != nil {
		text := uncheckedText
		resp.ErrorCode, resp.ErrorMessage = kafka.CoordinatorNotAvailable, &text
		if wrong := (*WrongCredentials)(nil); errors.As(err, &wrong) {
			resp.ErrorCode, resp.ErrorMessage = kafka.SaslAuthenticationFailed, &wrong.Text
		}
		return Reply{Body: resp, Close: true}
	}
	resp.SASLAuthBytes = answer
	if id := c.Identity(); c.sasl.exchange == nil && !id.Ends.IsZero() {
		resp.SessionLifetimeMillis = max(1, time.Until(id.Ends).Milliseconds()) // 0 would mean no end
	}
	return Reply{Body: resp}
}

// saslStep passes a message to the exchange in progress. After the last one, the connection has its identity.
func (c *Conn) saslStep(ctx context.Context, clientID string, message []byte) ([]byte, error) {
	exchange := c.sasl.exchange
	answer, id, err := exchange.Step(ctx, message)
	if err == nil && id == nil {
		return answer, nil
	}
	c.sasl.exchange = nil
	if err == nil {
		c.server.limitLife(id)
	}
	return answer, c.finishLogin(attempt{c.sasl.mechanism, exchange.User(), clientID, c.sasl.began}, id, err)
}

// limitLife applies MaxReauth to a new login.
func (s *Server) limitLife(id *Identity) {
	if most := s.cfg.MaxReauth; most > 0 && (id.Ends.IsZero() || time.Until(id.Ends) > most) {
		id.Ends = time.Now().Add(most)
	}
}

// checkLogin returns an error if a request must not be served, because the connection's login has ended.
func (c *Conn) checkLogin(key int16) error {
	if c.sasl.failed {
		return errLoginFailed
	}
	id := c.identity.Load()
	if id == nil || id.Ends.IsZero() || key == keySASLHandshake || key == keySASLAuthenticate || time.Now().Before(id.Ends) {
		return nil
	}
	return refuse("login_expired", errors.New("the login has expired, and the client has not logged in again: it can do so on a new connection"))
}

// protocol is the security.protocol that clients need.
func (l *listener) protocol() string {
	name := "PLAINTEXT"
	if l.TLS != nil {
		name = "SSL"
	}
	if len(l.Mechanisms) > 0 {
		return "SASL_" + name
	}
	return name
}
