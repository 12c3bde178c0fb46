package control

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// withLateRecords returns a pair that has failed over, and has a mirror of Kafka that has done so too. No command can make such a state.
func withLateRecords(t *testing.T) *State {
	b := newLateBed(t, nil)
	for _, share := range []string{"default", "acme", "more"} {
		b.MoveShare(share, "mem://eu")
	}
	b.ok(pairing(bucketAt("mem://us", "")))
	b.write("orders", 10)
	return b.failOver().State
}

// pair generates a change of the pair, or ends the session of an agent that is too old for one.
func (c *generator) pair(s *State, cmd *controlpb.Command) {
	p := &controlpb.PairCommand{}
	switch k := c.n(20); {
	case s.Pair() == nil && k < 12:
		cmd.Op = &controlpb.Command_EndSession{EndSession: &controlpb.EndSessionRequest{
			Session: c.activeSession(s, func(x *session) bool { return x.level < pairLevel }),
		}}
		return
	case s.Pair() == nil, k < 8:
		p = pairing(bucketAt(c.one("mem://us", "mem://eu", "mem://third", "s3://other", ""), ""))
		for range c.n(3) {
			p.GetPut().Shares = append(p.GetPut().Shares, pairedShare(c.one("other", "other", "more", "default"), c.one("mem://second", "mem://third", ""), ""))
		}
		p.GetPut().MaxLagMs = int64(c.n(100_000)) - 1000
	case k < 18:
		p.Change = &controlpb.PairCommand_Progress{Progress: &controlpb.CopyProgress{
			Since: s.Pair().GetSince() - int64(c.n(5)/4), DeletedUntil: c.now + 1000 - int64(c.n(100_000)),
		}}
	case k < 19:
		p.Change = &controlpb.PairCommand_Remove{Remove: true}
	}
	cmd.Op = &controlpb.Command_Pair{Pair: p}
}

// activeSession returns the newest session that matches, or else any.
func (c *generator) activeSession(s *State, which func(*session) bool) uint64 {
	for _, id := range slices.Backward(s.sessions.active.Keys()) {
		if x, _ := s.sessions.byID.Get(id); which(x) {
			return id
		}
	}
	return c.session(s)
}

// late generates the commands of isthmus recover. Its agent is that of withLateRecords.
func (c *generator) late(s *State, cmd *controlpb.Command) {
	q, group := &controlpb.ChangeLateRequest{Topic: c.lateTopic(s), DespiteErasures: c.n(2) == 0}, s.names.IDs["export"]
	r := s.Recovery(q.GetTopic().GetOrigin())
	switch k := c.n(100); {
	case k < 5:
		cmd.Op = &controlpb.Command_Login{Login: &controlpb.LoginCommand{GossipKey: []byte("key"), Request: &controlpb.LoginRequest{
			Agent: "recover", Group: "export", Roles: []string{controlpb.RoleProduce}, FeatureLevel: FeatureLevel,
		}}}
		return
	case k < 15:
		cmd.Op = &controlpb.Command_InitProducer{InitProducer: &controlpb.InitProducerCommand{Group: "export", ProducerId: -1, Epoch: -1}}
		return
	case k < 50:
		agent := c.activeSession(s, func(x *session) bool { return x.group == group })
		cmd.Op = &controlpb.Command_Commit{Commit: c.commitOf(s, agent, c.one("default", "acme"))}
		return
	case k < 51:
		q.DiscardFork = s.Meta().Incarnation - uint32(c.n(3))
	case k < 56: // discards records
	case k < 65, r.GetProducer() == 0:
		q.Producer = ownedID(max(s.issuer.next-1-int64(c.n(3)), 0), group)
	default:
		q.Producer = c.producerOf(r)
	}
	for range c.n(3) {
		step := &controlpb.RecoveryStep{Index: int32(c.n(8)/6 - c.n(30)/29)}
		step.Next = stepOf(r, step.GetIndex()).GetNext() + int64(c.n(8)) - 1
		for end := step.GetNext(); c.n(4) > 0; step.Ends = append(step.Ends, end) {
			end += int64(c.n(30)) - 1
		}
		q.Steps = append(q.Steps, step)
	}
	cmd.Op = &controlpb.Command_Late{Late: q}
}

