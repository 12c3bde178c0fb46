package wire

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestOffersFollowTheRules: beside older control nodes, an agent offers neither their missing requests nor the features that need them.
func TestOffersFollowTheRules(t *testing.T) {
	rules := uint32(0)
	s, err := NewServer(Default(), Deps{Rules: func() uint32 { return rules }}, []API{
		{Key: int16(kmsg.OffsetCommit), Max: 10, Rules: 9, MaxBefore: 9, Handler: HandlerFunc(echo)},
		{Key: int16(kmsg.ConsumerGroupHeartbeat), Max: 1, Rules: 9, Handler: HandlerFunc(echo)},
	})
	if err != nil {
		t.Fatal(err)
	}
	offered := func() (all []string) {
		for _, k := range s.offer().versions {
			all = append(all, fmt.Sprint(k.ApiKey, ":", k.MaxVersion))
		}
		for _, f := range s.offer().features {
			all = append(all, f.Name)
		}
		return all
	}
	if got := fmt.Sprint(offered()); got != "[8:9 17:1 18:4 36:2 metadata.version transaction.version]" {
		t.Errorf("before the upgrade: %s", got)
	}
	rules = 9
	if got := fmt.Sprint(offered()); got != "[8:10 17:1 18:4 36:2 68:1 metadata.version transaction.version group.version]" {
		t.Errorf("after the upgrade: %s", got)
	}
}
