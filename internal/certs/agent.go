package certs

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Skew is how far behind another machine's clock may be. A certificate is backdated by this much.
const Skew = 5 * time.Minute

// PeerLife is how long other agents accept an agent's certificate after it was issued. Some are valid for longer, to log in with.
// Only the control plane knows whether those have been replaced.
const PeerLife = time.Hour

const (
	rolesPrefix = "roles:"
	cacheRole   = "fetch" // only agents with this role have a cache, and read those of others
	relayRole   = "produce"
)

// AgentFacts is what an agent's certificate contains besides its name. It is in the subject.
type AgentFacts struct {
	Binding    string   // that admitted the agent; empty: none
	Roles      []string // of its login
	Generation uint64   // counts the renewals of a certificate that the agent logs in with; 0: they are not counted
}

// Subject returns the subject of the agent's certificate.
func (f AgentFacts) Subject(agent string) pkix.Name {
	subject := pkix.Name{CommonName: agent, Organization: []string{rolesPrefix + strings.Join(f.Roles, ",")}}
	if f.Binding != "" {
		subject.OrganizationalUnit = []string{f.Binding}
	}
	if f.Generation != 0 {
		subject.SerialNumber = strconv.FormatUint(f.Generation, 10)
	}
	return subject
}

// Generation reads the generation of an agent's certificate.
func Generation(c *x509.Certificate) uint64 {
	n, err := strconv.ParseUint(c.Subject.SerialNumber, 10, 64)
	if err != nil {
		return 0 // it has none
	}
	return n
}

// checkPeer checks that an agent may take part in its group's cache.
func checkPeer(c *x509.Certificate, name Name, now time.Time) error {
	if roles := rolesOf(c); !slices.Contains(roles, cacheRole) {
		return fmt.Errorf("the certificate of %s has the roles %q, and not %s", name, strings.Join(roles, ","), cacheRole)
	}
	return checkRenewed(c, name, now)
}

// checkRelay checks that an agent may produce what the owner of own may, and nothing else.
func checkRelay(c *x509.Certificate, name Name, own *x509.Certificate, now time.Time) error {
	if roles := rolesOf(c); !slices.Contains(roles, relayRole) {
		return fmt.Errorf("the certificate of %s has the roles %q, and not %s", name, strings.Join(roles, ","), relayRole)
	}
	if theirs, ours := c.Subject.OrganizationalUnit, own.Subject.OrganizationalUnit; !slices.Equal(theirs, ours) {
		return fmt.Errorf("%s was admitted by the binding %q, and this agent by %q", name, strings.Join(theirs, ","), strings.Join(ours, ","))
	}
	return checkRenewed(c, name, now)
}

func checkRenewed(c *x509.Certificate, name Name, now time.Time) error {
	if issued := c.NotBefore.Add(Skew); now.Sub(issued) > PeerLife {
		return fmt.Errorf("the certificate of %s was not renewed since %s", name, issued.Format(time.RFC3339))
	}
	return nil
}

func rolesOf(c *x509.Certificate) []string {
	for _, text := range c.Subject.Organization {
		if list, ok := strings.CutPrefix(text, rolesPrefix); ok {
			return strings.Split(list, ",")
		}
	}
	return nil
}