// lateTopic names a topic at Kafka, or of an earlier incarnation. It need not exist here.
func (c *generator) lateTopic(s *State) *controlpb.LateTopic {
	if t, exists := s.TopicByName("carts"); exists && c.n(3) == 0 {
		if same, _ := s.LateOfMirror(t.ID, nil); same != nil {
			return same
		}
	}
	name := c.one("orders", "orders", "t1", "t4")
	t, _ := s.TopicByName(name)
	return &controlpb.LateTopic{
		Origin: &controlpb.LateOrigin{Incarnation: s.Meta().Incarnation - uint32(c.n(8)+6)/7, TopicId: t.ID[:]}, Name: name, Share: "default",
	}
}

// producerOf returns the producer of a recovery, or now and then one that it has replaced.
func (c *generator) producerOf(r *controlpb.Recovery) int64 {
	if fenced := r.GetFenced(); len(fenced) > 0 && c.n(6) == 0 {
		return fenced[c.n(len(fenced))]
	}
	return r.GetProducer()
}

// recoverer returns a producer of late records for a topic, or 0.
func (c *generator) recoverer(s *State, id topic.ID) int64 {
	keys := s.late.byTarget[id]
	if len(keys) == 0 {
		return 0
	}
	r, _ := s.late.recoveries.Get(keys[c.n(len(keys))])
	return c.producerOf(r)
}

// TestI4PairsAndLateRecordsSurviveSnapshots is TestI4ReplayEqualsLive for a cluster that fails over now and then.
func TestI4PairsAndLateRecordsSurviveSnapshots(t *testing.T) {
	reached := map[string]int{}
	for seed := range uint64(12) {
		live, c := withLateRecords(t), newGenerator(seed)
		again := restored(t, snapshotOf(t, live), live.Limits())
		for step := range 500 {
			cmd, before := c.command(live), live.late.recoveries.Values()
			if k := c.n(10); k < 2 {
				c.pair(live, cmd)
			} else if k < 7 {
				c.late(live, cmd)
			}
			want, got := live.Apply(cmd), again.Apply(proto.CloneOf(cmd))
			if fmt.Sprintf("%+v", want) != fmt.Sprintf("%+v", got) {
				t.Fatalf("seed %d step %d: %v\nlive  %+v\nagain %+v", seed, step, cmd, want, got)
			}
			if want.Code == 0 {
				reached[kindOfChange(cmd, !slices.Equal(before, live.late.recoveries.Values()))]++
			}
			if live.Pair() != nil && c.n(100) == 0 {
				for _, s := range []*State{live, again} {
					s.SwapBuckets(&controlpb.Failover{Incarnation: s.Meta().Incarnation})
					s.BeginIncarnation(s.Meta().Incarnation+1, Origin{Copied: true, FailoverAt: c.now}, func() []byte { return []byte("new key") })
				}
				reached["failover"]++
			}
			if step%25 == 24 {
				saved := snapshotOf(t, again)
				if !bytes.Equal(saved, snapshotOf(t, live)) {
					t.Fatalf("seed %d: the states differ after step %d", seed, step)
				}
				again = restored(t, saved, live.Limits())
				compareStates(t, fmt.Sprintf("seed %d step %d", seed, step), live, again)
				checkDense(t, live)
			}
		}
	}
	for _, what := range []string{"put", "progress", "remove", "failover", "discard a fork", "discard", "recover from Kafka", "recover from a fork", "place"} {
		if reached[what] < 3 {
			t.Errorf("%s has succeeded %d times", what, reached[what])
		}
	}
}

func kindOfChange(cmd *controlpb.Command, recoveriesChanged bool) string {
	switch pair, late := cmd.GetPair(), cmd.GetLate(); {
	case pair.GetPut() != nil:
		return "put"
	case pair.GetProgress() != nil:
		return "progress"
	case pair.GetRemove():
		return "remove"
	case cmd.GetCommit() != nil && recoveriesChanged:
		return "place"
	case late == nil:
		return "other"
	case late.GetDiscardFork() != 0:
		return "discard a fork"
	case late.GetProducer() == 0:
		return "discard"
	case late.GetTopic().GetOrigin().GetIncarnation() == 0:
		return "recover from Kafka"
	}
	return "recover from a fork"
}
