package mirror

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
)

func TestCreateFailsIfAMirrorHasStopped(t *testing.T) {
	all := []mirrortext.Mirror{{Topic: "a", State: mirrortext.Following}, {Topic: "b", State: mirrortext.Stopped, Reason: "why"}}
	if err := checkStopped(all); checkStopped(all[:1]) != nil || !strings.HasPrefix(fmt.Sprint(err), "mirror b has stopped: why") {
		t.Error(err)
	}
}
