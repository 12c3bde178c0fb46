package gate

import (
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
)

// How many clients a node keeps: for one person, and in all. Each has a connection to the leader.
const maxSessionsOfPerson, maxSessions = 8, 2000

// sessions keeps a client for each token in use, until the token expires. It is only a cache: a token is valid without it.
type sessions struct {
	dial func(token string) (*client.Client, error)
	log  *slog.Logger

	mu       sync.Mutex
	byToken  map[string]*session
	byPerson map[string][]*session // the oldest first
	closed   bool
}

type session struct {
	token, person string
	client        *client.Client
	expiry        *time.Timer
	signedOut     bool
}

var errFull = errors.New("too many people use this console at the moment: try again in a few minutes")

// get returns the client of a valid token that has some time left.
func (s *sessions) get(token, person string, left time.Duration) (*client.Client, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if x := s.byToken[token]; x != nil {
		if x.signedOut {
			return nil, errNotSignedIn
		}
		return x.client, nil
	}
	if own := s.byPerson[person]; len(own) >= maxSessionsOfPerson {
		s.drop(own[0])
	}
	if len(s.byToken) >= maxSessions || s.closed {
		return nil, errFull
	}
	c, err := s.dial(token)
	if err != nil {
		return nil, err
	}
	x := &session{token: token, person: person, client: c}
	x.expiry = time.AfterFunc(left, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.byToken[token] == x {
			s.drop(x)
		}
	})
	s.byToken[token], s.byPerson[person] = x, append(s.byPerson[person], x)
	return c, nil
}

// drop closes a session's client. The caller holds mu.
func (s *sessions) drop(x *session) {
	x.expiry.Stop()
	delete(s.byToken, x.token)
	if s.byPerson[x.person] = slices.DeleteFunc(s.byPerson[x.person], func(other *session) bool { return other == x }); len(s.byPerson[x.person]) == 0 {
		delete(s.byPerson, x.person)
	}
	if err := x.client.Close(); err != nil {
		s.log.Warn("close a person's connection to the control plane", "error", err)
	}
}

// signOut makes this node refuse a token, and so ends its event streams. The leader refuses it for all other nodes.
func (s *sessions) signOut(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if x := s.byToken[token]; x != nil {
		x.signedOut = true
	}
}

func (s *sessions) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, x := range s.byToken {
		s.drop(x)
	}
}
