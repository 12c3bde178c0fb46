package fetch

import (
	"container/list"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ref names a partition as clients do: by the topic's name up to version 12, by its id from version 13 on.
type ref struct {
	name  string
	id    topic.ID
	index int32
}

// wanted is one partition of a request.
type wanted struct {
	ref
	offset   topic.Offset
	maxBytes int32
	epoch    int32 // the leader epoch that the client knows, or -1
}

// lastAnswer is what the session's last response said about a partition. Responses mention a partition again only if that
// has changed, or if ok is false.
type lastAnswer struct {
	ok             bool // it was mentioned, without an error
	high, logStart topic.Offset
}

// member is one partition of a session.
type member struct {
	wanted
	last lastAnswer
}

// session is one incremental fetch session (KIP-227). It keeps the partitions that a consumer fetches, so that requests
// name only those that change.
type session struct {
	id    int32
	from  client
	byID  bool // partitions are named by topic id
	next  int32
	parts map[ref]*list.Element // of *member
	order *list.List            // of *member; those that had records last are at the end
	used  time.Duration
	place *list.Element
}

// client identifies who started a session, and on which connection.
type client struct {
	principal string
	conn      uint64
}

// sessions holds the sessions of one agent, in memory only. A client whose session is gone gets code 70 and starts a
// new one, which its user does not notice.
//
// Time and ids are arguments. Callers must hold a lock, also while they use a single session.
type sessions struct {
	most       int
	maxParts   int
	maxPerConn int
	idle       time.Duration
	byID       map[int32]*session
	recent     *list.List // least recently used first
	parts      int
	byConn     map[uint64][]*session // started on this connection, oldest first
}

func newSessions(cfg *Config) *sessions {
	return &sessions{most: cfg.MaxSessions, maxParts: cfg.MaxSessionPartitions, maxPerConn: cfg.MaxConnSessions,
		idle: cfg.SessionIdle, byID: map[int32]*session{}, recent: list.New(), byConn: map[uint64][]*session{}}
}

const (
	epochFinal   = -1 // no session; ends the one that the request names
	epochInitial = 0  // a full request, which starts a session
)

// begin applies a request to its session. s is nil for a request without one. If incremental is true, the response
// mentions only what has changed. A code other than 0 answers the whole request. draw returns random ids.
func (ss *sessions) begin(now time.Duration, from client, req *kmsg.FetchRequest, draw func() int32) (s *session, incremental bool, code int16) {
	if req.Version < 7 {
		return nil, false, 0
	}
	if req.SessionEpoch <= epochInitial {
		if old := ss.byID[req.SessionID]; old != nil && old.from.principal == from.principal {
			ss.end(old)
		}
		if req.SessionEpoch == epochInitial {
			s = ss.open(now, from, req, draw)
		}
		return s, false, 0
	}
	s = ss.byID[req.SessionID]
	switch {
	case s == nil || s.from.principal != from.principal:
		return nil, false, kafka.FetchSessionIDNotFound
	case s.next != req.SessionEpoch || s.byID != (req.Version >= 13):
		// A client must also start a new session to switch between topic names and ids.
		return nil, false, kafka.InvalidFetchSessionEpoch
	}
	ss.update(s, req)
	ss.forget(s, req)
	if s.order.Len() == 0 {
		ss.end(s)
		return nil, true, 0
	}
	s.next = nextEpoch(s.next)
	s.used = now
	ss.recent.MoveToBack(s.place)
	return s, true, 0
}

// nextEpoch counts 1, 2, 3 … and wraps to 1.
func nextEpoch(e int32) int32 {
	if e == math.MaxInt32 {
		return 1
	}
	return e + 1
}

// open starts a session with the partitions of a full request. It returns nil if there is no room, and the client then
// keeps sending full requests.
func (ss *sessions) open(now time.Duration, from client, req *kmsg.FetchRequest, draw func() int32) *session {
	parts := 0
	for i := range req.Topics {
		parts += len(req.Topics[i].Partitions)
	}
	if begun := ss.byConn[from.conn]; len(begun) >= ss.maxPerConn {
		ss.end(begun[0]) // clients use one session at a time
	}
	if parts == 0 || ss.most == 0 || !ss.room(now, parts) {
		return nil
	}
	id := draw()
	for i := 0; id <= 0 || ss.byID[id] != nil; i++ {
		if i == 100 {
			return nil
		}
		id = draw()
	}
	s := &session{id: id, from: from, byID: req.Version >= 13, next: 1, used: now,
		parts: map[ref]*list.Element{}, order: list.New()}
	ss.byID[id] = s
	s.place = ss.recent.PushBack(s)
	ss.byConn[from.conn] = append(ss.byConn[from.conn], s)
	ss.update(s, req)
	return s
}

// room ends idle sessions until another one with this number of partitions fits.
func (ss *sessions) room(now time.Duration, parts int) bool {
	for len(ss.byID)+1 > ss.most || ss.parts+parts > ss.maxParts {
		oldest := ss.recent.Front()
		if oldest == nil || now-oldest.Value.(*session).used < ss.idle {
			return false
		}
		ss.end(oldest.Value.(*session))
	}
	return true
}

func (ss *sessions) end(s *session) {
	delete(ss.byID, s.id)
	ss.recent.Remove(s.place)
	ss.parts -= s.order.Len()
	begun := slices.DeleteFunc(ss.byConn[s.from.conn], func(o *session) bool { return o == s })
	if ss.byConn[s.from.conn] = begun; len(begun) == 0 {
		delete(ss.byConn, s.from.conn)
	}
}

// connClosed notes that a connection is gone. The client may continue its sessions on another connection. Until then,
// they are the first to end when there is no room.
func (ss *sessions) connClosed(conn uint64) {
	for _, s := range ss.byConn[conn] {
		s.used = longAgo
		ss.recent.MoveToFront(s.place)
	}
}

// longAgo is before the last use of any session.
const longAgo = time.Duration(math.MinInt64 / 2)

// update adds or changes the partitions that a request names.
func (ss *sessions) update(s *session, req *kmsg.FetchRequest) {
	ss.parts -= s.order.Len()
	eachWanted(req, func(w wanted) {
		if e := s.parts[w.ref]; e != nil {
			e.Value.(*member).wanted = w
			return
		}
		s.parts[w.ref] = s.order.PushBack(&member{wanted: w})
	})
	ss.parts += s.order.Len()
}

// forget drops the partitions that a request forgets.
func (ss *sessions) forget(s *session, req *kmsg.FetchRequest) {
	ss.parts -= s.order.Len()
	for i := range req.ForgottenTopics {
		t := &req.ForgottenTopics[i]
		for _, index := range t.Partitions {
			r := ref{name: t.Topic, id: t.TopicID, index: index}
			if e := s.parts[r]; e != nil {
				s.order.Remove(e)
				delete(s.parts, r)
			}
		}
	}
	ss.parts += s.order.Len()
}

// wants lists the session's partitions in the order in which to serve them.
func (s *session) wants() []wanted {
	out := make([]wanted, 0, s.order.Len())
	for e := s.order.Front(); e != nil; e = e.Next() {
		out = append(out, e.Value.(*member).wanted)
	}
	return out
}

// mustMention reports whether an incremental response must mention a partition, and remembers what it says. A partition
// with records goes to the end, so the next response begins with others.
func (s *session) mustMention(r ref, code int16, high, logStart topic.Offset, records int) bool {
	e := s.parts[r]
	if e == nil {
		return true // a later request has removed it; the client ignores it
	}
	m := e.Value.(*member)
	must := code != 0 || records > 0 || !m.last.ok || m.last.high != high || m.last.logStart != logStart
	m.last = lastAnswer{ok: code == 0, high: high, logStart: logStart}
	if records > 0 {
		s.order.MoveToBack(e)
	}
	return must
}

// eachWanted calls f for the partitions of a request in their order.
func eachWanted(req *kmsg.FetchRequest, f func(wanted)) {
	for i := range req.Topics {
		t := &req.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			f(wanted{
				ref:      ref{name: t.Topic, id: t.TopicID, index: p.Partition},
				offset:   topic.Offset(p.FetchOffset),
				maxBytes: p.PartitionMaxBytes,
				epoch:    p.CurrentLeaderEpoch,
			})
		}
	}
}

// wantsOf lists the partitions of a request without a session. If it names one twice, the last mention counts.
func wantsOf(req *kmsg.FetchRequest) []wanted {
	var out []wanted
	at := map[ref]int{}
	eachWanted(req, func(w wanted) {
		if i, ok := at[w.ref]; ok {
			out[i] = w
			return
		}
		at[w.ref] = len(out)
		out = append(out, w)
	})
	return out
}

// partitionsOf counts the partitions that a request names.
func partitionsOf(req *kmsg.FetchRequest) int {
	n := 0
	for i := range req.Topics {
		n += len(req.Topics[i].Partitions)
	}
	for i := range req.ForgottenTopics {
		n += len(req.ForgottenTopics[i].Partitions)
	}
	return n
}
