package control

import (
	"cmp"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// These limit the lists of one owner's filters in a group, because its agents keep each value in a set.
const maxOwnerListValues, maxOwnerListBytes = 5 * mirroring.MaxListValues, 5 * mirroring.MaxListBytes

// checkLists refuses settings with too many values in lists. The owner is that of checkFilterBytes.
func (s *State) checkLists(x *mirrorpb.Settings, t *topic.Topic, source *topicEntry) base.Status {
	values, bytes := mirroring.ListSize(x.GetFilter())
	switch {
	case values == 0:
		return base.Status{}
	case s.rules < base.ListRules:
		return base.Refuse(kafka.UnsupportedVersion, "a list from a file %s", base.NeedsUpgrade)
	case values > mirroring.MaxListValues || bytes > mirroring.MaxListBytes:
		return base.Refuse(kafka.InvalidConfig, "the filter's lists have more than %d values or %d MiB together: shorten them", mirroring.MaxListValues, mirroring.MaxListBytes>>20)
	}
	owner := t.Share
	if source != nil {
		owner = source.topic.Share
	}
	for m, other := range s.eachMirror(s.mirrors.ofGroup[x.GetGroup()]) {
		if other.topic.ID != t.ID && cmp.Or(m.GetSource().GetShare(), other.topic.Share) == owner {
			moreValues, moreBytes := mirroring.ListSize(m.GetSettings().GetFilter())
			values, bytes = values+moreValues, bytes+moreBytes
		}
	}
	if values > maxOwnerListValues || bytes > maxOwnerListBytes {
		return base.Refuse(kafka.PolicyViolation, "the lists in the filters of share %s in group %s would have more than %d values or %d MiB: shorten some, or use another group",
			owner, x.GetGroup(), maxOwnerListValues, maxOwnerListBytes>>20)
	}
	return base.Status{}
}
