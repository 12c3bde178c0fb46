package control

import (
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The locations that the state returns hold the secrets of their objects. Reach alone decides what a caller gets of them (I20).

// Reach is what a caller may learn about the locations of a topic at one moment. The zero value allows nothing.
type Reach struct {
	access.Decision
	keys  bool // it gets read keys
	plain bool // it gets the names of plain objects
}

// ReachOf decides about the locations of a partition, for a call of the kind CallPlan or CallWatch. Ask after the locations were read,
// or under the same lock, so that none is newer than the decision.
func (s *State) ReachOf(who access.Caller, kind access.CallKind, p topic.Partition) Reach {
	d, share := s.AllowPartition(who, kind, p), ""
	if t, exists := s.topics.byID[p.Topic]; exists {
		share = t.topic.Share
	}
	return s.reach(who, d, share)
}

// ReachOfTask decides about the locations in a task of a share.
func (s *State) ReachOfTask(who access.Caller, share string) Reach {
	return s.reach(who, s.allowIn(who, access.Call{Kind: access.CallJobs, Share: share}), share)
}

// ReachOfAdmin decides about the index entries that an admin wants to verify. The caller must record that in the audit.
func (s *State) ReachOfAdmin(who access.Caller) Reach {
	d := s.Allow(who, access.Call{Kind: access.CallBackup}) // a backup has all secrets anyway
	return Reach{Decision: d, keys: d.Allowed, plain: d.Allowed}
}

func (s *State) reach(who access.Caller, d access.Decision, share string) Reach {
	x, known := s.sessions.byID.Get(who.Session)
	switch {
	case !d.Allowed, share == "": // without a topic, the decision was only about the caller's role
		return Reach{Decision: d}
	case who.Group == "": // a person, who has no role at the bucket
		return Reach{Decision: d, plain: true}
	case known && x.ended && s.Encrypted(share): // the agent would keep locations without keys in its next session
		return Reach{Decision: d}
	}
	return Reach{Decision: d, keys: known && !x.ended, plain: s.access.MayNamePlain(who.Group, share)}
}

// Names reports whether the caller may get a location at all. One in a plain object may have to wait until a worker has rewritten it.
func (r Reach) Names(l *segment.Location) bool {
	return r.Allowed && (r.plain || l.Length == 0 || (r.keys && l.Encryption.Encrypted()))
}

// GetsKeys reports whether the caller gets read keys.
func (r Reach) GetsKeys() bool { return r.Allowed && r.keys }

// Key returns the encryption with which the caller gets a location. It takes about a microsecond, so call it without the state's lock.
func (r Reach) Key(l *segment.Location) segment.Encryption {
	switch {
	case !l.Encryption.Encrypted():
		return segment.Encryption{}
	case r.GetsKeys():
		return l.ForReader()
	}
	return segment.EncryptedWith(nil)
}

// NotYetEncrypted is the error code for records that are in a plain object whose name the caller may not learn. Clients try again.
const NotYetEncrypted = kafka.KafkaStorageError

// Plan cuts a plan off before the first location that the caller may not get.
func (r Reach) Plan(p segment.PartitionPlan) segment.PartitionPlan {
	if !r.Allowed {
		return segment.PartitionPlan{Code: r.Code}
	}
	switch n := slices.IndexFunc(p.Locations, func(l segment.Location) bool { return !r.Names(&l) }); {
	case n == 0:
		return segment.PartitionPlan{Code: NotYetEncrypted}
	case n > 0:
		p.Locations = p.Locations[:n]
	}
	return p
}

// Found refuses the result of a search by time, unless the caller may get its location. Without that, the offset would be too early.
func (r Reach) Found(f segment.OffsetFound) segment.OffsetFound {
	refusal := segment.OffsetFound{Code: kafka.TopicAuthorizationFailed, Offset: topic.NoOffset, Timestamp: -1}
	switch {
	case f.In == nil || r.Names(f.In):
		return f
	case r.Allowed:
		refusal.Code = NotYetEncrypted
	}
	return refusal
}

// Event returns a change of a partition as the caller may get it. In place of locations that it may not get, it has to plan again.
func (r Reach) Event(e segment.Event) segment.Event {
	if slices.ContainsFunc(e.Locations, func(l segment.Location) bool { return !r.Names(&l) }) {
		return segment.Event{Partition: e.Partition, Reset: true, LogStart: e.LogStart, HighWatermark: e.HighWatermark, Undecided: e.Undecided}
	}
	return e
}

// TooOldFor reports whether the agent of a session would report the encrypted records of a share as damaged, and write plain ones.
func (s *State) TooOldFor(session uint64, share string) bool {
	x, known := s.sessions.byID.Get(session)
	return known && x.level < access.EncryptionLevel && s.Encrypted(share)
}

// allowIn is Allow for a call about the objects of a share, which an agent must be able to read.
func (s *State) allowIn(who access.Caller, call access.Call) access.Decision {
	d := s.Allow(who, call)
	if d.Allowed && s.TooOldFor(who.Session, call.Share) {
		return access.Decision{Code: kafka.TopicAuthorizationFailed, Reason: "share " + call.Share + " is encrypted: upgrade the agent to version 0.7"}
	}
	return d
}

// takesSecret decodes the secret of a new object. Until a share has switched, its older agents would report such an object as damaged.
func (s *State) takesSecret(share string, b []byte) (_ segment.Secret, ok bool) {
	secret, ok := segment.ParseSecret(b)
	return secret, ok && (secret.IsZero() || s.Encrypted(share))
}

// IsEmpty implements access.Lookups.
func (h accessHost) IsEmpty(share string) bool { return h.s.usageOfShare(share).objects == 0 }

func (s *State) usageOfShare(share string) (u shareUsage) {
	if id, known := s.names.IDs[share]; known {
		u = s.index.segments.usageOf(id)
	}
	return u
}

// PlainObjects returns how many of a share's objects are not encrypted.
func (s *State) PlainObjects(share string) int64 { return s.usageOfShare(share).plain }

// DueForEncryption returns the shares that should switch at a time.
func (s *State) DueForEncryption(now int64, visited func(int)) (due []string) {
	var plain []string
	s.EachShare(func(name, _ string) bool {
		if !s.Encrypted(name) {
			plain = append(plain, name)
		}
		return true
	})
	for _, share := range plain {
		if !s.clock.Frozen && s.EncryptsAt(share, s.usageOfShare(share).objects == 0) <= now {
			due = append(due, share)
		}
		visited(100)
	}
	return due
}

// SecretOf returns the secret of an indexed object, or the zero value.
func (s *State) SecretOf(o segment.Object, visited func(int)) segment.Secret {
	for i := 0; i < s.index.segments.slab.Len(); i++ {
		if g := s.index.segments.at(uint32(i)); g.used && g.nonce == o.Nonce && s.index.object(g) == o {
			return g.secret
		}
		visited(1)
	}
	return segment.Secret{}
}

// beginEncryption notes the groups that have logged in under earlier rules. Those whose sessions are forgotten count as older.
func (s *State) beginEncryption() {
	for key := range base.Each(&s.sessions.nodes, "") {
		group, _, _ := strings.Cut(key, "/")
		s.access.NoteEarlierLogin(group, 0)
	}
	for _, x := range base.Each(&s.sessions.byID, 0) {
		if group := s.names.ByID[x.group]; s.hasNode(group, x.agent) { // otherwise the group was deleted
			s.access.NoteEarlierLogin(group, x.level)
		}
	}
}

func (s *State) hasNode(group, agent string) bool {
	_, ok := s.sessions.nodes.Get(nodeKey(group, agent))
	return ok
}
