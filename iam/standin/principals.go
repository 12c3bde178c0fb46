package standin

import (
	"crypto/rand"
	"encoding/base32"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

type account struct {
	providers map[string][]string        // audiences of identity providers, by URL without https://
	policies  map[string]policy.Document // managed ones, by ARN
}

// principal is a user or a role. If its name is used again, the new one has another unique id.
type principal struct {
	account    string
	kind       string // user or role
	name       string
	arn        string
	id         string // AIDA… or AROA…
	trust      policy.Document
	permission []policy.Document
	longest    time.Duration // of a role's session

	// Set through IAM.
	description string
	inline      map[string]int // where a named policy is in permission
	declared    []string       // those of them that PutRole has set
	tags        map[string]string
	boundary    string // ARN of a managed policy
}

// credential is the access key of a user, or of a role's session.
type credential struct {
	key, secret string
	who         *principal

	// Of a session only.
	token    string
	session  string // name
	policy   *policy.Document
	tags     map[string]string
	passesOn map[string]string // transitive tags, which sessions that begin from this one get too
	source   string            // source identity
	issued   time.Time
	expires  time.Time
	provider string // for a session from a web identity token
}

// Valid names. An invalid one is a mistake in the calling test.
var (
	accountID  = lazyregexp.New(`^[0-9]{12}$`)
	iamName    = lazyregexp.New(`^[\w+=,.@-]{1,64}$`)
	bucketName = lazyregexp.New(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)
)

func must(pattern lazyregexp.Regexp, what, s string) {
	if !pattern.MatchString(s) {
		panic(fmt.Sprintf("standin: invalid %s %q", what, s))
	}
}

// Account creates an account with a number of 12 digits, unless it exists.
func (w *World) Account(id string) {
	must(accountID, "account", id)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.account(id)
}

func (w *World) account(id string) {
	if w.accounts[id] == nil {
		w.accounts[id] = &account{providers: map[string][]string{}, policies: map[string]policy.Document{}}
	}
}

// User creates a user without permissions and returns an access key. If the user exists, it gets another key.
func (w *World) User(account, name string) (accessKey, secret string) {
	must(accountID, "account", account)
	must(iamName, "user", name)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.account(account)
	arn := w.arn("iam", account, "user/"+name)
	p := w.principals[arn]
	if p == nil {
		p = &principal{account: account, kind: "user", name: name, arn: arn, id: uniqueID("AIDA")}
		w.principals[arn] = p
	}
	c := &credential{key: uniqueID("AKIA"), secret: random(30), who: p}
	w.credentials[c.key] = c
	return c.key, c.secret
}

// UserARN returns the ARN of a user.
func (w *World) UserARN(account, name string) string { return w.arn("iam", account, "user/"+name) }

// RoleARN returns the ARN of a role.
func (w *World) RoleARN(account, name string) string { return w.arn("iam", account, "role/"+name) }

// Role creates a role. Its name may follow a path, as in team/agent. It replaces an existing one of the same name, whose sessions end and whose unique id is never used again.
func (w *World) Role(account, name string, trust, permission policy.Document) (arn string) {
	must(accountID, "account", account)
	arn, name = w.arn("iam", account, "role/"+name), path.Base(name)
	must(iamName, "role", name)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.account(account)
	w.remove(w.roleNamed(account, name))
	w.principals[arn] = &principal{
		account: account, kind: "role", name: name, arn: arn, id: uniqueID("AROA"),
		trust: trust, permission: []policy.Document{permission}, longest: time.Hour,
	}
	return arn
}

// roleNamed returns the ARN of a role with its path, or the one that a new role would get. The caller holds mu.
func (w *World) roleNamed(account, name string) string {
	for arn, p := range w.principals {
		if p.kind == "role" && p.account == account && p.name == name {
			return arn
		}
	}
	return w.RoleARN(account, name)
}

// SetPermission replaces the policies of a user or role, also for existing sessions. It returns false if there is no
// such identity.
func (w *World) SetPermission(arn string, docs ...policy.Document) bool {
	return w.change(arn, func(p *principal) { p.permission, p.inline = slices.Clone(docs), nil })
}

// SetTrust replaces the trust policy of a role. Existing sessions stay valid.
func (w *World) SetTrust(arn string, trust policy.Document) bool {
	return w.change(arn, func(p *principal) { p.trust = trust })
}

// SetLongest sets the longest session of a role, 1 h to 12 h. The default is 1 h.
func (w *World) SetLongest(arn string, longest time.Duration) bool {
	return w.change(arn, func(p *principal) { p.longest = longest })
}

// UniqueID returns the unique id of a user (AIDA…) or a role (AROA…), or "".
func (w *World) UniqueID(arn string) (id string) {
	w.change(arn, func(p *principal) { id = p.id })
	return id
}

func (w *World) change(arn string, f func(*principal)) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := w.principals[arn]
	if p == nil {
		return false
	}
	f(p)
	return true
}

// Delete removes a user or role. Its keys and sessions end at once.
func (w *World) Delete(arn string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.remove(arn)
}

func (w *World) remove(arn string) {
	p := w.principals[arn]
	if p == nil {
		return
	}
	delete(w.principals, arn)
	maps.DeleteFunc(w.credentials, func(_ string, c *credential) bool { return c.who == p })
}

// mint creates the credentials of a session. Expired ones are kept while there is room, so that requests with them get
// the right error.
func (w *World) mint(c credential) (*credential, *fault) {
	if len(w.credentials) >= maxCredentials {
		now := w.opts.Now()
		maps.DeleteFunc(w.credentials, func(_ string, old *credential) bool { return !old.expires.IsZero() && !now.Before(old.expires) })
	}
	if len(w.credentials) >= maxCredentials {
		return nil, faultf(http.StatusBadRequest, "Throttling", "Rate exceeded")
	}
	c.key, c.secret, c.token = uniqueID("ASIA"), random(30), random(96)
	w.credentials[c.key] = &c
	return &c, nil
}

// arn returns the caller's ARN, as in GetCallerIdentity.
func (c *credential) arn() string {
	if c.who.kind == "user" {
		return c.who.arn
	}
	rest, _, _ := strings.Cut(c.who.arn, ":role/") // STS leaves out the path
	return strings.Replace(rest, ":iam:", ":sts:", 1) + ":assumed-role/" + c.who.name + "/" + c.session
}

func (c *credential) userID() string {
	if c.who.kind == "user" {
		return c.who.id
	}
	return c.who.id + ":" + c.session
}

// random returns a secret of n bytes, as text that needs no escaping.
func random(n int) string {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails
	return base64.RawURLEncoding.EncodeToString(b)
}

// uniqueID returns a new id of 20 characters: the kind and 16 random ones.
func uniqueID(kind string) string {
	b := make([]byte, 10)
	_, _ = rand.Read(b) // never fails
	return kind + base32.StdEncoding.EncodeToString(b)
}

func requestID() string {
	b := make([]byte, 8)
	_, _ = rand.Read(b) // never fails
	return strings.ToUpper(hex.EncodeToString(b))
}
