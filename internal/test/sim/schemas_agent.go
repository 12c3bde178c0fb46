package sim

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/produce"
)

// schemaAgent is a writer with its clients. They use any id that may exist, also those that are hidden from them.
type schemaAgent struct {
	s       *schemas
	name    string
	group   int
	old     bool         // it knows nothing of schemas
	target  *schemaAgent // of its relayed batches, or nil
	session uint64

	writer    *produce.Writer
	checker   *record.Checker
	collector tagset.Collector
	objects   map[uint64][]byte // by sequence
}

// levelWithoutSchemas is the last feature level of agents that note nothing.
const levelWithoutSchemas = 3

// startAgents replaces all agents.
func (s *schemas) startAgents() {
	first := &schemaAgent{}
	s.agents = []*schemaAgent{first, {target: first}, {group: 1}, {group: 1, old: true}}
	for i, a := range s.agents {
		a.s, a.name, a.objects, a.checker = s, fmt.Sprintf("agent-%c", 'A'+i), map[uint64][]byte{}, record.NewChecker(1<<20, 1)
		q := &controlpb.LoginRequest{Agent: a.name, Group: schemaGroups[a.group], Roles: []string{controlpb.RoleProduce}, FeatureLevel: state.FeatureLevel}
		if a.old {
			q.FeatureLevel = levelWithoutSchemas
		}
		login := &controlpb.LoginCommand{Request: q, GossipKey: make([]byte, 32), Identity: "spiffe://sim/" + q.GetGroup(), Binding: q.GetGroup()}
		a.session = s.must(&controlpb.Command{Op: &controlpb.Command_Login{Login: login}}).Login.GetSession()
		config := produce.Default()
		config.Relay, config.ResendAfter = a.target != nil, 100*time.Millisecond
		a.writer = produce.NewWriter(config, func() (n segment.Nonce) {
			binary.BigEndian.PutUint64(n[4:], s.w.rng.Uint64())
			return n
		})
		a.after(0, func(now produce.Now) {
			a.writer.Start(now)
			a.writer.SessionStarted(now, produce.Session{ID: a.session, Incarnation: s.limits.Meta.Incarnation, Cluster: clusterName, Group: q.GetGroup()})
			a.writer.StreamUp(now, a.session)
			a.tick(now)
		})
	}
}

func (a *schemaAgent) caller() access.Caller {
	return access.Caller{Session: a.session, Agent: a.name, Group: schemaGroups[a.group], Roles: []string{controlpb.RoleProduce}, Binding: schemaGroups[a.group]}
}

// after gives the writer an input, unless the agent has been replaced by then.
func (a *schemaAgent) after(d time.Duration, input func(produce.Now)) {
	w := a.s.w
	w.after(d, "input", func() {
		if !slices.Contains(a.s.agents, a) {
			return
		}
		input(produce.Now{At: w.now, Unix: w.unix()})
		for _, e := range a.writer.Effects(nil) {
			a.carryOut(e)
		}
	})
}

func (a *schemaAgent) tick(now produce.Now) {
	w := a.s.w
	a.writer.Tick(now)
	switch t := w.rng.IntN(schemaTopics); {
	case w.chance(0.001):
		w.saw("more tags than a commit takes")
		for range 90 {
			a.write(now, t, 100)
		}
	case w.chance(0.01): // more than a row takes
		for range 3 {
			a.write(now, t, 70)
		}
	case w.chance(0.5):
		for range 1 + w.rng.IntN(3) {
			a.write(now, t, 0)
		}
	}
	if !w.quiet || slices.ContainsFunc(a.s.agents, func(a *schemaAgent) bool { return a.writer.Unanswered() > 0 }) {
		a.after(w.between(10*time.Millisecond, 150*time.Millisecond), a.tick)
	}
}

