package remote

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// IsTrust reports whether a TLS handshake failed because of the server's certificate.
func IsTrust(err error) bool {
	return errors.As(err, new(*tls.CertificateVerificationError))
}

// trusted returns the system's certificates and those in files. Without files it returns nil, which means the
// system's.
func trusted(files ...string) (*userfile.Authorities, error) {
	files = slices.DeleteFunc(slices.Clone(files), func(file string) bool { return file == "" })
	if len(files) == 0 {
		return nil, nil
	}
	system, err := x509.SystemCertPool()
	if err != nil {
		return nil, fmt.Errorf("read the system's CA certificates: %w", err)
	}
	authorities, err := userfile.ReadAuthorities(system, files...)
	if err != nil {
		return nil, fmt.Errorf("read CA certificates: %w", err)
	}
	return authorities, nil
}
