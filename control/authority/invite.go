package authority

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// InviteLife is how long a control node can join with its token.
const InviteLife = time.Hour

// invitePrefix identifies the tokens of control nodes, for people and for tools that search for leaked secrets.
const invitePrefix = "isthmusnode1."

// Invite is the content of a token with which one control node can join a cluster, once.
type Invite struct {
	Node    string `json:"n"`
	Address string `json:"a"`
	Nonce   string `json:"o"` // names the use
	Pin     string `json:"p"` // of the authority, by which the new node recognises the cluster
	Expires int64  `json:"e"` // Unix milliseconds
}

// ErrInvite means that a token is not one of a control node, or not of this cluster.
var ErrInvite = errors.New("the join token is not from this cluster")

// Invite creates the token of a node.
func (a *Authority) Invite(node, address, nonce string) (token string, _ Invite, _ error) {
	i := Invite{Node: node, Address: address, Nonce: nonce, Pin: a.Pin(), Expires: a.now().Add(InviteLife).UnixMilli()}
	raw, err := json.Marshal(i)
	if err != nil {
		return "", i, fmt.Errorf("encode a join token: %w", err)
	}
	sig := ed25519.Sign(a.tokens, a.signedInvite(raw))
	return invitePrefix + base64.RawURLEncoding.EncodeToString(raw) + "." + base64.RawURLEncoding.EncodeToString(sig), i, nil
}

// signedInvite returns the data for the signature; see Authority.signed.
func (a *Authority) signedInvite(raw []byte) []byte {
	return append([]byte("isthmus node token 1\x00"+a.clusterID+"\x00"), raw...)
}

// IsInvite reports whether a text looks like the token of a control node.
func IsInvite(text string) bool { return strings.HasPrefix(strings.TrimSpace(text), invitePrefix) }

// ReadInvite reads a token without checking who signed it, for the node that joins with it.
func ReadInvite(token string) (Invite, error) {
	i, _, _, err := parseInvite(token)
	return i, err
}

func parseInvite(token string) (i Invite, raw, signature []byte, err error) {
	rest, ok := strings.CutPrefix(token, invitePrefix)
	body, sig, cut := strings.Cut(rest, ".")
	if !ok || !cut || len(token) > maxToken {
		return i, nil, nil, fmt.Errorf("%w: it begins with %s (isthmus control join prints one)", ErrInvite, invitePrefix)
	}
	strict := base64.RawURLEncoding.Strict()
	raw, err = strict.DecodeString(body)
	if err == nil {
		signature, err = strict.DecodeString(sig)
	}
	if err == nil {
		err = json.Unmarshal(raw, &i)
	}
	if err != nil {
		return i, nil, nil, fmt.Errorf("%w: it is damaged", ErrInvite)
	}
	return i, raw, signature, nil
}

// CheckInvite checks the token of a node that wants to join.
func (a *Authority) CheckInvite(token, node, address string) (Invite, error) {
	i, raw, signature, err := parseInvite(token)
	switch {
	case err != nil:
		return i, err
	case !ed25519.Verify(a.tokens.Public().(ed25519.PublicKey), a.signedInvite(raw), signature):
		return i, ErrInvite
	case i.Expires <= a.now().UnixMilli():
		return i, fmt.Errorf("%w, or no longer valid: it expired after %s", ErrInvite, InviteLife)
	case i.Node != node || i.Address != address:
		return i, fmt.Errorf("%w for this node: it is for %s at %s, not for %s at %s", ErrInvite, i.Node, i.Address, node, address)
	}
	return i, nil
}
