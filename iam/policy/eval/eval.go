package eval

import (
	"cmp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/iam/policy"
)

// Request is what an identity wants to do.
type Request struct {
	Action   string              // such as s3:GetObject
	Resource string              // ARN
	Context  map[string][]string // condition keys; missing ones are absent
}

// Set has all policies that apply to a request.
type Set struct {
	Identity  []policy.Document
	Session   *policy.Document
	Boundary  *policy.Document // the permissions boundary of the caller's role; nil: none
	Resource  []policy.Document
	Principal string // ARN of the caller, for Resource
}

// Effect is the result of an evaluation.
type Effect int

// The results.
const (
	ImplicitDeny Effect = iota // nothing allows it
	ExplicitDeny               // a statement denies it
	Allow
)

func (e Effect) String() string {
	return [...]string{"implicit deny", "explicit deny", "allow"}[e]
}

// Decision is the result, with the statement and the type of policy that decided.
type Decision struct {
	Effect Effect
	By     string // identity, session, boundary, resource or trust: the policy that denied, did not allow, or allowed
	Sid    string // of the statement; empty if there is none, or it has no Sid
}

// Allowed reports whether the request is allowed.
func (d Decision) Allowed() bool { return d.Effect == Allow }

// Explicit reports whether a statement denies the request.
func (d Decision) Explicit() bool { return d.Effect == ExplicitDeny }

func (d Decision) String() string {
	s := d.Effect.String() + " by " + d.By
	if d.Sid != "" {
		s += " " + d.Sid
	}
	return s
}

// Evaluate decides whether a request is allowed.
func Evaluate(s Set, r Request) Decision {
	c := newRequest(r, s.Principal)
	identity, session, resource := c.decide(s.Identity, "identity", false), Decision{}, c.decide(s.Resource, "resource", true)
	if s.Session != nil {
		session = c.decide([]policy.Document{*s.Session}, "session", false)
	}
	var boundary Decision
	if s.Boundary != nil {
		boundary = c.decide([]policy.Document{*s.Boundary}, "boundary", false)
	}
	for _, d := range []Decision{identity, session, boundary, resource} {
		if d.Explicit() {
			return d
		}
	}
	granted := identity
	if !granted.Allowed() && resource.Allowed() {
		granted = resource
	}
	if granted.Allowed() && s.Session != nil && !session.Allowed() {
		return session
	}
	if granted.Allowed() && s.Boundary != nil && !boundary.Allowed() {
		return boundary
	}
	return granted
}

// Trusts decides whether a trust policy allows the identity in Context (aws:PrincipalArn, aws:PrincipalAccount,
// aws:FederatedProvider, aws:PrincipalServiceName) to begin a session.
func Trusts(trust policy.Document, r Request) Decision {
	c := newRequest(r, "")
	return c.decide([]policy.Document{trust}, "trust", true)
}

// request is a Request, prepared for many statements.
type request struct {
	Request
	principal string
	context   map[string][]string // with keys in lower case
}

func newRequest(r Request, principal string) *request {
	c := &request{Request: r, principal: principal, context: make(map[string][]string, len(r.Context))}
	for key, values := range r.Context {
		c.context[strings.ToLower(key)] = values
	}
	return c
}

func (c *request) value(key string) string {
	if v := c.context[strings.ToLower(key)]; len(v) == 1 {
		return v[0]
	}
	return ""
}

// decide evaluates the policies of one type.
func (c *request) decide(docs []policy.Document, by string, principals bool) Decision {
	d := Decision{By: by}
	for _, doc := range docs {
		for i := range doc.Statement {
			s := &doc.Statement[i]
			deny := s.Effect == "Deny"
			if (principals && !c.isPrincipal(s.Principal)) || !c.covers(s, by == "trust") || !c.holds(s.Condition, deny) {
				continue
			}
			if deny {
				return Decision{Effect: ExplicitDeny, By: by, Sid: s.Sid}
			}
			if s.Effect == "Allow" && !d.Allowed() {
				d = Decision{Effect: Allow, By: by, Sid: s.Sid}
			}
		}
	}
	return d
}

