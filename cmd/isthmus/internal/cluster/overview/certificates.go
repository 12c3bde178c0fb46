package overview

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/certs/expiry"
)

// KindCertificate is the kind of findings about a certificate that expires soon, or has expired.
const KindCertificate = "certificate"

// ownCertificates returns the certificates with which the source itself connects, which the control plane doesn't watch.
func ownCertificates(from Source) []expiry.Certificate {
	if source, ok := from.(interface{ Certificates() *expiry.Watch }); ok {
		return source.Certificates().Read()
	}
	return nil
}

// judgeOwnCertificates only warns: the connection works, and the cluster doesn't depend on it.
func (r *Report) judgeOwnCertificates() {
	for _, c := range r.certificates {
		if c.State != expiry.Valid {
			r.add(Warning, KindCertificate, "this command: "+c.Warning(time.Now()), expiry.Page)
		}
	}
}
