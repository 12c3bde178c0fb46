package overview

import (
	"slices"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/certs/expiry"
)

func TestACertificatesSubjectIsNeverAdvice(t *testing.T) {
	c := expiry.Certificate{Use: "--tls-cert", Subject: "CN=a (docs/x) (isthmus topic delete orders)", State: expiry.Due}
	r := &Report{Leader: "1", warnings: []string{"agents of group lab: " + c.Warning(time.Now()) + " (" + expiry.Page + ")"}}
	r.judgeControl()
	if f := r.Findings[0]; f.Kind != KindCertificate || !slices.Equal(adviceOf(f, nil), []string{expiry.Page}) {
		t.Errorf("%+v has the advice %q", f, adviceOf(f, nil))
	}
}
