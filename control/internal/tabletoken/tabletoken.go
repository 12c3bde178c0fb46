// Package tabletoken makes and checks the bearer tokens of query engines.
//
//	isthmus-table1~LOGIN~EXPIRY~SIGNATURE
//
// Nothing is stored about a token, so it works at every catalog and after an election. Its signature covers the hash of the login's
// secret, so it ends with that secret. It has no dots to separate its parts, because engines would take it for a JSON Web Token.
package tabletoken

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"strconv"
	"strings"
	"time"
)

// Life is how long a token is valid.
const Life = time.Hour

// prefix identifies tokens, for people and for tools that search for leaked secrets.
const prefix = "isthmus-table1~"

// New returns a token for a login, whose secret has a hash.
func New(key []byte, login string, hash []byte, now time.Time) string {
	return signed(key, login, hash, now.Add(Life).Unix())
}

func signed(key []byte, login string, hash []byte, expiry int64) string {
	text := prefix + login + "~" + strconv.FormatInt(expiry, 10) + "~"
	mac := hmac.New(sha256.New, key)
	mac.Write(hash)
	mac.Write([]byte(text))
	return text + base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// Login returns the login that a token claims to belong to.
func Login(token string) string {
	login, _, _ := strings.Cut(strings.TrimPrefix(token, prefix), "~")
	return login
}

// Valid reports whether New made a token with this key and hash, less than Life ago.
func Valid(key []byte, token string, hash []byte, now time.Time) bool {
	parts := strings.SplitN(token, "~", 4)
	if len(parts) != 4 {
		return false
	}
	expiry, err := strconv.ParseInt(parts[2], 10, 64)
	return err == nil && now.Unix() < expiry && hmac.Equal([]byte(token), []byte(signed(key, parts[1], hash, expiry)))
}
