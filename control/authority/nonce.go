package authority

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

const (
	nonceLife   = time.Minute
	nonceBytes  = 8 + 16 + sha256.Size // time, random, authentication
	nonceRandom = 16
	// maxUsed is how many nonces Take accepts in a minute.
	maxUsed = 100_000
)

var (
	// ErrNonce means that the nonce is from another leader, too old, or used. A new nonce may help.
	ErrNonce = errors.New("the nonce is from another leader, too old, or already used")
	// ErrBusy means that there were too many logins within a minute.
	ErrBusy = errors.New("too many logins within a minute")
)

// Nonces issues the nonces of one term and accepts each once. Issuing uses no memory, so nobody can fill it
// with requests.
type Nonces struct {
	key [32]byte
	now func() time.Duration // monotonic

	mu    sync.Mutex
	used  map[[nonceRandom]byte]usedNonce
	count map[string]int // of used, by owner
	swept time.Duration
}

type usedNonce struct {
	owner string
	until time.Duration // when the entry can be removed
}

// NewNonces returns the nonces of a new term. now must be monotonic, so that a jump of the wall clock makes
// no old nonce valid.
func NewNonces(now func() time.Duration) (*Nonces, error) {
	n := &Nonces{now: now, used: map[[nonceRandom]byte]usedNonce{}, count: map[string]int{}}
	if _, err := rand.Read(n.key[:]); err != nil {
		return nil, fmt.Errorf("create the key of nonces: %w", err)
	}
	return n, nil
}

// Give issues a nonce.
func (n *Nonces) Give() ([]byte, error) {
	b := make([]byte, 8+nonceRandom, nonceBytes)
	binary.BigEndian.PutUint64(b, uint64(n.now()))
	if _, err := rand.Read(b[8:]); err != nil {
		return nil, fmt.Errorf("create a nonce: %w", err)
	}
	return n.seal(b), nil
}

func (n *Nonces) seal(b []byte) []byte {
	h := hmac.New(sha256.New, n.key[:])
	h.Write(b)
	return h.Sum(b)
}

// Check returns the age of a nonce that could be taken. It uses no memory, so it is safe for unauthenticated callers.
func (n *Nonces) Check(nonce []byte) (age time.Duration, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	_, given, err := n.unused(nonce)
	return n.now() - given, err
}

// TakeFor accepts a nonce once, unless its owner has already taken most nonces in the last minute. Owners share no limit, so callers must
// not be able to invent them.
func (n *Nonces) TakeFor(owner string, most int, nonce []byte) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	id, given, err := n.unused(nonce)
	if err != nil {
		return err
	}
	n.sweep(n.now())
	if n.count[owner] >= most {
		return ErrBusy
	}
	n.used[id] = usedNonce{owner, given + nonceLife}
	n.count[owner]++
	return nil
}

// unused reads a nonce that is valid. The caller holds mu.
func (n *Nonces) unused(nonce []byte) (id [nonceRandom]byte, given time.Duration, err error) {
	if len(nonce) != nonceBytes || !hmac.Equal(n.seal(slices.Clone(nonce[:8+nonceRandom])), nonce) {
		return id, 0, ErrNonce
	}
	id, given = [nonceRandom]byte(nonce[8:8+nonceRandom]), time.Duration(binary.BigEndian.Uint64(nonce))
	_, seen := n.used[id]
	if now := n.now(); seen || given > now || now-given >= nonceLife {
		return id, 0, ErrNonce
	}
	return id, given, nil
}

// sweep removes expired nonces, at most once a second.
func (n *Nonces) sweep(now time.Duration) {
	if now-n.swept < time.Second {
		return
	}
	n.swept = now
	for id, u := range n.used {
		if u.until > now {
			continue
		}
		delete(n.used, id)
		if n.count[u.owner]--; n.count[u.owner] == 0 {
			delete(n.count, u.owner)
		}
	}
}
