package tunnel

import (
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// offsetsToCommit are the valid offsets of a request. Of several for one partition, the last counts. Only that one goes into the log, where
// it carries the name of its consumer group. The zero value is ready to use.
type offsetsToCommit struct {
	offsets []*controlpb.GroupOffset
	at      map[topic.Partition]int
	places  []offsetPlace
}

// offsetPlace is a partition of a topic of the request, and the offset whose code it gets.
type offsetPlace struct{ topic, partition, offset int }

// add adds the offset for the j-th partition of the i-th topic.
func (x *offsetsToCommit) add(i, j int, o *controlpb.GroupOffset) {
	if x.at == nil {
		x.at = map[topic.Partition]int{}
	}
	p := topic.Partition{Topic: topic.ID(o.GetTopicId()), Index: o.GetPartition()}
	k, again := x.at[p]
	if !again {
		k = len(x.offsets)
		x.at[p], x.offsets = k, append(x.offsets, nil)
	}
	x.offsets[k], x.places = o, append(x.places, offsetPlace{i, j, k})
}

// answer sets the codes of the request's partitions from those of the offsets.
func (x *offsetsToCommit) answer(codes commitCodes, results []int16) {
	for _, p := range x.places {
		codes[p.topic][p.partition] = results[p.offset]
	}
}
