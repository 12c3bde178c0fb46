package run

import (
	"runtime/debug"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/agent"
)

func TestOnlyAnAgentThatOnlyMirrorsCollectsLessOften(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "off")
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	for _, c := range []struct {
		roles, own string
		want       int
	}{{"mirror", "", 400}, {"mirror", "100", 100}, {"mirror,fetch", "", 100}} {
		t.Setenv("GOGC", c.own)
		tuneCollector(&agent.Config{Roles: strings.Split(c.roles, ",")})
		if got := debug.SetGCPercent(100); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}
