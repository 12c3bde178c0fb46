package scram

import (
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"strconv"
	"strings"
)

var escape = strings.NewReplacer("=", "=3D", ",", "=2C")

// ClientFirst returns a client's first message. The nonce is printable and has no comma.
func ClientFirst(user, nonce string) []byte {
	return []byte("n,,n=" + escape.Replace(user) + ",r=" + nonce)
}

// Challenge is a server's first message.
type Challenge struct {
	Nonce      string
	Salt       []byte
	Iterations int
}

func (c Challenge) String() string {
	return "r=" + c.Nonce + ",s=" + base64.StdEncoding.EncodeToString(c.Salt) + ",i=" + strconv.Itoa(c.Iterations)
}

// ParseChallenge reads what Challenge.String wrote.
func ParseChallenge(message []byte) (Challenge, error) {
	nonce, rest, _ := strings.Cut(strings.TrimPrefix(string(message), "r="), ",s=")
	salt, iterations, _ := strings.Cut(rest, ",i=")
	c := Challenge{Nonce: nonce}
	var badSalt, badNumber error
	c.Salt, badSalt = base64.StdEncoding.DecodeString(salt)
	c.Iterations, badNumber = strconv.Atoi(iterations)
	if badSalt != nil || badNumber != nil || c.String() != string(message) {
		return Challenge{}, errors.New("the server's first SCRAM message is malformed")
	}
	return c, nil
}

// ClientFinal returns the last message of a client that began with first, a result of ClientFirst.
func (m Mechanism) ClientFinal(first []byte, c Challenge, salted []byte) []byte {
	final := "c=biws,r=" + c.Nonce
	proof := m.mac(m.Keys(salted).Stored, strings.TrimPrefix(string(first), "n,,")+","+c.String()+","+final)
	subtle.XORBytes(proof, proof, m.mac(salted, "Client Key"))
	return []byte(final + ",p=" + base64.StdEncoding.EncodeToString(proof))
}
