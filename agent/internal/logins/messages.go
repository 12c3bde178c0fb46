package logins

import (
	"bytes"
	"errors"
	"strings"
	"unicode/utf8"
)

// maxPlain limits a PLAIN message, in bytes. Its name must fit into a SCRAM message.
const maxPlain = 1536

// parsePlain reads a message of RFC 4616: authorization id, user and password, with zero bytes between them.
func parsePlain(message []byte) (user, password string, err error) {
	if len(message) > maxPlain {
		return "", "", errors.New("the PLAIN message is too long: if the password is a token, use the mechanism OAUTHBEARER")
	}
	parts := strings.Split(string(message), "\x00")
	switch {
	case len(parts) != 3 || !utf8.Valid(message):
		return "", "", errors.New("the PLAIN message is malformed")
	case parts[1] == "":
		return "", "", errors.New("the user name is empty")
	case parts[2] == "":
		return parts[1], "", errors.New("the password is empty")
	case parts[0] != "" && parts[0] != parts[1]:
		return parts[1], "", errors.New("the authorization id differs from the user name")
	}
	return parts[1], parts[2], nil
}

var unescapeName = strings.NewReplacer("=3D", "=", "=2C", ",")

// parseBearer reads a message of RFC 7628, and returns the authorization id, if any, and the token:
//
//	n,[a=NAME], 0x01 auth=Bearer TOKEN 0x01 [KEY=VALUE 0x01]... 0x01
//
// It ignores other keys, because clients send those of other vendors.
func parseBearer(message []byte) (as string, token []byte, err error) {
	header, rest, found := bytes.Cut(message, []byte{1})
	parts := strings.SplitN(string(header), ",", 3)
	if !found || len(parts) < 2 || (parts[0] != "n" && parts[0] != "y") || (parts[1] != "" && !strings.HasPrefix(parts[1], "a=")) {
		return "", nil, errors.New("the OAUTHBEARER message is malformed")
	}
	as = unescapeName.Replace(strings.TrimPrefix(parts[1], "a="))
	for pair := range bytes.SplitSeq(rest, []byte{1}) {
		value, ok := bytes.CutPrefix(pair, []byte("auth="))
		if !ok {
			continue
		}
		scheme, token, _ := bytes.Cut(value, []byte(" "))
		if token = bytes.TrimSpace(token); bytes.EqualFold(scheme, []byte("Bearer")) && len(token) > 0 {
			return as, token, nil
		}
	}
	return as, nil, errors.New("the OAUTHBEARER message has no bearer token")
}
