package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// OffsetFetch is tunnelled. An unknown consumer group has offset -1 everywhere and no error.
// Version 8 asks for several consumer groups.
func (b *broker) offsetFetch() wire.API {
	return b.tunnelled(kmsg.OffsetFetch, offsetFetchFailed)
}

// offsetFetchFailed sets the error per consumer group from version 8, at the top from version 2, and per partition in
// older versions.
func offsetFetchFailed(r kmsg.Request, f fault) kmsg.Response {
	req := r.(*kmsg.OffsetFetchRequest)
	resp := kmsg.NewPtrOffsetFetchResponse()
	resp.ErrorCode = f.code
	for _, g := range req.Groups {
		rg := kmsg.NewOffsetFetchResponseGroup()
		rg.Group, rg.ErrorCode = g.Group, f.code
		resp.Groups = append(resp.Groups, rg)
	}
	for _, t := range req.Topics {
		rt := kmsg.NewOffsetFetchResponseTopic()
		rt.Topic = t.Topic
		for _, p := range t.Partitions {
			rp := kmsg.NewOffsetFetchResponseTopicPartition()
			rp.Partition, rp.Offset, rp.LeaderEpoch = p, -1, -1
			rp.Metadata, rp.ErrorCode = new(""), f.code
			rt.Partitions = append(rt.Partitions, rp)
		}
		resp.Topics = append(resp.Topics, rt)
	}
	return resp
}