// anyTag returns a prefix, or nothing.
func (a *schemaAgent) anyTag(t *topic.Topic) string {
	switch rng := a.s.w.rng; {
	case rng.IntN(4) > 0:
		return ""
	case t.Registry != "" && rng.IntN(2) == 0:
		return string(schema.AppendID(nil, 1+rng.Int32N(outsideIDs)))
	case t.Registry != "" && rng.IntN(4) == 0:
		guid := outsideGUID(1 + rng.IntN(outsideIDs))
		return "\x01" + string(guid[:])
	case rng.IntN(3) == 0:
		guid := guidOf(rng.IntN(schemaTexts))
		return "\x01" + string(guid[:])
	default:
		return string(schema.AppendID(nil, schema.FirstID+rng.Int32N(schemaTexts)))
	}
}

// firstNoise is above the ids of all texts.
const firstNoise = schema.FirstID + 1000

// write does what the handler does with a batch. Some of its records are noise that looks like ids.
func (a *schemaAgent) write(now produce.Now, at, noise int) {
	w, t := a.s.w, a.s.state.WithSchemas(a.s.facts.topics[at])
	o := recordtest.Options{Time: now.Unix, Idempotent: w.chance(0.3), ProducerID: int64(a.s.number())}
	for range 1 + w.rng.IntN(3) {
		var headers []recordtest.Pair
		if w.chance(0.3) {
			headers = []recordtest.Pair{{Key: schema.KeyHeader, Value: a.anyTag(&t)}, {Key: schema.ValueHeader, Value: a.anyTag(&t)}}
			headers = headers[w.rng.IntN(2) : 1+w.rng.IntN(2)] // one, both or none
		}
		o.Pairs, o.Headers = append(o.Pairs, recordtest.Pair{Key: a.anyTag(&t) + "key", Value: a.anyTag(&t) + "a value of some length"}), append(o.Headers, headers)
	}
	for range noise {
		id := string(schema.AppendID(nil, firstNoise+w.rng.Int32N(1<<20)))
		o.Pairs = append(o.Pairs, recordtest.Pair{Key: id, Value: id})
	}
	b := &produce.Batch{Share: schemaShare, Partition: topic.Partition{Topic: t.ID, Index: w.rng.Int32N(2)}, Bytes: recordtest.Batch(o), NoAcks: a.target != nil}
	if _, err := a.checker.Visit(b.Bytes, a.collector.Begin(&t)); err != nil {
		w.violated("a valid batch was refused: %v", err)
	}
	if !a.old {
		b.Tags, _ = a.collector.End()
	}
	if !o.Idempotent && !b.NoAcks && w.chance(0.2) {
		conn := pipeline.NewConn(new(pipeline.Budget))
		b.Turn = conn.ArrivePlain()
		conn.Close() // so the commit leaves the batch out
	}
	a.writer.Append(now, b)
}

func (a *schemaAgent) carryOut(e produce.Effect) {
	w := a.s.w
	switch e.Kind {
	case produce.Upload:
		a.objects[e.Put.Object.ID.Sequence] = slices.Concat(e.Put.Sealed.Body...)
		result := produce.PutStored
		if w.chance(0.05) {
			result = produce.PutInvalid
		}
		a.after(w.between(0, 300*time.Millisecond), func(now produce.Now) { a.writer.PutDone(now, e.Put.Object.Nonce, result) })
	case produce.Send:
		a.after(time.Millisecond, func(now produce.Now) {
			if w.chance(0.1) {
				return
			}
			if reply := a.s.commit(a, e.Commit); !w.chance(0.1) {
				a.writer.Reply(now, &reply)
			}
		})
	case produce.OpenLink:
		a.after(time.Millisecond, a.writer.LinkUp)
	case produce.Relay:
		w.saw("tags relayed")
		answered := func(answer produce.Answer) {
			a.after(time.Millisecond, func(now produce.Now) { a.writer.Relayed(now, e.Batch, &answer) })
		}
		b := &produce.Batch{Ref: answered, Share: schemaShare, Partition: e.Batch.Partition, Bytes: e.Batch.Bytes, Tags: e.Batch.Tags}
		a.target.after(time.Millisecond, func(now produce.Now) { a.target.writer.Append(now, b) })
	case produce.Respond:
		if answered, relayed := e.Batch.Ref.(func(produce.Answer)); relayed {
			answered(e.Answer)
		}
	}
}
