package scram

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// MaxMessage is the longest message that a server reads, in bytes.
const MaxMessage = 2048

// ErrProof means that a well-formed exchange was made with another password.
var ErrProof = errors.New("wrong password")

var unescape = strings.NewReplacer("=3D", "=", "=2C", ",")

// First is a client's first message.
type First struct {
	User  string
	Nonce string
	bare  string // without the header
}

// ParseFirst reads a client's first message. It ignores extensions, except the one that announces a delegation token.
func ParseFirst(message []byte) (First, error) {
	parts := strings.Split(string(message[:min(len(message), MaxMessage)]), ",")
	switch {
	case len(message) > MaxMessage:
		return First{}, fmt.Errorf("the first SCRAM message has %d bytes, at most %d are allowed", len(message), MaxMessage)
	case len(parts) < 4 || !utf8.Valid(message) || !strings.HasPrefix(parts[2], "n=") || !strings.HasPrefix(parts[3], "r="):
		return First{}, errors.New("the first SCRAM message is malformed")
	case parts[0] != "n" && parts[0] != "y":
		return First{}, errors.New("SCRAM with channel binding is not supported")
	}
	f := First{User: unescape.Replace(parts[2][2:]), Nonce: parts[3][2:], bare: strings.Join(parts[2:], ",")}
	switch {
	case f.User == "" || escape.Replace(f.User) != parts[2][2:]:
		return First{}, errors.New("the user name is empty, or has = or a comma without SCRAM's escape")
	case f.Nonce == "" || strings.ContainsFunc(f.Nonce, func(r rune) bool { return r < '!' || r > '~' }):
		return First{}, errors.New("the SCRAM nonce is empty or not printable")
	case parts[1] != "" && parts[1] != "a="+parts[2][2:]:
		return First{}, errors.New("the authorization id differs from the user name")
	}
	for _, extension := range parts[4:] {
		if strings.EqualFold(extension, "tokenauth=true") {
			return First{}, errors.New("delegation tokens are not supported")
		}
	}
	return f, nil
}

// Verify checks a client's last message, and returns the server's.
//
// The client's nonce need only end with the server's, because librdkafka before 2.6.1 puts its own part before it once more. The proof
// covers the whole challenge all the same.
func (m Mechanism) Verify(k Keys, first First, c Challenge, message []byte) ([]byte, error) {
	if len(message) > 2*MaxMessage {
		return nil, fmt.Errorf("the last SCRAM message has %d bytes, at most %d are allowed", len(message), 2*MaxMessage)
	}
	final, encoded, _ := strings.Cut(string(message), ",p=")
	parts := strings.Split(final, ",")
	proof, err := base64.StdEncoding.DecodeString(encoded)
	switch {
	case err != nil || len(proof) == 0 || len(parts) < 2 || !strings.HasPrefix(parts[0], "c=") || !strings.HasPrefix(parts[1], "r="):
		return nil, errors.New("the last SCRAM message is malformed")
	case !strings.HasSuffix(parts[1][2:], c.Nonce):
		return nil, errors.New("the last SCRAM message has another nonce than the server's")
	}
	exchange := first.bare + "," + c.String() + "," + final
	if !m.proves(k, exchange, proof) {
		return nil, ErrProof
	}
	return []byte("v=" + base64.StdEncoding.EncodeToString(m.mac(k.Server, exchange))), nil
}
