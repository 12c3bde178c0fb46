package server

import (
	"fmt"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func partitionOf(p *controlpb.Partition) (topic.Partition, error) {
	if len(p.GetTopicId()) != len(topic.ID{}) {
		return topic.Partition{}, fmt.Errorf("%w: the topic id has %d bytes instead of 16", errInvalid, len(p.GetTopicId()))
	}
	return topic.Partition{Topic: topic.ID(p.GetTopicId()), Index: p.GetIndex()}, nil
}

// objects collects the objects of a message, so that each is encoded once.
type objects struct {
	list []*controlpb.Object
	at   map[segment.Object]uint32
	keys map[keyID][]byte
}

// keyID identifies a read key in a message. Only the extents of a compacted segment each have their own.
type keyID struct {
	object, position uint32
	topic            topic.ID
}

func (o *objects) place(l *segment.Location) uint32 {
	if at, ok := o.at[l.Object]; ok {
		return at
	}
	if o.at == nil {
		o.at = map[segment.Object]uint32{}
	}
	at := uint32(len(o.list))
	o.at[l.Object] = at
	o.list = append(o.list, &controlpb.Object{
		Share: l.Object.Share, Group: l.Object.Group, Incarnation: l.Object.ID.Incarnation,
		Session: l.Object.ID.Session, Sequence: l.Object.ID.Sequence,
		Nonce: append([]byte(nil), l.Object.Nonce[:]...), Size: l.Size, Encrypted: l.Encryption.Encrypted(),
	})
	return at
}

// key returns the read key that the caller gets with a location in the message's object at, or nil.
func (o *objects) key(at uint32, l *segment.Location, reach control.Reach) []byte {
	if !l.Encryption.Encrypted() || !reach.GetsKeys() {
		return nil
	}
	id := keyID{object: at, topic: l.Partition.Topic}
	if l.Object.ID.Compacted() {
		id.position = l.Position
	}
	if o.keys[id] == nil {
		if o.keys == nil {
			o.keys = map[keyID][]byte{}
		}
		o.keys[id] = reach.Key(l).Key()
	}
	return o.keys[id]
}

// extents encodes locations. A message has thousands, so they are allocated as one array.
func (o *objects) extents(ls []segment.Location, reach control.Reach) []*controlpb.Extent {
	if len(ls) == 0 {
		return nil
	}
	out, all := make([]*controlpb.Extent, len(ls)), make([]controlpb.Extent, len(ls))
	for i := range ls {
		o.extent(&all[i], &ls[i], reach)
		out[i] = &all[i]
	}
	return out
}

func (o *objects) extent(x *controlpb.Extent, l *segment.Location, reach control.Reach) {
	x.Base, x.Records, x.Empty, x.Position, x.Length = int64(l.Base), l.Records, l.Empty, l.Position, l.Length
	x.MaxTimestamp, x.Stamped = l.MaxTimestamp, l.Stamped
	if l.Length > 0 {
		x.Object = o.place(l)
		x.Key = o.key(x.GetObject(), l, reach)
	}
	if l.Epoch != l.Object.ID.Incarnation {
		x.Epoch = l.Epoch
	}
	if l.Marker.Kind != segment.NoMarker {
		x.Marker = &controlpb.Marker{Producer: l.Marker.Producer, Epoch: int32(l.Marker.Epoch), Committed: l.Marker.Kind == segment.Committed}
	}
}

func encodeAborted(all []segment.AbortedTransaction) (out []*controlpb.AbortedTransaction) {
	for _, a := range all {
		out = append(out, &controlpb.AbortedTransaction{Producer: a.Producer, First: int64(a.First), Last: int64(a.Last)})
	}
	return out
}

func encodeEvents(events []segment.Event, reaches map[topic.ID]control.Reach) *controlpb.WatchResponse {
	var o objects
	locations := 0
	for i := range events {
		locations += len(events[i].Locations)
	}
	m := &controlpb.WatchResponse{Events: make([]*controlpb.WatchEvent, len(events))}
	all, partitions := make([]controlpb.WatchEvent, len(events)), make([]controlpb.Partition, len(events))
	extents, places := make([]controlpb.Extent, locations), make([]*controlpb.Extent, locations)
	for i := range events {
		e, out, p := &events[i], &all[i], &partitions[i]
		p.TopicId, p.Index = e.Partition.Topic[:], e.Partition.Index
		out.Partition, out.Removed, out.Stopped, out.Reset_ = p, e.Removed || e.Stopped, e.Stopped, e.Reset
		out.LogStart, out.HighWatermark, out.Undecided, out.Aborted = int64(e.LogStart), int64(e.HighWatermark), e.Undecided, encodeAborted(e.Aborted)
		if n := len(e.Locations); n > 0 {
			out.Extents = places[:n:n]
			reach := reaches[e.Partition.Topic]
			for j := range e.Locations {
				o.extent(&extents[j], &e.Locations[j], reach)
				places[j] = &extents[j]
			}
			extents, places = extents[n:], places[n:]
		}
		m.Events[i] = out
	}
	m.Objects = o.list
	return m
}

func encodeReply(r segment.Reply) *controlpb.CommitResponse {
	m := &controlpb.CommitResponse{
		Session: r.Session, Share: r.Share, Sequence: r.Sequence, Outcome: uint32(r.Outcome), Last: r.Last,
	}
	if len(r.Answers) > 0 {
		m.Answers = segment.AppendAnswers(nil, r.Answers)
	}
	return m
}

func encodeTopic(f topic.Found) *controlpb.Topic {
	t := &controlpb.Topic{Error: int32(f.Code), Name: f.Topic.Name, Unwritable: f.Topic.Unwritable}
	if !f.Topic.ID.IsZero() {
		t.Id = append([]byte(nil), f.Topic.ID[:]...)
	}
	if f.Code == 0 {
		t.Partitions, t.Share, t.Internal, t.Config = f.Topic.Partitions, f.Topic.Share, f.Topic.Internal, f.Topic.Overrides
		t.ReplicationFactor = f.Topic.ReplicationFactor
		t.Contract, t.Registry, t.Mirror = f.Topic.Contract, f.Topic.Registry, f.Topic.Mirror
	}
	return t
}
