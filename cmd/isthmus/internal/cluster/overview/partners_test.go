package overview

import (
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Its agents may well run. They are refused.
func TestASuspendedPartnerIsNotSaidToLackAgents(t *testing.T) {
	config := client.AccessConfig{Suspension: &controlpb.Suspension{Groups: []string{"acme"}}}
	r := &Report{reach: reach.From(config, nil, time.Now()).Map(), empty: []string{"acme", "bob"}}
	for group, want := range map[string]string{"acme": "suspended", "bob": "no agent runs"} {
		if got, _ := r.stateOf(partners.Terms{Group: group}, partners.Topic{}); got != want {
			t.Errorf("%s: %q, want %q", group, got, want)
		}
	}
}
