package coordinator

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// metadataFor returns the metadata of a consumer that subscribes to topics.
func metadataFor(topics ...string) []byte {
	m := kmsg.NewConsumerMemberMetadata()
	m.Version, m.Topics, m.UserData = 1, topics, []byte("data")
	return m.AppendTo(nil)
}

// metadataText returns metadata as scripts have it.
func metadataText(data []byte) string {
	m := kmsg.NewConsumerMemberMetadata()
	if len(data) < 2 || m.ReadFrom(data) != nil {
		return string(data)
	}
	return "@" + strings.Join(m.Topics, "+")
}

// groupOf returns a group whose members have this metadata.
func groupOf(all ...[]byte) *group {
	g := newGroup("g", New(Default()), New(Default()).ownerOf(""))
	g.protocolType, g.protocol = "consumer", "range"
	for i, data := range all {
		m := &member{id: fmt.Sprint(i)}
		g.setProtocols(m, []Protocol{{"range", data}})
		g.add(m)
	}
	return g
}

func TestSubscriptionIsThatOfAllMembers(t *testing.T) {
	g := groupOf(metadataFor("a", "b"), metadataFor("a", "b"), metadataFor("b"), metadataFor(), metadataFor("b", "c"))
	if got := g.subscription().GetTopics(); len(got) != 3 || !slices.IsSorted(got) {
		t.Errorf("3 topics are subscribed to, not %x", got)
	}
	if got := groupOf(metadataFor()).subscription(); got == nil || len(got.Topics) != 0 {
		t.Errorf("no topic is subscribed to: %v", got)
	}
	for name, g := range map[string]*group{
		"no metadata": groupOf(metadataFor("a"), nil),
		"too short":   groupOf(metadataFor("a")[:8]),
		"no members":  groupOf(),
	} {
		if got := g.subscription(); got != nil {
			t.Errorf("%s: the subscription is unknown, not %v", name, got)
		}
	}
}

// TestLargeSubscriptionsAreUnknown: a client can't make a rebalance or the stored group expensive.
func TestLargeSubscriptionsAreUnknown(t *testing.T) {
	names := make([]string, maxSubscribed+1)
	for i := range names {
		names[i] = fmt.Sprint(i)
	}
	if g := groupOf(metadataFor(names...)); g.subscription() != nil {
		t.Error("too many topics")
	}
	most := names[1:]
	if g := groupOf(metadataFor(most...)); len(g.subscription().GetTopics()) != maxSubscribed {
		t.Error("as many as allowed")
	}
	var equal, different [][]byte
	for i := range maxNamesRead/maxSubscribed + 1 {
		equal = append(equal, metadataFor(most...))
		different = append(different, metadataFor(append(slices.Clone(most[i:]), most[:i]...)...))
	}
	if groupOf(equal...).subscription() == nil {
		t.Error("equal lists count once")
	}
	if groupOf(different...).subscription() != nil {
		t.Error("too many lists")
	}
}

func FuzzTopicNames(f *testing.F) {
	f.Add(metadataFor("a", "longer")[2:])
	f.Add(metadataFor()[2:])
	f.Add([]byte{0, 0, 0, 2, 0, 1, 'a', 255, 255})
	f.Fuzz(func(t *testing.T, list []byte) {
		var names []string
		n, size := topicNames(list, 100, func(name []byte) { names = append(names, string(name)) })
		if size > len(list) || n > 100 || (size > 0 && n != len(names)) {
			t.Fatalf("%d names in %d of %d bytes, and %d were read", n, size, len(list), len(names))
		}
		want := kmsg.NewConsumerMemberMetadata()
		if size > 0 && want.ReadFrom(append([]byte{0, 0}, append(slices.Clone(list[:size]), 255, 255, 255, 255)...)) == nil && !slices.Equal(want.Topics, names) {
			t.Fatalf("read %q, not %q", names, want.Topics)
		}
	})
}