// covers reports whether a statement applies to the action and the resource. The resource of a trust policy is its
// role.
func (c *request) covers(s *policy.Statement, trust bool) bool {
	action := func(pattern string) bool { return glob(strings.ToLower(pattern), strings.ToLower(c.Action)) }
	if (len(s.Action) > 0 && !slices.ContainsFunc(s.Action, action)) || (len(s.NotAction) > 0 && slices.ContainsFunc(s.NotAction, action)) {
		return false
	}
	if trust {
		return true
	}
	deny := s.Effect == "Deny"
	resource := func(unknown bool) func(string) bool {
		return func(pattern string) bool {
			expanded, ok := c.expand(pattern)
			if !ok {
				return unknown
			}
			return glob(expanded, c.Resource)
		}
	}
	if len(s.NotResource) > 0 {
		return !slices.ContainsFunc(s.NotResource, resource(!deny))
	}
	return slices.ContainsFunc(s.Resource, resource(deny))
}

// isPrincipal reports whether a statement applies to the caller: by its ARN, its role's ARN, or its account.
func (c *request) isPrincipal(p *policy.Principal) bool {
	if p == nil {
		return false
	}
	if p.Everybody {
		return true
	}
	if provider := c.value("aws:FederatedProvider"); provider != "" && slices.Contains(p.Federated, provider) {
		return true
	}
	if service := c.value("aws:PrincipalServiceName"); service != "" && slices.Contains(p.Service, service) {
		return true
	}
	arn, account := c.value("aws:PrincipalArn"), cmp.Or(c.value("aws:PrincipalAccount"), accountOf(c.principal))
	return slices.ContainsFunc(p.AWS, func(s string) bool {
		switch {
		case s == "":
			return false
		case s == "*", s == arn, s == c.principal, s == roleOf(c.principal):
			return true
		}
		return account != "" && (s == account || (strings.HasSuffix(s, ":root") && accountOf(s) == account))
	})
}

func accountOf(arn string) string {
	if parts := strings.SplitN(arn, ":", 6); len(parts) == 6 {
		return parts[4]
	}
	return ""
}

// roleOf returns the ARN of a session's role.
func roleOf(session string) string {
	parts := strings.SplitN(session, ":", 6)
	if len(parts) != 6 || parts[2] != "sts" {
		return session
	}
	name, ok := strings.CutPrefix(parts[5], "assumed-role/")
	if !ok {
		return session
	}
	name, _, _ = strings.Cut(name, "/")
	return strings.Join([]string{parts[0], parts[1], "iam", "", parts[4], "role/" + name}, ":")
}

// expand replaces ${key} with its value. It returns false if a value is missing, because the text then matches
// nothing.
func (c *request) expand(s string) (string, bool) {
	if !strings.Contains(s, "${") {
		return s, true
	}
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(s, "${")
		b.WriteString(before)
		if !found {
			return b.String(), true
		}
		key, after, closed := strings.Cut(rest, "}")
		if !closed {
			return "", false
		}
		switch key {
		case "*", "?", "$":
			b.WriteString(quote(key))
		default:
			value := c.value(key)
			if value == "" {
				return "", false
			}
			b.WriteString(quote(value))
		}
		s = after
	}
}

// escape marks the next character as a literal for glob. A single one matches nothing.
const escape = '\x00'

var (
	quoted   = strings.NewReplacer("*", "\x00*", "?", "\x00?", "\x00", "\x00\x00")
	unquoted = strings.NewReplacer("\x00*", "*", "\x00?", "?", "\x00\x00", "\x00")
)

func quote(s string) string { return quoted.Replace(s) }

// glob matches a pattern with * (any characters) and ? (one character).
func glob(pattern, s string) bool {
	p, i := 0, 0
	star, mark := -1, 0
	for i < len(s) {
		switch {
		case p < len(pattern) && pattern[p] == '*':
			star, mark = p, i
			p++
			continue
		case p < len(pattern) && pattern[p] == '?':
			p++
			i++
			continue
		case p+1 < len(pattern) && pattern[p] == escape && pattern[p+1] == s[i]:
			p += 2
			i++
			continue
		case p < len(pattern) && pattern[p] != escape && pattern[p] == s[i]:
			p++
			i++
			continue
		}
		if star < 0 {
			return false
		}
		mark++
		p, i = star+1, mark
	}
	for p < len(pattern) && pattern[p] == '*' {
		p++
	}
	return p == len(pattern)
}
