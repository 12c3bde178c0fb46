package wire

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestFeaturesFollowTheRequests(t *testing.T) {
	s, err := NewServer(Default(), Deps{}, []API{
		{Key: int16(kmsg.OffsetCommit), Max: 10, Handler: HandlerFunc(echo)},
		{Key: int16(kmsg.ConsumerGroupHeartbeat), Max: 1, Handler: HandlerFunc(echo)},
	})
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, k := range s.offered.versions {
		all = append(all, fmt.Sprint(k.ApiKey, ":", k.MaxVersion))
	}
	for _, f := range s.offered.features {
		all = append(all, f.Name)
	}
	if got := fmt.Sprint(all); got != "[8:10 17:1 18:4 36:2 68:1 metadata.version transaction.version group.version]" {
		t.Errorf("the server offers %s", got)
	}
}
