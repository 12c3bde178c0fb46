package follow

import (
	"errors"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestEventsThatAMirrorFollows(t *testing.T) {
	for name, event := range map[string]func(*fakeKafka, *fakeLog){
		"retention":                    func(_ *fakeKafka, l *fakeLog) { l.start = 7 },
		"a log start beyond next":      func(_ *fakeKafka, l *fakeLog) { l.start, l.end = 1<<33, 1<<33; l.append(3, 10) },
		"a clean election":             func(_ *fakeKafka, l *fakeLog) { l.elect(10); l.append(3, 10) },
		"a log start in a later epoch": func(_ *fakeKafka, l *fakeLog) { l.elect(10); l.append(9, 10); l.start = 15 },
		"more partitions":              func(k *fakeKafka, _ *fakeLog) { k.logs = append(k.logs, &fakeLog{leader: 1}); k.logs[1].append(3, 10) },
		"other configs":                func(k *fakeKafka, _ *fakeLog) { k.config = map[string]string{"retention.ms": "5"} },
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, func(r *rig) {
				m := r.caughtUp()
				event(r.kafka, r.kafka.logs[0])
				r.pass(10 * time.Second)
				r.same(m)
				r.expect(m.progress.SourceConfig["retention.ms"] == r.kafka.config["retention.ms"], "%v", m.progress)
			})
		})
	}
}

func TestEventsThatAMirrorCannotFollow(t *testing.T) {
	for _, c := range []struct {
		name, fault, stop string
		event             func(*fakeKafka, *fakeLog)
	}{
		{"deleted", "", "was deleted", func(k *fakeKafka, _ *fakeLog) { k.id = topic.ID{} }},
		{"created again", "", "created again", func(k *fakeKafka, l *fakeLog) { k.id[1], l.start = 1, 8; l.append(5, 10) }},
		{"unclean election", "", "truncated", func(_ *fakeKafka, l *fakeLog) { l.elect(8); l.append(20, 10) }},
		{"shorter in the same epoch", "", "truncated", func(_ *fakeKafka, l *fakeLog) { l.batches, l.end = l.batches[:8], 8 }},
		{"lagging broker", "no such topic", "", func(k *fakeKafka, _ *fakeLog) { k.lagging = true }},
		{"lost permission", "denied", "", func(k *fakeKafka, _ *fakeLog) { k.denied = true }},
		{"unreachable", "silent", "", func(k *fakeKafka, _ *fakeLog) { k.down = errors.New("silent") }},
		{"other cluster", "another cluster", "", func(k *fakeKafka, l *fakeLog) { k.cluster, k.id, l.start = "two", topic.ID{}, 8 }},
		{"no leader", "no leader", "", func(_ *fakeKafka, l *fakeLog) { l.leader = -1 }},
		{"old format", "message format 1", "", func(_ *fakeKafka, l *fakeLog) { l.append(1, 10); l.batches[10][16] = 1 }},
	} {
		t.Run(c.name, func(t *testing.T) {
			scenario(t, func(r *rig) {
				m, k, l := r.caughtUp(), r.kafka, r.kafka.logs[0]
				id, log := k.id, *l
				c.event(k, l)
				r.pass(time.Minute)
				r.says(m, c.fault, c.stop)
				r.expect(len(m.offsets[0]) == 10 && m.positions[0].Next == 10, "the mirror has %v", m.offsets[0])
				if c.stop == "" {
					k.cluster, k.id, k.down, k.denied, k.lagging, *l = "one", id, nil, false, false, log
					l.append(3, 10)
					r.pass(15 * time.Second)
					r.same(m)
				}
			})
		})
	}
}

func TestALeaderThatNeverHadTheEpochStopsAMirror(t *testing.T) {
	scenario(t, func(r *rig) {
		m, l := r.mirror(0), r.kafka.logs[0]
		l.append(10, 10)
		m.positions[0].Next, m.positions[0].Epoch, l.epoch = 8, 1, 2
		r.pass(5 * time.Second)
		r.says(m, "", "truncated")
	})
}

