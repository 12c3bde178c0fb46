package client

import (
	"fmt"
	"maps"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func partition(p topic.Partition) *controlpb.Partition {
	return &controlpb.Partition{TopicId: append([]byte(nil), p.Topic[:]...), Index: p.Index}
}

func partitions(ps []topic.Partition) []*controlpb.Partition {
	out := make([]*controlpb.Partition, len(ps))
	for i, p := range ps {
		out[i] = partition(p)
	}
	return out
}

// object is an object in an answer, to which locations refer by index.
type object struct {
	segment.Object
	size      uint32
	encrypted bool
}

func objects(in []*controlpb.Object) ([]object, error) {
	out := make([]object, len(in))
	for i, o := range in {
		if len(o.GetNonce()) != len(segment.Nonce{}) {
			return nil, fmt.Errorf("%w: nonce of %d B", ErrInternal, len(o.GetNonce()))
		}
		out[i] = object{segment.Object{
			Share: o.GetShare(), Group: o.GetGroup(), Nonce: segment.Nonce(o.GetNonce()),
			ID: segment.ID{Incarnation: o.GetIncarnation(), Session: o.GetSession(), Sequence: o.GetSequence()},
		}, o.GetSize(), o.GetEncrypted()}
	}
	return out, nil
}

func locations(p topic.Partition, extents []*controlpb.Extent, objects []object) ([]segment.Location, error) {
	if len(extents) == 0 {
		return nil, nil
	}
	out := make([]segment.Location, len(extents))
	for i, e := range extents {
		if e.GetLength() > 0 && int64(e.GetObject()) >= int64(len(objects)) {
			return nil, fmt.Errorf("%w: extent names object %d of %d", ErrInternal, e.GetObject(), len(objects))
		}
		var in object // a location without records has none
		if e.GetLength() > 0 {
			in = objects[e.GetObject()]
		}
		if uint64(e.GetPosition())+uint64(e.GetLength()) > uint64(in.size) || e.GetBase() < 0 {
			return nil, fmt.Errorf("%w: extent at %d of %d B is outside object %s of %d B", ErrInternal, e.GetPosition(), e.GetLength(), in.ID, in.size)
		}
		out[i] = segment.Location{
			Partition: p, Base: topic.Offset(e.GetBase()), Records: e.GetRecords(), Empty: e.GetEmpty(), Epoch: e.GetEpoch(), Object: in.Object, Size: in.size,
			Position: e.GetPosition(), Length: e.GetLength(), MaxTimestamp: e.GetMaxTimestamp(), Stamped: e.GetStamped(),
		}
		if in.encrypted {
			out[i].Encryption = segment.EncryptedWith(e.GetKey())
		}
		if m := e.GetMarker(); m != nil {
			out[i].Marker = segment.Marker{Kind: segment.Aborted, Producer: m.GetProducer(), Epoch: int16(m.GetEpoch())}
			if m.GetCommitted() {
				out[i].Marker.Kind = segment.Committed
			}
		}
	}
	return out, nil
}

func abortedOf(all []*controlpb.AbortedTransaction) (out []segment.AbortedTransaction) {
	for _, a := range all {
		out = append(out, segment.AbortedTransaction{Producer: a.GetProducer(), First: topic.Offset(a.GetFirst()), Last: topic.Offset(a.GetLast())})
	}
	return out
}

func partitionOf(p *controlpb.Partition) (topic.Partition, error) {
	if len(p.GetTopicId()) != len(topic.ID{}) {
		return topic.Partition{}, fmt.Errorf("%w: topic id of %d B", ErrInternal, len(p.GetTopicId()))
	}
	return topic.Partition{Topic: topic.ID(p.GetTopicId()), Index: p.GetIndex()}, nil
}

func topicFound(t *controlpb.Topic) (topic.Found, error) {
	f := topic.Found{Code: int16(t.GetError()), Topic: topic.Topic{
		Name: t.GetName(), Partitions: t.GetPartitions(), Share: t.GetShare(), Internal: t.GetInternal(), Overrides: maps.Clone(t.GetConfig()),
		ReplicationFactor: max(t.GetReplicationFactor(), 1), Unwritable: t.GetUnwritable(), Contract: t.GetContract(), Registry: t.GetRegistry(),
		Mirror: t.GetMirror(),
	}}
	if len(t.GetId()) == len(topic.ID{}) {
		f.Topic.ID = topic.ID(t.GetId())
	} else if f.Code == 0 {
		return topic.Found{}, fmt.Errorf("%w: topic id of %d B", ErrInternal, len(t.GetId()))
	}
	if f.Code != 0 {
		return f, nil
	}
	config, err := topic.ParseConfig(t.GetConfig())
	if err != nil { // a newer control plane has a config that this version doesn't know: the other topics can be served
		f.Code = kafka.UnsupportedVersion
	}
	f.Topic.Config = config
	return f, nil
}
