package doctor

import (
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/iam/preflight"
)

// TestDoctorLooksAtClockAndEndpoint checks what doctor concludes from an answer of STS.
func TestDoctorLooksAtClockAndEndpoint(t *testing.T) {
	for name, c := range map[string]struct {
		look func() error
		want preflight.Result
	}{
		"right clock":       {(&stsAnswer{dated: true, ahead: -59 * time.Second}).clock, preflight.OK},
		"late clock":        {(&stsAnswer{dated: true, ahead: 90 * time.Second}).clock, preflight.Inconclusive},
		"far ahead":         {(&stsAnswer{dated: true, ahead: 5 * time.Minute}).clock, preflight.Failed},
		"far behind":        {(&stsAnswer{dated: true, ahead: -5 * time.Minute}).clock, preflight.Failed},
		"no date":           {(&stsAnswer{}).clock, preflight.Inconclusive},
		"regional endpoint": {(&stsAnswer{region: "eu-west-1", host: "sts.eu-west-1.amazonaws.com"}).endpoint, preflight.OK},
		"global endpoint":   {(&stsAnswer{region: "eu-west-1", host: "sts.amazonaws.com"}).endpoint, preflight.Failed},
		"another region's":  {(&stsAnswer{region: "eu-west-1", host: "sts.us-east-1.amazonaws.com"}).endpoint, preflight.Failed},
		"as asked for":      {(&stsAnswer{region: "eu-west-1", host: "sts.internal", custom: true}).endpoint, preflight.OK},
		"no answer":         {(&stsAnswer{region: "eu-west-1"}).endpoint, preflight.Inconclusive},
	} {
		if got := preflight.Look(name, c.look); got.Result != c.want {
			t.Errorf("%s: %s (%s), want %s", name, got.Result, got.Detail, c.want)
		}
	}
}
