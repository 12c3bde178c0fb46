package node

import (
	"crypto/x509"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/text/userfile"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// currentRoots returns, for each trust domain of --client-ca, a function that returns the current content of its file.
func currentRoots(clientCAs []string, log *slog.Logger) (map[string]func() *x509.CertPool, error) {
	all, limited := map[string]func() *x509.CertPool{}, wire.NewRateLog(log, time.Minute)
	for _, pair := range clientCAs {
		domain, file, _ := strings.Cut(pair, "=")
		if userfile.ReadOnce(file) {
			continue
		}
		authorities, err := userfile.ReadAuthorities(nil, file)
		if err != nil {
			return nil, fmt.Errorf("read --client-ca: %w", err)
		}
		all[domain] = func() *x509.CertPool {
			pool, err := authorities.Pool()
			if err != nil {
				limited.Warn(domain, "cannot reload --client-ca, trusting the last valid authorities", "domain", domain, "error", err)
			}
			return pool
		}
	}
	return all, nil
}
