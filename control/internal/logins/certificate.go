package logins

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/subject"
)

// maxChain is the most certificates that a client may show.
const maxChain = 5

// rule is a certificate rule that is ready for use.
type rule struct {
	roots   *x509.CertPool
	pattern *regexp.Regexp
	user    string // a template of package regexp

	authorities map[string]bool // the digests of roots
	issuers     []string        // the distinguished names of roots, in DER
}

// reference is $1 in a rule's user. As in Java, a letter may follow it.
var reference = regexp.MustCompile(`\$\d`)

func compile(r *controlpb.CertificateRule) (*rule, error) {
	out := &rule{roots: x509.NewCertPool(), user: reference.ReplaceAllStringFunc(cmp.Or(r.GetUser(), "$0"), func(ref string) string { return "${" + ref[1:] + "}" })}
	out.authorities = map[string]bool{}
	block, rest := pem.Decode(r.GetAuthorities())
	if block == nil {
		return nil, errors.New("it needs the certificate of an authority, in PEM")
	}
	for ; block != nil; block, rest = pem.Decode(rest) {
		authority, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("a block %.40q among its authorities is not a certificate: %w", block.Type, err)
		}
		out.roots.AddCert(authority)
		out.authorities[digest(authority.Raw)] = true
		if out.issuers = append(out.issuers, string(authority.RawSubject)); !authority.IsCA { // a client's own certificate
			out.issuers = append(out.issuers, string(authority.RawIssuer))
		}
	}
	pattern := cmp.Or(r.GetPattern(), ".+")
	_, err := regexp.Compile(pattern) // alone, so that it can't close the group around it
	if err == nil {
		out.pattern, err = regexp.Compile("^(?:" + pattern + ")$")
	}
	if err != nil {
		return nil, fmt.Errorf("its pattern: %w", err)
	}
	return out, nil
}

// compiled returns a rule of the state, ready for use.
func (c *Checker) compiled(x *access.LoginSource) (r *rule, err error) {
	r, ok := c.rules.Get(x)
	if !ok {
		if r, err = compile(x.Rule); err == nil {
			c.rules.Add(x, r)
		}
	}
	return r, err
}

// maxAuthorityNames bounds the names in a TLS handshake, in bytes. Java refuses messages of more than 32 KiB.
const maxAuthorityNames = 16 << 10

// AuthorityNames returns the distinguished names of the authorities that rules accept, in DER. Clients choose their certificate by them.
// A partial list would lock some out, so there are none if they don't fit or a rule can't be read.
func (c *Checker) AuthorityNames(sources []*access.LoginSource) (names [][]byte) {
	size, seen := 0, map[string]bool{}
	for _, x := range sources {
		if x.Rule == nil {
			continue
		}
		r, err := c.compiled(x)
		if err != nil { // logins report it
			return nil
		}
		for _, name := range r.issuers {
			if !seen[name] {
				names, size, seen[name] = append(names, []byte(name)), size+2+len(name), true
			}
		}
		if size > maxAuthorityNames {
			return nil
		}
	}
	return names
}

// CheckRule returns an error for a certificate rule that can't work.
func CheckRule(r *controlpb.CertificateRule) error {
	compiled, err := compile(r)
	if err != nil {
		return err
	}
	references := reference.FindAllString(r.GetUser(), -1)
	if len(references) != strings.Count(r.GetUser(), "$") {
		return fmt.Errorf("in its user %q, a digit must follow each $", r.GetUser())
	}
	for _, ref := range references {
		if n, _ := strconv.Atoi(ref[1:]); n > compiled.pattern.NumSubexp() {
			return fmt.Errorf("its user has %s, but the parts in parentheses of its pattern end with $%d", ref, compiled.pattern.NumSubexp())
		}
	}
	if c := r.GetLetterCase(); c != "" && c != "lower" && c != "upper" {
		return fmt.Errorf("its letter case %.20q is neither lower nor upper", c)
	}
	return nil
}

// name returns the name that a rule gives a certificate, and the subject or URI that it comes from.
func (r *rule) name(of *controlpb.CertificateRule, leaf *x509.Certificate) (name, text string, ok bool) {
	texts := []string{subject.Of(leaf)}
	if of.GetUri() {
		texts = nil
		for _, u := range leaf.URIs {
			texts = append(texts, u.String())
		}
	}
	for _, text := range texts {
		if name, ok := r.nameOf(of, text); ok {
			return name, text, true
		}
	}
	return "", "", false
}

func (r *rule) nameOf(of *controlpb.CertificateRule, text string) (string, bool) {
	match := r.pattern.FindStringSubmatchIndex(text)
	if match == nil {
		return "", false
	}
	return access.InCase(of.GetLetterCase(), string(r.pattern.ExpandString(nil, r.user, text, match))), true
}

// certificate takes the first rule of the group whose pattern matches and whose authorities have signed.
func (c *Checker) certificate(a *attempt, chain [][]byte) (*controlpb.LoginAnswer, error) {
	a.mechanism = controlpb.MechanismCertificate
	if err := a.guard.mayTry(a); err != nil {
		return nil, err
	}
	if err := a.guard.spend(a, signatureCost); err != nil {
		return nil, err
	}
	leaf, intermediates, err := parseChain(chain)
	if err != nil {
		return nil, err
	}
	why := fmt.Errorf("no certificate rule of group %s matches it", a.Group)
	sources, _ := c.sources(a.Group)
	for _, x := range sources {
		if x.Rule == nil {
			continue
		}
		r, err := c.compiled(x)
		if err != nil {
			return nil, later{fmt.Errorf("%s: %w", x.Key, err)}
		}
		name, text, ok := r.name(x.Rule, leaf)
		if !ok {
			continue
		}
		if err := a.guard.spend(a, len(chain)*signatureCost); err != nil {
			return nil, err
		}
		chains, err := leaf.Verify(x509.VerifyOptions{Roots: r.roots, Intermediates: intermediates, CurrentTime: a.now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
		if err == nil {
			return c.admit(a, x, name, endOf(chains[0]), certificateEvidence(x.Rule, chains[0][len(chains[0])-1], text))
		}
		a.guard.charge(a, len(chain)*(len(chain)-1)/2*signatureCost) // it may have tried each as the signer of each
		why = fmt.Errorf("%s: %w", x.Key, err)
	}
	return nil, secret{fmt.Errorf("the certificate of %.300q: %w", subject.Of(leaf), why)}
}

func parseChain(chain [][]byte) (leaf *x509.Certificate, intermediates *x509.CertPool, err error) {
	if len(chain) == 0 || len(chain) > maxChain {
		return nil, nil, fmt.Errorf("the client has shown %d certificates, but must show 1 to %d", len(chain), maxChain)
	}
	intermediates = x509.NewCertPool()
	for _, der := range chain {
		one, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, nil, fmt.Errorf("the client's certificate: %w", err)
		}
		if key, ok := one.PublicKey.(interface{ Size() int }); ok && key.Size() > 1024 {
			return nil, nil, errors.New("the client's certificate has an RSA key of more than 8192 bits")
		}
		if leaf == nil {
			leaf = one
		} else {
			intermediates.AddCert(one)
		}
	}
	return leaf, intermediates, nil
}

// endOf returns when the first certificate of a chain expires.
func endOf(chain []*x509.Certificate) time.Time {
	end := chain[0].NotAfter
	for _, one := range chain {
		if one.NotAfter.Before(end) {
			end = one.NotAfter
		}
	}
	return end
}
