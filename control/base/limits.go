package base

import (
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// Meta identifies the cluster and its incarnation. It never changes during an incarnation.
type Meta struct {
	Cluster     string // the first part of every object key
	ClusterID   string // the id that Kafka clients see
	Incarnation uint32 // counts from 1; the leader epoch of every partition
}

// Limits configures how much the state may hold (I10) and how long it keeps things. All nodes must use the
// same limits, because a replay with other limits could place a batch that was refused (I11). So a snapshot
// contains its limits, and the command that opens a term carries the leader's (see Proto). The limits given
// to NewState are valid only until the first of these.
//
// Numbers in comments are the Kafka error codes of refusals.
type Limits struct {
	Meta Meta

	MaxTopics           int   // 44
	MaxPartitions       int   // of all topics; 37
	MaxTopicPartitions  int   // of one topic; 37
	MaxTopicConfigBytes int   // names and values of one topic's overrides; 44
	MaxIndexEntries     int   // 19, until retention has made room
	MaxSegments         int   // stored objects that entries refer to; 19, until retention has made room
	MaxDeadObjects      int   // the size of the deletion queue before rules 17. From then on, MaxSegments is
	MaxExtentBytes      int64 // maximum size of an entry that is merged from several rows

	MaxProducers       int           // producer ids times partitions; 19 for batches, 14 for new ids
	ProducerExpiration time.Duration // the state forgets a producer that sends nothing for this long
	ProducerIdle       time.Duration // a producer can be evicted for another after this idle time
	GapPatience        time.Duration // a batch after a gap gets 19, then 45 once the gap is this old; must exceed upload deadline and lease together

	MaxTransactionalIDs     int           // 14
	TransactionalExpiration time.Duration // the state forgets a transactional id that is unused for this long
	MaxTransactionTime      time.Duration // the longest timeout that a client may ask for; 50

	MaxSessions   int           // active sessions; 89
	MaxNodes      int           // agents with a reserved node id; 89
	MaxNames      int           // names of agent groups and shares; 44
	MaxUnanswered int           // stored answers of one session and share; further commits get OutOfOrder
	MaxLosers     int           // losers of hedged uploads in one commit
	AnswersKept   time.Duration // stored answers, after their session ended
	NodesKept     time.Duration // an agent's node id, after its last session ended
	Lease         time.Duration // a session ends after this long without a heartbeat
	Heartbeat     time.Duration

	MaxGroups         int           // consumer groups; 44
	MaxGroupBytes     int           // members, metadata and assignments of one group; 81
	MaxOffsets        int           // committed offsets of all groups; 44
	MaxOffsetMetadata int           // bytes of one offset's metadata; 12
	OffsetsRetention  time.Duration // for a group without members, and topics that none of them reads

	MaxGrants      int // 44
	MaxBindings    int // 44
	MaxJoinTokens  int // unused ones; 44
	MaxAuditEvents int // changes of access, and as many other events; drops old ones
	MaxMeterRows   int // usage sums; usage beyond is added to one common row

	TickWork int // entries, producers and offsets that one tick may remove

	DeletionDelay  time.Duration // an object stays this long after its last reference is removed, because readers may hold its location (I7)
	UndeleteWindow time.Duration // a deleted topic can be restored for this long
	SweepInterval  time.Duration // how often a share's objects are listed
}

// Default suits a control node with 16 GiB of memory.
func DefaultLimits() Limits {
	return Limits{
		MaxTopics:               100_000,
		MaxPartitions:           1_000_000,
		MaxTopicPartitions:      100_000,
		MaxTopicConfigBytes:     16 << 10,
		MaxIndexEntries:         100_000_000,
		MaxSegments:             20_000_000,
		MaxDeadObjects:          1_000_000,
		MaxExtentBytes:          4 << 20,
		MaxProducers:            1_000_000,
		ProducerExpiration:      24 * time.Hour,
		ProducerIdle:            15 * time.Minute,
		GapPatience:             45 * time.Second,
		MaxTransactionalIDs:     1_000_000,
		TransactionalExpiration: 7 * 24 * time.Hour,
		MaxTransactionTime:      time.Hour,
		MaxSessions:             10_000,
		MaxNodes:                20_000,
		MaxNames:                20_000,
		MaxUnanswered:           1_024,
		MaxLosers:               8,
		AnswersKept:             10 * time.Minute,
		NodesKept:               time.Hour,
		Lease:                   12 * time.Second,
		Heartbeat:               2 * time.Second,
		MaxGroups:               100_000,
		MaxGroupBytes:           128 << 20,
		MaxOffsets:              4_000_000,
		MaxOffsetMetadata:       4 << 10,
		OffsetsRetention:        7 * 24 * time.Hour,
		TickWork:                10_000,
		MaxGrants:               100_000,
		MaxBindings:             100_000,
		MaxJoinTokens:           10_000,
		MaxAuditEvents:          50_000,
		MaxMeterRows:            300_000,
		DeletionDelay:           10 * time.Minute,
		UndeleteWindow:          24 * time.Hour,
		SweepInterval:           24 * time.Hour,
	}
}

// Validate reports all errors at once.
func (l *Limits) Validate() error {
	var faults []error
	bad := func(format string, args ...any) { faults = append(faults, fmt.Errorf(format, args...)) }
	if l.Meta.Incarnation == 0 {
		bad("incarnation must be at least 1")
	}
	if err := segment.CheckName("cluster", l.Meta.Cluster); err != nil {
		faults = append(faults, err)
	}
	for _, f := range LimitFields(l.Proto()) {
		if *f.Value <= 0 || *f.Value > f.max {
			bad("%s %d must be between 1 and %d", f.Name, *f.Value, f.max)
		}
	}
	if l.GapPatience <= l.Lease {
		bad("gap patience %s must be longer than the session lease %s", l.GapPatience, l.Lease)
	}
	if l.Heartbeat >= l.Lease {
		bad("heartbeat %s must be shorter than the session lease %s", l.Heartbeat, l.Lease)
	}
	if l.ProducerIdle > l.ProducerExpiration {
		bad("producer idle %s must not be longer than the producer expiration %s", l.ProducerIdle, l.ProducerExpiration)
	}
	return errors.Join(faults...)
}

// Proto returns the limits for the command that opens a term. It truncates durations to milliseconds.
func (l *Limits) Proto() *controlpb.StateLimits {
	return &controlpb.StateLimits{
		MaxTopics:                   int64(l.MaxTopics),
		MaxPartitions:               int64(l.MaxPartitions),
		MaxTopicPartitions:          int64(l.MaxTopicPartitions),
		MaxTopicConfigBytes:         int64(l.MaxTopicConfigBytes),
		MaxIndexEntries:             int64(l.MaxIndexEntries),
		MaxSegments:                 int64(l.MaxSegments),
		MaxDeadObjects:              int64(l.MaxDeadObjects),
		MaxExtentBytes:              l.MaxExtentBytes,
		MaxProducers:                int64(l.MaxProducers),
		ProducerExpirationMs:        l.ProducerExpiration.Milliseconds(),
		ProducerIdleMs:              l.ProducerIdle.Milliseconds(),
		GapPatienceMs:               l.GapPatience.Milliseconds(),
		MaxSessions:                 int64(l.MaxSessions),
		MaxNodes:                    int64(l.MaxNodes),
		MaxNames:                    int64(l.MaxNames),
		MaxUnanswered:               int64(l.MaxUnanswered),
		MaxLosers:                   int64(l.MaxLosers),
		AnswersKeptMs:               l.AnswersKept.Milliseconds(),
		NodesKeptMs:                 l.NodesKept.Milliseconds(),
		LeaseMs:                     l.Lease.Milliseconds(),
		HeartbeatMs:                 l.Heartbeat.Milliseconds(),
		MaxGroups:                   int64(l.MaxGroups),
		MaxGroupBytes:               int64(l.MaxGroupBytes),
		MaxOffsets:                  int64(l.MaxOffsets),
		MaxOffsetMetadataBytes:      int64(l.MaxOffsetMetadata),
		OffsetsRetentionMs:          l.OffsetsRetention.Milliseconds(),
		TickWork:                    int64(l.TickWork),
		MaxGrants:                   int64(l.MaxGrants),
		MaxBindings:                 int64(l.MaxBindings),
		MaxJoinTokens:               int64(l.MaxJoinTokens),
		MaxAuditEvents:              int64(l.MaxAuditEvents),
		MaxMeterRows:                int64(l.MaxMeterRows),
		DeletionDelayMs:             l.DeletionDelay.Milliseconds(),
		UndeleteWindowMs:            l.UndeleteWindow.Milliseconds(),
		SweepIntervalMs:             l.SweepInterval.Milliseconds(),
		MaxTransactionalIds:         int64(l.MaxTransactionalIDs),
		TransactionalIdExpirationMs: l.TransactionalExpiration.Milliseconds(),
		MaxTransactionMs:            l.MaxTransactionTime.Milliseconds(),
	}
}

// MergeLimits replaces every limit for which p has a valid value. A limit that is missing in an old log, or
// invalid, keeps its value.
func MergeLimits(l *Limits, p *controlpb.StateLimits) {
	if p == nil {
		return
	}
	now := LimitFields(l.Proto())
	for i, f := range LimitFields(p) {
		if *f.Value > 0 && *f.Value <= f.max {
			*now[i].Value = *f.Value
		}
	}
	l.set(now[0].of)
}

func (l *Limits) set(p *controlpb.StateLimits) {
	ms := func(v int64) time.Duration { return time.Duration(v) * time.Millisecond }
	*l = Limits{
		Meta:                    l.Meta,
		MaxTopics:               int(p.MaxTopics),
		MaxPartitions:           int(p.MaxPartitions),
		MaxTopicPartitions:      int(p.MaxTopicPartitions),
		MaxTopicConfigBytes:     int(p.MaxTopicConfigBytes),
		MaxIndexEntries:         int(p.MaxIndexEntries),
		MaxSegments:             int(p.MaxSegments),
		MaxDeadObjects:          int(p.MaxDeadObjects),
		MaxExtentBytes:          p.MaxExtentBytes,
		MaxProducers:            int(p.MaxProducers),
		ProducerExpiration:      ms(p.ProducerExpirationMs),
		ProducerIdle:            ms(p.ProducerIdleMs),
		GapPatience:             ms(p.GapPatienceMs),
		MaxSessions:             int(p.MaxSessions),
		MaxNodes:                int(p.MaxNodes),
		MaxNames:                int(p.MaxNames),
		MaxUnanswered:           int(p.MaxUnanswered),
		MaxLosers:               int(p.MaxLosers),
		AnswersKept:             ms(p.AnswersKeptMs),
		NodesKept:               ms(p.NodesKeptMs),
		Lease:                   ms(p.LeaseMs),
		Heartbeat:               ms(p.HeartbeatMs),
		MaxGroups:               int(p.MaxGroups),
		MaxGroupBytes:           int(p.MaxGroupBytes),
		MaxOffsets:              int(p.MaxOffsets),
		MaxOffsetMetadata:       int(p.MaxOffsetMetadataBytes),
		OffsetsRetention:        ms(p.OffsetsRetentionMs),
		TickWork:                int(p.TickWork),
		MaxGrants:               int(p.MaxGrants),
		MaxBindings:             int(p.MaxBindings),
		MaxJoinTokens:           int(p.MaxJoinTokens),
		MaxAuditEvents:          int(p.MaxAuditEvents),
		MaxMeterRows:            int(p.MaxMeterRows),
		DeletionDelay:           ms(p.DeletionDelayMs),
		UndeleteWindow:          ms(p.UndeleteWindowMs),
		SweepInterval:           ms(p.SweepIntervalMs),
		MaxTransactionalIDs:     int(p.MaxTransactionalIds),
		TransactionalExpiration: ms(p.TransactionalIdExpirationMs),
		MaxTransactionTime:      ms(p.MaxTransactionMs),
	}
}

// LimitField is one limit in a message.
type LimitField struct {
	of    *controlpb.StateLimits
	Name  string
	Value *int64
	max   int64
}

// Maximum values of limits: a count of 32 bits with a margin, a year in milliseconds, and a size in bytes.
const (
	MaxCount = 1 << 30
	maxMs    = 366 * 24 * 60 * 60 * 1000
	maxBytes = 1 << 31
)

// LimitFields lists the limits of p. Snapshots store them in this order, so new limits must be added at the
// end.
func LimitFields(p *controlpb.StateLimits) []LimitField {
	f := func(name string, value *int64, bound int64) LimitField { return LimitField{p, name, value, bound} }
	return []LimitField{
		f("max topics", &p.MaxTopics, MaxCount),
		f("max partitions", &p.MaxPartitions, MaxCount),
		f("max topic partitions", &p.MaxTopicPartitions, MaxCount),
		f("max topic config bytes", &p.MaxTopicConfigBytes, maxBytes),
		f("max index entries", &p.MaxIndexEntries, MaxCount),
		f("max segments", &p.MaxSegments, MaxCount),
		f("max dead objects", &p.MaxDeadObjects, MaxCount),
		f("max extent bytes", &p.MaxExtentBytes, maxBytes),
		f("max producers", &p.MaxProducers, MaxCount),
		f("producer expiration ms", &p.ProducerExpirationMs, maxMs),
		f("producer idle ms", &p.ProducerIdleMs, maxMs),
		f("gap patience ms", &p.GapPatienceMs, maxMs),
		f("max sessions", &p.MaxSessions, MaxCount),
		f("max nodes", &p.MaxNodes, MaxCount),
		f("max names", &p.MaxNames, 1<<16-1),
		f("max unanswered", &p.MaxUnanswered, MaxCount),
		f("max losers", &p.MaxLosers, MaxCount),
		f("answers kept ms", &p.AnswersKeptMs, maxMs),
		f("nodes kept ms", &p.NodesKeptMs, maxMs),
		f("lease ms", &p.LeaseMs, maxMs),
		f("heartbeat ms", &p.HeartbeatMs, maxMs),
		f("max groups", &p.MaxGroups, MaxCount),
		f("max group bytes", &p.MaxGroupBytes, maxBytes),
		f("max offsets", &p.MaxOffsets, MaxCount),
		f("max offset metadata bytes", &p.MaxOffsetMetadataBytes, maxBytes),
		f("offsets retention ms", &p.OffsetsRetentionMs, 100*maxMs),
		f("tick work", &p.TickWork, MaxCount),
		f("max grants", &p.MaxGrants, MaxCount),
		f("max bindings", &p.MaxBindings, MaxCount),
		f("max join tokens", &p.MaxJoinTokens, MaxCount),
		f("max audit events", &p.MaxAuditEvents, MaxCount),
		f("max meter rows", &p.MaxMeterRows, MaxCount),
		f("deletion delay ms", &p.DeletionDelayMs, maxMs),
		f("undelete window ms", &p.UndeleteWindowMs, maxMs),
		f("sweep interval ms", &p.SweepIntervalMs, maxMs),
		f("max transactional ids", &p.MaxTransactionalIds, MaxCount),
		f("transactional id expiration ms", &p.TransactionalIdExpirationMs, maxMs),
		f("max transaction ms", &p.MaxTransactionMs, 7*24*60*Minute),
	}
}

// WriteLimits writes limits to a snapshot.
func WriteLimits(e *Encoder, l *Limits) {
	e.String(l.Meta.Cluster)
	e.String(l.Meta.ClusterID)
	e.Uint(uint64(l.Meta.Incarnation))
	fields := LimitFields(l.Proto())
	e.Uint(uint64(len(fields)))
	for _, f := range fields {
		e.Int(*f.Value)
	}
}

// ReadLimits reads what WriteLimits wrote. A limit that the snapshot lacks keeps its value.
func ReadLimits(d *Decoder, l *Limits) {
	l.Meta = Meta{Cluster: d.String("cluster"), ClusterID: d.String("cluster id"), Incarnation: d.Uint32("incarnation")}
	p := l.Proto()
	fields := LimitFields(p)
	n := d.Count("limits")
	for i := range n {
		v := d.Int()
		if i >= len(fields) {
			d.Fail("%d limits, this program knows %d", n, len(fields))
			return
		}
		*fields[i].Value = v
	}
	MergeLimits(l, p)
}
