package certs

import (
	"crypto/x509"
	"errors"
	"strings"
)

// Distrust explains why a server's certificate has failed verification. The cause goes after "the certificate". Neither result has a name
// or an address, which some callers keep secret. The remedies for a wrong name and an unknown authority depend on the caller's options.
func Distrust(err error, forName, forAuthority string) (cause, remedy string) {
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	name, isName := errors.AsType[x509.HostnameError](err)
	switch c := name.Certificate; {
	case isInvalid && invalid.Reason == x509.Expired:
		return "has expired or isn't valid yet", "check this machine's clock; if it is right, renew the server's certificate, or its authority's"
	case isInvalid:
		return "or its authority's is not allowed for this use", "check their key usages and constraints"
	case isName && len(c.DNSNames)+len(c.IPAddresses)+len(c.URIs) == 0:
		return "has only a common name", "issue the certificate again with the host as a subject alternative name: " +
			"keytool takes -ext SAN=dns:HOST, and openssl req takes -addext subjectAltName=DNS:HOST"
	case isName:
		return "is for another name", forName
	case strings.Contains(err.Error(), "insecure algorithm"): // package x509 has only the text in its error
		return "is signed with SHA-1 or MD5", "issue the certificate again with SHA-256"
	case errors.As(err, new(x509.UnknownAuthorityError)), errors.As(err, new(x509.SystemRootsError)):
		return "is from an unknown authority", forAuthority
	}
	return "is not trusted", forAuthority
}