func TestATruncationOfWhatIsNotPlacedStopsNothing(t *testing.T) {
	scenario(t, func(r *rig) {
		m, l := r.caughtUp(), r.kafka.logs[0]
		m.Mirror.Settings = &mirrorpb.Settings{FreshnessMs: 20_000}
		l.append(5, 10)
		r.pass(time.Second)
		l.elect(12)
		r.pass(30 * time.Second)
		r.same(m)
		r.expect(m.progress.Partitions[0].GetSourceEnd() == 12 && m.progress.Partitions[0].LagMs == 0, "%v", m.progress)
	})
}

func TestMissedTombstones(t *testing.T) {
	for _, c := range []struct {
		name    string
		away    time.Duration
		removed int64
		others  bool // have kept the mirror complete
		stop    string
	}{
		{"briefly behind", 10 * time.Second, 1, false, ""},
		{"nothing removed", time.Minute, 0, false, ""},
		{"only this agent was away", time.Minute, 1, true, ""},
		{"behind for too long", time.Minute, 1, false, "tombstones"},
	} {
		t.Run(c.name, func(t *testing.T) {
			scenario(t, func(r *rig) {
				m, l := r.caughtUp(), r.kafka.logs[0]
				m.Config = map[string]string{"cleanup.policy": "compact", "delete.retention.ms": "30000"}
				r.pass(time.Minute)
				r.kafka.down = errors.New("silent")
				r.pass(c.away)
				if c.others {
					m.positions[0].CompleteAt = time.Now().UnixMilli()
				}
				r.kafka.down, l.end = nil, l.end+c.removed
				l.append(3, 10)
				r.pass(10 * time.Second)
				r.says(m, "", c.stop)
				r.expect((len(m.offsets[0]) == 13) == (c.stop == ""), "the mirror has %v", m.offsets[0])
			})
		})
	}
}

func TestTheSourceOfAPromotedMirrorIsOnlyWatched(t *testing.T) {
	scenario(t, func(r *rig) {
		m := r.caughtUp()
		m.Mirror.State = mirrorpb.State_STATE_PROMOTED
		r.kafka.logs[0].append(3, 10)
		r.pass(5 * time.Second)
		r.expect(m.progress.Partitions[0].GetSourceEnd() == 13 && r.shares[0].puts == 1, "%v, %+v", m.progress, r.shares[0])
		r.kafka.logs = append(r.kafka.logs, &fakeLog{})
		r.pass(5 * time.Second)
		r.says(m, "", "")
		r.kafka.id = topic.ID{}
		r.pass(time.Minute)
		r.says(m, "", "")
	})
}

func TestTwoTruncationsOfWhatIsNotPlacedStopNothing(t *testing.T) {
	scenario(t, func(r *rig) {
		m, l := r.caughtUp(), r.kafka.logs[0]
		m.Mirror.Settings = &mirrorpb.Settings{FreshnessMs: 60_000}
		l.append(5, 10)
		r.pass(time.Second)
		l.elect(14)
		l.append(1, 10)
		l.batches[14][16] = 1 // so the second pass doesn't catch up
		r.pass(5 * time.Second)
		l.elect(12)
		r.pass(90 * time.Second)
		r.same(m)
	})
}

// Before Kafka 3.1 a fetch goes by names. A mirror of the new topic could get the records that were asked for at the old one's offset.
func TestAMirrorFetchesNothingOnceItsSourceHasASuccessor(t *testing.T) {
	scenario(t, func(r *rig) {
		m, fetches := r.caughtUp(), 0
		r.kafka.id[1] = 1
		r.pass(2 * time.Second)
		r.kafka.onFetch = func() { fetches++ }
		r.pass(5 * time.Second)
		r.says(m, "another topic id", "")
		r.expect(fetches == 0, "%d fetches", fetches)
	})
}
