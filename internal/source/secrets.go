package source

import (
	"crypto/tls"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// locate makes paths relative to a folder, and checks that their files can be read again.
func locate(folder string, paths ...*string) error {
	for _, path := range paths {
		if *path == "" {
			continue
		}
		if strings.Contains(*path, "-----BEGIN") || strings.Contains(*path, "\n") { // later errors quote the path
			return errors.New("tls-ca, tls-cert, tls-key and the keys that end in -file take the path of a file, not its text")
		}
		if !filepath.IsAbs(*path) {
			*path = filepath.Join(folder, *path)
		}
		if userfile.ReadOnce(*path) {
			return fmt.Errorf("%s can be read only once: use a regular file", *path)
		}
	}
	return nil
}

// readTLS returns settings with which each handshake reads the client's certificate again.
func readTLS(ca, cert, key string) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca != "" {
		authorities, err := userfile.ReadAuthorities(nil, ca)
		if err == nil {
			config.RootCAs, err = authorities.Pool()
		}
		if err != nil {
			return nil, fmt.Errorf("tls-ca: %w", err)
		}
	}
	if cert != "" {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := userfile.KeyPair(cert, key)
			return &pair, err
		}
		if _, err := config.GetClientCertificate(nil); err != nil {
			return nil, fmt.Errorf("tls-cert and tls-key: %w", err)
		}
	}
	return config, nil
}

// readSecret returns the text of a file, or the given secret if there is no path.
func readSecret(given, path string) (string, error) {
	if path == "" {
		return given, nil
	}
	raw, err := userfile.Read(path, 64*units.KiB)
	if err == nil {
		raw, err = userfile.Decode(raw)
	}
	if err != nil {
		return "", err
	}
	secret := strings.TrimRight(string(raw), "\r\n")
	if secret == "" {
		return "", fmt.Errorf("%s is empty", path)
	}
	return secret, nil
}
