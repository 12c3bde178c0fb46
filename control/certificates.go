package control

import (
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

func (s *State) noteCertificate(_ *controlpb.CertificateCommand, r *Result) {
	r.Code = kafka.InvalidRequest
}

// CertificateWarnings describes certificates of agents that were copied.
func (s *State) CertificateWarnings() []string { return nil }
