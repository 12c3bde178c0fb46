package fetch

import (
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/queue"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// shareRequest is a ShareFetch or a ShareAcknowledge, which is like one that wants no records.
type shareRequest struct {
	group, member string
	epoch         int32
	fetches       bool // it is a ShareFetch
	renews        bool
	maxWait       time.Duration
	minBytes      int32
	maxBytes      int64
	maxRecords    int32
	exact         bool // the acquire mode record_limit

	named     []*sharePart // in its order, each once
	forgotten []topic.Partition

	byPartition map[topic.Partition]*sharePart
	ranges      int // acknowledgements of all partitions
}

const (
	// maxShareRecords caps max_records. A record may need a range for the marker after it, and a call has limited room for those.
	maxShareRecords = queuepb.MaxRanges / 2
	// maxShareGroup is the longest name that the control plane stores, in bytes.
	maxShareGroup = 1024
	// recordLimitMode is the acquire mode of KIP-1206 in which max_records is exact.
	recordLimitMode = 1
)

// parseShare checks a request. A code other than 0 refuses all of it.
func parseShare(body kmsg.Request) (r shareRequest, code int16, reason string) {
	r.byPartition = map[topic.Partition]*sharePart{}
	var group, member *string
	switch req := body.(type) {
	case *kmsg.ShareFetchRequest:
		group, member = req.GroupID, req.MemberID
		if reason = r.fromFetch(req); reason != "" {
			return r, kafka.InvalidRequest, reason
		}
	case *kmsg.ShareAcknowledgeRequest:
		group, member, r.epoch, r.renews = req.GroupID, req.MemberID, req.ShareSessionEpoch, req.IsRenewAck
		for _, t := range req.Topics {
			for _, rp := range t.Partitions {
				p := r.name(t.TopicID, rp.Partition)
				for _, b := range rp.AcknowledgementBatches {
					r.acknowledge(p, b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
				}
			}
		}
	}
	switch {
	case group == nil || *group == "" || len(*group) > maxShareGroup || !utf8.ValidString(*group):
		return r, kafka.InvalidRequest, "Invalid group id in the request."
	case member == nil || *member == "" || len(*member) > queuepb.MaxMember || !utf8.ValidString(*member):
		return r, kafka.InvalidRequest, "Invalid member id in the request."
	case r.epoch == epochFinal && len(r.named) > maxSharePartitions: // other requests are limited by their session
		return r, kafka.InvalidRequest, fmt.Sprintf("a request may name %d partitions", maxSharePartitions)
	case r.ranges > queuepb.MaxRanges:
		return r, kafka.InvalidRequest, fmt.Sprintf("the request acknowledges more than %d ranges of records: acknowledge more often", queuepb.MaxRanges)
	}
	r.group, r.member = *group, *member
	return r, 0, ""
}

// fromFetch returns what is wrong with the request, if anything.
func (r *shareRequest) fromFetch(req *kmsg.ShareFetchRequest) string {
	r.fetches, r.epoch, r.renews, r.exact = true, req.ShareSessionEpoch, req.IsRenewAck, req.ShareAcquireMode == recordLimitMode
	r.maxWait = max(0, time.Duration(req.MaxWaitMillis)*time.Millisecond)
	r.minBytes, r.maxBytes, r.maxRecords = req.MinBytes, max(0, int64(req.MaxBytes)), min(req.MaxRecords, maxShareRecords)
	acknowledges := false
	for _, t := range req.Topics {
		for _, rp := range t.Partitions {
			p := r.name(t.TopicID, rp.Partition)
			for _, b := range rp.AcknowledgementBatches {
				r.acknowledge(p, b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
				acknowledges = true
			}
		}
	}
	for _, t := range req.ForgottenTopicsData {
		for _, index := range t.Partitions {
			r.forgotten = append(r.forgotten, topic.Partition{Topic: t.TopicID, Index: index})
		}
	}
	switch {
	case req.ShareAcquireMode != 0 && !r.exact:
		return fmt.Sprintf("there is no acquire mode %d", req.ShareAcquireMode)
	case r.renews && (req.MaxBytes != 0 || req.MinBytes != 0 || req.MaxRecords != 0 || req.MaxWaitMillis != 0):
		return "a request that renews locks can't fetch: its limits and its wait must be 0"
	case acknowledges && r.epoch == epochInitial:
		return "the first request of a share session can't acknowledge records"
	}
	return ""
}

func (r *shareRequest) name(id topic.ID, index int32) *sharePart {
	at := topic.Partition{Topic: id, Index: index}
	p := r.byPartition[at]
	if p == nil {
		p = &sharePart{Partition: at, named: true}
		r.byPartition[at], r.named = p, append(r.named, p)
	}
	return p
}

// acknowledge adds a batch of acknowledgements, which has one type for all offsets or one for each. An invalid one fails all of its partition.
func (r *shareRequest) acknowledge(p *sharePart, first, last int64, types []int8) {
	if p.ackCode != 0 || r.ranges > queuepb.MaxRanges {
		return
	}
	highest := queue.Reject
	if r.renews {
		highest = queue.Renew
	}
	n := len(p.acknowledgements)
	valid := first >= 0 && first <= last && last < queue.MaxOffset && (len(types) == 1 || int64(len(types)) == last-first+1) &&
		(n == 0 || p.acknowledgements[n-1].GetLast() < first)
	for i := 0; valid && i < len(types) && r.ranges <= queuepb.MaxRanges; i++ {
		a := queuepb.Acknowledgement{First: first + int64(i), Last: first + int64(i), Type: int32(types[i])}
		if len(types) == 1 {
			a.Last = last
		}
		valid = queue.Type(a.Type) >= queue.Gap && queue.Type(a.Type) <= highest
		if n := len(p.acknowledgements); n > 0 && p.acknowledgements[n-1].GetLast()+1 == a.First && p.acknowledgements[n-1].GetType() == a.Type {
			p.acknowledgements[n-1].Last = a.Last
			continue
		}
		p.acknowledgements = append(p.acknowledgements, &queuepb.Acknowledgement{First: a.First, Last: a.Last, Type: a.Type})
		r.ranges++
	}
	if !valid {
		p.acknowledgements, p.ackCode, p.ackReason = nil, kafka.InvalidRequest, queue.ErrMalformed.Error()
	}
}
