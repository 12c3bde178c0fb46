package registry

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (*shop) Filter(topic.ID) (*mirrorpb.Filter, *topic.Topic) { return nil, nil }

func TestI4AMirrorsVersionFollowsThePayerOfItsTextOnlyUnderFilterRules(t *testing.T) {
	for rules, want := range map[uint32]string{base.FilterRules - 1: "copier", base.FilterRules: "earlier"} {
		s, mirror := newShop(rules), topic.ID{2}
		r := s.view.r
		source, _ := r.subjects.Get(topicHolder(s.orders.ID) + "-value")
		text := &controlpb.TopicSchema{Id: source.GetVersions()[0].GetId(), Compared: true, Payer: "earlier"}
		r.setTopic(&controlpb.TopicSchemas{TopicId: mirror[:], Schemas: []*controlpb.TopicSchema{text}})
		subject, _ := r.inheritedSubject(mirror, s.orders.ID, false, "copier", func(bool, int32, int32) bool { return true })
		if got := subject.GetVersions(); len(got) != 1 || got[0].GetPayer() != want {
			t.Errorf("rules %d: the mirror has the versions %v, want one that %s pays for", rules, got, want)
		}
	}
}

func TestI4ARepeatedTagIsLikelyOnlyUnderRegistryRules(t *testing.T) {
	for rules, want := range map[uint32]bool{base.RegistryRules - 1: false, base.RegistryRules: true} {
		s := newShop(rules)
		x := &controlpb.TopicSchemas{TopicId: s.orders.ID[:], Registry: "corp"}
		s.view.r.want(x, []schema.Tag{{ID: 7}, {ID: 7}}, false)
		if got := x.GetWanted(); len(got) != 1 || got[0].GetLikely() != want {
			t.Errorf("rules %d: the topic wants %v, want one schema with likely %t", rules, got, want)
		}
	}
}
