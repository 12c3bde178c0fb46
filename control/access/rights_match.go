package access

import (
	"net/netip"
	"net/url"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// maxClaimName is the maximum length of the name of a token's claim, in bytes. Some identity providers use URLs as such names.
const maxClaimName = 256

// checkSignOn validates how a binding matches people who use single sign-on: a claim of their OIDC token must have the value in the match's
// field Subject. The only wildcard is *@DOMAIN for email addresses, because strangers can often choose how an address or a directory
// group's name begins.
func checkSignOn(about string, m *controlpb.Match) base.Status {
	value := m.GetSubject()
	switch {
	case m.GetArn()+m.GetUniqueId()+m.GetUri() != "":
		return base.Refuse(kafka.InvalidRequest, "%s: method %s has no arn, unique id or uri", about, MethodSSO)
	case m.GetIssuer() == "" || m.GetClaim() == "" || value == "":
		return base.Refuse(kafka.InvalidRequest, "%s: method %s needs an issuer, a claim and its value", about, MethodSSO)
	case len(m.GetIssuer()) > base.MaxIdentity || len(value) > base.MaxIdentity || len(m.GetClaim()) > maxClaimName:
		return base.Refuse(kafka.InvalidRequest, "%s: an issuer and a value have at most %d bytes, the name of a claim %d", about, base.MaxIdentity, maxClaimName)
	case !isIssuer(m.GetIssuer()):
		return base.Refuse(kafka.InvalidRequest, "%s: issuer %.200q is not a URL that begins with https://", about, m.GetIssuer())
	}
	if domain, all := strings.CutPrefix(value, "*@"); all && m.GetClaim() == "email" && domain != "" && !strings.Contains(domain, "@") {
		value = domain
	}
	if strings.Contains(value, "*") {
		return base.Refuse(kafka.InvalidRequest, "%s: value %.200q: the only pattern is email=*@DOMAIN", about, m.GetSubject())
	}
	return base.Status{}
}

// isIssuer reports whether s can be the URL of an identity provider. The URL must use https, unless its host is on loopback.
func isIssuer(s string) bool {
	u, err := url.Parse(s)
	if err != nil || u.Host == "" || strings.Contains(s, "*") {
		return false
	}
	ip, _ := netip.ParseAddr(u.Hostname()) // a host name gives the zero address, which is not loopback
	if u.Scheme == "http" {
		return ip.IsLoopback() || u.Hostname() == "localhost"
	}
	return u.Scheme == "https"
}
