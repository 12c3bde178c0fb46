package creds

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

const maxToken = 20_000 // length of a web identity token, in bytes

// token gets the web identity token.
func (p *Provider) token(ctx context.Context) (string, error) {
	if p.o.Token == nil {
		token, err := ReadToken(p.o.TokenFile)
		if err != nil {
			return "", &Error{Class: ErrSource, Role: p.o.RoleARN, Cause: err, Try: "check AWS_WEB_IDENTITY_TOKEN_FILE and the pod's service account"}
		}
		return token, nil
	}
	token, err := p.o.Token(ctx)
	var lasting *Error
	switch token = strings.TrimSpace(token); {
	case errors.As(err, &lasting):
		known := *lasting
		known.Role = p.o.RoleARN
		return "", &known
	case err == nil && (token == "" || len(token) > maxToken):
		err = fmt.Errorf("the platform returned a token of %d bytes, but the limits are 1 and %d", len(token), maxToken)
	}
	if err != nil {
		return "", &Error{Class: ErrSource, Role: p.o.RoleARN, Cause: err, Try: "check that this machine reaches the platform that gives it tokens", passing: true}
	}
	return token, nil
}

// ReadToken reads a token that a platform has written for this process.
func ReadToken(file string) (string, error) {
	b, err := userfile.Read(file, maxToken)
	if err == nil {
		b, err = userfile.Secret(b)
	}
	if err != nil {
		return "", fmt.Errorf("read the web identity token: %w", err)
	}
	token := string(b)
	if token == "" {
		return "", fmt.Errorf("web identity token %s is empty", file)
	}
	return token, nil
}

// Claims are a token's issuer, subject and audience. They aren't secret.
type Claims struct {
	Issuer   string `json:"iss"`
	Subject  string `json:"sub"`
	Audience any    `json:"aud"` // one, or a list
}

// ClaimsOf returns the claims of a token, for errors. Nothing verifies them here.
func ClaimsOf(token string) (c Claims) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return c
	}
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil || json.Unmarshal(payload, &c) != nil {
		return Claims{}
	}
	return c
}

func (c Claims) String() string {
	if c.Issuer == "" {
		return "issuer, subject and audience"
	}
	return fmt.Sprintf("issuer %.200s, subject %.200s and audience %.200s", c.Issuer, c.Subject, fmt.Sprint(c.Audience))
}

// tokenError is an error of STS for a token.
type tokenError struct {
	error
	claims Claims
}

func (e tokenError) Unwrap() error { return e.error }

// googleIssuer is an issuer that AWS knows without an identity provider.
const googleIssuer = "https://accounts.google.com"

// tryProvider returns the advice for when STS can't verify the token.
func (p *Provider) tryProvider(c Claims) string {
	switch {
	case p.o.TokenFile != "":
		return "check the token in " + p.o.TokenFile + ", which the platform renews, and the account's identity provider"
	case c.Issuer == "":
		return "check where the token comes from, because it isn't a JWT"
	case c.Issuer == googleIssuer:
		return "delete the identity provider for accounts.google.com from the role's account, if there is one: AWS knows Google without it"
	}
	return "give the role's account an identity provider for the token's issuer and audience; the token has " + c.String()
}
