package logins

import (
	"crypto/sha256"
	"crypto/x509"
	"slices"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// A ticket carries evidence: the parts of a token or certificate that its issuer or rule has looked at. After a change of that issuer or
// rule, the login goes on if the evidence still suffices. So a further name, value or authority closes nobody's connection.

// maxEvidence bounds what each forwarded request carries, in bytes. A login with more ends at any change.
const maxEvidence = 1024

// admits reports whether a rule or issuer would give a user's name to a client with this evidence.
func (c *Checker) admits(x *access.LoginSource, user string, evidence []byte) bool {
	if x.Issuer != nil {
		return issuerAdmits(x, evidence)
	}
	var authority, part, text string
	r, err := c.compiled(x)
	if err != nil || !readFields(evidence, &authority, &part, &text) || part != matchedPart(x.Rule) || !r.authorities[authority] {
		return false
	}
	name, ok := r.nameOf(x.Rule, text)
	return ok && name == user
}

// certificateEvidence names the authority that has signed a certificate, and the subject or URI that a rule has matched.
func certificateEvidence(r *controlpb.CertificateRule, authority *x509.Certificate, text string) []byte {
	return fields(digest(authority.Raw), matchedPart(r), text)
}

func matchedPart(r *controlpb.CertificateRule) string {
	if r.GetUri() {
		return "uri"
	}
	return "subject"
}

func digest(b []byte) string {
	sum := sha256.Sum256(b)
	return string(sum[:16])
}

// trustOf sums up whose tokens an issuer takes, and how it names their users.
func trustOf(x *access.LoginSource) string {
	return digest(fields(x.Issuer.GetUrl(), x.Issuer.GetKeysUrl(), x.Issuer.GetAudience(), nameClaim(x.Issuer), x.Prefix))
}

// tokenEvidence lists the claim with the name, and for each condition the value that has met it.
func tokenEvidence(x *access.LoginSource, claims map[string]any, name string) []byte {
	evidence := fields(trustOf(x), nameClaim(x.Issuer), name)
	for _, condition := range x.Issuer.GetConditions() {
		value, _ := meeting(condition, claim(claims, condition.GetClaim()))
		evidence = append(evidence, fields(condition.GetClaim(), value)...)
	}
	return evidence
}

func issuerAdmits(x *access.LoginSource, evidence []byte) bool {
	all, ok := splitFields(evidence)
	if !ok || len(all)%2 == 0 || all[0] != trustOf(x) {
		return false
	}
	values := map[string][]string{}
	for pair := range slices.Chunk(all[1:], 2) {
		values[pair[0]] = append(values[pair[0]], pair[1])
	}
	return !slices.ContainsFunc(x.Issuer.GetConditions(), func(condition *controlpb.ClaimCondition) bool {
		_, met := meeting(condition, values[condition.GetClaim()])
		return !met
	})
}
