package control

import (
	"fmt"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// An agent that has joined with a token logs in with a certificate, and receives one of the next generation. So anyone with a
// copy could keep logging in forever. But the copy and the agent can't both follow the same chain of certificates: a binding
// remembers the latest one that was used, and refuses all others except later generations.
//
// Only use counts, not issue. So an agent whose answer was lost can use its certificate again, and a restored state accepts
// certificates that the lost state issued.

// AuditCopy is the kind of the audit event for a copied certificate. A binding has one at most.
const AuditCopy = "copy"

// maxSerial is the maximum length of a certificate's serial number, in bytes.
const maxSerial = 20

// certificateUse is what a binding remembers of its agent's certificates.
type certificateUse struct {
	generation uint64
	serial     string // of the latest certificate that was used; empty: none yet
	since      int64  // when it was first used
	previous   string // serial of the one before

	copiedAt   int64 // when a replaced certificate was first used; 0: never
	copiedFrom string
}

// replaced reports whether the command's certificate may no longer be used.
func (u *certificateUse) replaced(c *controlpb.CertificateCommand) bool {
	return u.serial != "" && u.serial != string(c.GetSerial()) && c.GetGeneration() <= u.generation
}

// CheckCertificate returns why a certificate is refused, or an empty string. If news is true, the command would change the
// state: propose it, and use its result instead.
func (s *State) CheckCertificate(c *controlpb.CertificateCommand) (refusal string, news bool) {
	b, ok := s.access.bindings.Get(c.GetBinding())
	switch {
	case !ok:
		return fmt.Sprintf("there is no binding %.80q", c.GetBinding()), false
	case s.rules < 7:
		return "", false
	case b.use.replaced(c):
		return "a newer certificate has replaced this one, so the agent's --state was copied or restored: join again with a new token", b.use.copiedAt == 0
	}
	return "", b.use.serial != string(c.GetSerial())
}

// noteCertificate records a login with a certificate, or refuses it.
func (s *State) noteCertificate(c *controlpb.CertificateCommand, r *Result) {
	if len(c.GetSerial()) == 0 || len(c.GetSerial()) > maxSerial || len(c.GetAddress()) > maxAddress {
		r.setStatus(refuse(kafka.InvalidRequest, "a certificate with a serial number of %d bytes, from an address of %d", len(c.GetSerial()), len(c.GetAddress())))
		return
	}
	refusal, news := s.CheckCertificate(c)
	if refusal != "" {
		r.setStatus(status{kafka.ClusterAuthorizationFailed, refusal})
	}
	if !news {
		return
	}
	have, _ := s.access.bindings.Get(c.GetBinding())
	b := *have
	switch u := &b.use; {
	case refusal == "":
		u.previous, u.serial, u.generation, u.since = u.serial, string(c.GetSerial()), c.GetGeneration(), s.clock.stateTime
	case u.previous == string(c.GetSerial()) && s.clock.stateTime-c.GetLoginAgeMs() < u.since:
		return // the agent abandoned this login, and its later ones arrived first
	default:
		u.copiedAt, u.copiedFrom = max(s.clock.stateTime, 1), c.GetAddress()
		s.record(&controlpb.AuditEvent{
			Kind: AuditCopy, Identity: b.pb.GetMatch().GetUri(), Binding: b.pb.GetName(), Group: b.pb.GetGroup(),
			Detail: "its certificate was copied: a login with a replaced one was refused, from " + c.GetAddress(),
		})
	}
	s.access.bindings.Set(b.pb.GetName(), &b)
}

// CertificateWarnings describes certificates of agents that were copied. A warning lasts until its binding is deleted, because
// the state can't tell whether the agent or the copy was refused.
func (s *State) CertificateWarnings() (warnings []string) {
	s.access.bindings.Scan(func(name string, b *binding) bool {
		if b.use.copiedAt != 0 {
			warnings = append(warnings, fmt.Sprintf("the certificate of %s was copied, and the copy may be in use: run isthmus binding delete %s, and join again with a new token (a replaced one came from %s at %s)",
				b.pb.GetMatch().GetUri(), name, b.use.copiedFrom, formatTime(b.use.copiedAt)))
		}
		return true
	})
	return warnings
}

func (u *certificateUse) write(e *encoder) {
	if e.bool(u.serial != ""); u.serial == "" {
		return
	}
	e.strings([]string{u.serial, u.previous, u.copiedFrom})
	e.uint(u.generation)
	e.int(u.since)
	e.int(u.copiedAt)
}

func (u *certificateUse) read(d *decoder) {
	if d.version < 10 || !d.bool() {
		return
	}
	d.texts("certificate", &u.serial, &u.previous, &u.copiedFrom)
	u.generation, u.since, u.copiedAt = d.uint(), d.int(), d.int()
}
