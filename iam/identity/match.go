package identity

import (
	"fmt"
	"strings"
)

// MatchRule describes the identities that a binding matches. A trailing * in ARN, Subject or URI matches
// any suffix. Everything else is compared byte by byte, but for the path of a role or user: aws-sigv4 can't prove it and ignores it, and
// with aws-oidc, a subject without a path matches any. Names are unique in an account.
type MatchRule struct {
	Method   string
	ARN      string // aws-sigv4: arn:aws:iam::ACCOUNT:role/NAME or :user/NAME
	UniqueID string // aws-sigv4, google-oidc; empty: any
	Issuer   string // aws-oidc; azure-oidc: id of the tenant; never a pattern
	Subject  string // aws-oidc; google-oidc: email address of a service account; azure-oidc: object id; a pattern only with aws-oidc
	URI      string // mtls
}

// Match reports whether r matches p. An invalid rule matches nothing.
func Match(r MatchRule, p Proven) bool {
	if r.Method != p.Method || r.Validate() != nil {
		return false
	}
	switch r.Method {
	case MethodSigV4:
		return matchesPattern(withoutPath(r.ARN), p.ARN) && (r.UniqueID == "" || r.UniqueID == p.UniqueID)
	case MethodOIDC:
		return r.Issuer == p.Issuer && (matchesPattern(r.Subject, p.Subject) || r.Subject == withoutPath(p.Subject))
	case MethodGoogle:
		return r.Subject == p.Subject && (r.UniqueID == "" || r.UniqueID == p.UniqueID)
	case MethodAzure:
		return r.Issuer == p.Issuer && r.Subject == p.Subject
	case MethodMTLS:
		return matchesPattern(r.URI, p.URI)
	}
	return false
}

func matchesPattern(pattern, s string) bool {
	if s == "" {
		return false
	}
	if rest, ok := strings.CutSuffix(pattern, "*"); ok {
		return strings.HasPrefix(s, rest)
	}
	return pattern == s
}

// Validate returns an error for a rule that is empty, can never match, or has a pattern that covers several
// accounts or trust domains.
func (r MatchRule) Validate() error {
	foreign := func(names ...string) error {
		values := map[string]string{"arn": r.ARN, "unique id": r.UniqueID, "issuer": r.Issuer, "subject": r.Subject, "uri": r.URI}
		for _, n := range names {
			if values[n] != "" {
				return fmt.Errorf("a match by %s has no %s", r.Method, n)
			}
		}
		return nil
	}
	switch r.Method {
	case MethodSigV4:
		if err := foreign("issuer", "subject", "uri"); err != nil {
			return err
		}
		if r.UniqueID != "" && !hasOnly(r.UniqueID, 16, 128, letters+digits+"_") {
			return fmt.Errorf("the unique id %.140q is not of the form AROA…", r.UniqueID)
		}
		return validARN(r.ARN)
	case MethodOIDC:
		if err := foreign("arn", "unique id", "uri"); err != nil {
			return err
		}
		if r.Issuer == "" || strings.Contains(r.Issuer, "*") {
			return fmt.Errorf("the issuer %.140q of a match is not a complete URL", r.Issuer)
		}
		if strings.HasPrefix(r.Subject, "arn:") {
			return validSubject(r.Subject)
		}
		return validPattern("subject", r.Subject)
	case MethodGoogle:
		if err := foreign("arn", "issuer", "uri"); err != nil {
			return err
		}
		if r.UniqueID != "" && !hasOnly(r.UniqueID, 1, 64, digits) {
			return fmt.Errorf("the unique id %.140q of a Google service account has characters other than digits", r.UniqueID)
		}
		if !isServiceAccount(r.Subject) {
			return fmt.Errorf("the subject %.140q of a match is not of the form NAME@PROJECT.iam.gserviceaccount.com", r.Subject)
		}
		return nil
	case MethodAzure:
		if err := foreign("arn", "unique id", "uri"); err != nil {
			return err
		}
		if !IsAzureID(r.Issuer) || !IsAzureID(r.Subject) {
			return fmt.Errorf("the issuer %.140q and the subject %.140q of a match are not the ids of a tenant and an object of Azure", r.Issuer, r.Subject)
		}
		return nil
	case MethodMTLS:
		if err := foreign("arn", "unique id", "issuer", "subject"); err != nil {
			return err
		}
		return validURI(r.URI)
	}
	return fmt.Errorf("the method %.40q of a match is none of %s, %s, %s, %s, %s", r.Method, MethodSigV4, MethodOIDC, MethodGoogle, MethodAzure, MethodMTLS)
}

func validPattern(what, s string) error {
	exact := strings.TrimSuffix(s, "*")
	switch {
	case exact == "":
		return fmt.Errorf("the %s %.140q of a match would match everybody", what, s)
	case len(s) > 2048:
		return fmt.Errorf("the %s of a match has %d bytes, the limit is 2048", what, len(s))
	case strings.Contains(exact, "*"):
		return fmt.Errorf("the %s %.140q of a match has a * before its end", what, s)
	}
	return nil
}

// validARN requires a complete account and kind, so only the name can have a pattern.
func validARN(s string) error {
	if err := validPattern("arn", s); err != nil {
		return err
	}
	exact := strings.TrimSuffix(s, "*")
	a, err := parseARN(exact)
	switch {
	case err != nil:
		return fmt.Errorf("the arn of a match: %w", err)
	case a.service != "iam" || (a.kind != "role" && a.kind != "user"):
		return fmt.Errorf("the arn %.140q of a match is not arn:aws:iam::ACCOUNT:role/NAME or :user/NAME; leave out names of sessions", s)
	case strings.Contains(a.name, "/") && exact != s: // without its path, the pattern would match more than was meant
		return fmt.Errorf("the pattern %.140q of a match has a path, which STS does not report: write %s/NAME", s, a.kind)
	case a.name == "" && exact == s:
		return fmt.Errorf("the arn %.140q of a match has no name", s)
	case a.name != "" && !hasOnly(a.name[strings.LastIndexByte(a.name, '/')+1:], 1, 64, nameCharsIAM):
		return fmt.Errorf("the name in the arn %.140q of a match is not a valid IAM name", s)
	}
	return nil
}

// validSubject checks subjects from AWS, which include the path.
func validSubject(s string) error {
	if err := validPattern("subject", s); err != nil {
		return err
	}
	a, err := parseARN(strings.TrimSuffix(s, "*"))
	if err != nil {
		return fmt.Errorf("the subject of a match: %w", err)
	}
	if a.service != "iam" || (a.kind != "role" && a.kind != "user") {
		return fmt.Errorf("the subject %.140q of a match is not the ARN of a role or user", s)
	}
	return nil
}

func validURI(s string) error {
	if err := validPattern("uri", s); err != nil {
		return err
	}
	if exact, open := strings.CutSuffix(s, "*"); open {
		rest, ok := strings.CutPrefix(exact, "spiffe://")
		if domain, _, whole := strings.Cut(rest, "/"); !ok || !whole || !hasOnly(domain, 1, 255, domainChars) {
			return fmt.Errorf("the uri %.140q of a match leaves its trust domain open: write spiffe://DOMAIN/…*", s)
		}
		return nil
	}
	if _, err := parseSPIFFE(s); err != nil {
		return fmt.Errorf("the uri of a match: %w", err)
	}
	return nil
}
