package why

import (
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
)

func TestTheCopyOfATopicIsNamedBeforeOthers(t *testing.T) {
	in := &inquiry{known: &reach.Map{}, share: "default"}
	in.Group, in.Access = "acme", "fetch"
	for _, name := range []string{"a-for-acme", "b-for-acme", "c-for-acme", "orders-for-acme"} {
		in.known.Grants = append(in.known.Grants, client.AccessGrant{Group: "acme", Access: "fetch", Share: "for-acme", Topic: name})
	}
	for topic, want := range map[string][]string{"orders": {"orders-for-acme"}, "prices": {"a-for-acme", "b-for-acme", "c-for-acme"}} {
		in.Topic = topic
		if got := in.otherTopics(); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", topic, got, want)
		}
	}
}
