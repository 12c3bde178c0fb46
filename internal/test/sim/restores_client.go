package sim

import (
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// restoreAgent is a client with its own agent. It has one request in flight.
type restoreAgent struct {
	r           *restores
	name        string
	at          *leader // the leader that it talks to
	session     uint64
	incarnation uint32
	sequence    uint64                   // of the last commit
	commit      *controlpb.CommitRequest // unanswered
	asked       time.Duration
	asking      int // the request whose response counts
}

const askedAgain = 2 * time.Second

// restoreClient is an idempotent producer. It has one batch in flight, and retries it until it gets a response.
type restoreClient struct {
	restoreAgent
	partition topic.Partition
	producer  int64
	next      int32 // producer sequence

	batch   int              // its number; 0: none
	objects []segment.Object // with the batch
	lastAck time.Duration
}

func (c *restoreClient) run() {
	w := c.r.w
	w.after(w.between(50*time.Millisecond, 500*time.Millisecond), "client", func() {
		if c.ready() {
			c.act()
		}
		c.run()
	})
}

// ask proposes a command to the leader that the client reaches. An answer may be lost.
func (c *restoreAgent) ask(command *controlpb.Command, done func(state.Result)) {
	w := c.r.w
	c.asked = w.now
	c.asking++
	mine := c.asking
	c.at.sched.do(func() {
		c.at.propose(command, func(result state.Result) {
			if w.chance(0.05) {
				return
			}
			w.after(w.between(time.Millisecond, 5*time.Millisecond), "answer", func() {
				if c.asking == mine {
					c.asked = 0
					done(result)
				}
			})
		})
	})
}

// ready reports whether the client can send a request. If it has no session, it logs in first.
func (c *restoreAgent) ready() bool {
	w := c.r.w
	if c.asked != 0 && w.now-c.asked < askedAgain {
		return false
	}
	if c.at == nil || !c.at.up || (c.r.leader.up && w.chance(0.05)) {
		c.at = c.r.leader // an old leader may keep running, and keep its clients
	}
	if c.at.up && c.session == 0 {
		c.ask(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
			Request: &controlpb.LoginRequest{
				Agent: c.name, Group: groupName, Roles: []string{controlpb.RoleProduce}, FeatureLevel: state.FeatureLevel,
			},
			GossipKey: make([]byte, 32),
		}}}, func(r state.Result) {
			if r.Login != nil {
				c.session, c.incarnation, c.sequence = r.Login.GetSession(), r.Login.GetIncarnation(), 0
			}
		})
		return false
	}
	return c.at.up
}

func (c *restoreClient) act() {
	switch {
	case c.producer == 0:
		c.ask(&controlpb.Command{Op: &controlpb.Command_InitProducer{InitProducer: &controlpb.InitProducerCommand{ProducerId: -1, Epoch: -1, Group: groupName}}},
			func(r state.Result) { c.producer, c.next = r.ProducerID, 0 })
	case c.commit != nil:
		c.send() // retry at the current leader
	default:
		c.store()
		c.send()
	}
}

// store stores the batch in a new object.
func (c *restoreClient) store() {
	if c.batch == 0 {
		c.r.batches++
		for c.r.batches%len(c.r.clients) != slices.Index(c.r.clients, c) {
			c.r.batches++ // the number identifies the batch's owner
		}
		c.batch, c.objects = c.r.batches, nil
	}
	c.objects = append(c.objects, c.put(c.batch, &segment.Row{Partition: c.partition, Producer: segment.Producer{ID: c.producer, First: c.next}}))
}

// put stores an object with a batch, whose commit is then due. number identifies the batch in r.data.
func (c *restoreAgent) put(number int, row *segment.Row) segment.Object {
	w := c.r.w
	o := segment.Object{Share: shareTopics[0].share, Group: groupName, ID: segment.ID{Incarnation: c.incarnation, Session: c.session, Sequence: c.sequence + 1}}
	for i := range o.Nonce {
		o.Nonce[i] = byte(w.rng.Uint32())
	}
	row.Position, row.Length, row.Records, row.MaxTimestamp = 50, 100, 2, w.unix()
	row.Producer.Last, row.Producer.Order = row.Producer.First+1, segment.Lowest // it has one batch in flight
	m := segment.Manifest{Size: 1000, Rows: []segment.Row{*row}}
	c.r.manifests[number], c.r.data[o] = m, number
	secret := w.secretFor(c.at.state, o.Share)
	w.noteSecret(o.Nonce, secret)
	c.commit = &controlpb.CommitRequest{
		Session: c.session, Share: o.Share, Sequence: o.ID.Sequence, After: c.sequence, Acked: c.sequence, Nonce: o.Nonce[:], Manifest: segment.AppendManifest(nil, &m),
		Order: segment.EncodeOrder(m.Rows), Secret: secret.Bytes(),
	}
	return o
}

func (c *restoreClient) send() {
	at := c.at
	c.place(func(a segment.Answer) { c.answered(at, a) })
}

// place commits the batch that was stored last.
func (c *restoreAgent) place(answered func(segment.Answer)) {
	c.ask(&controlpb.Command{Op: &controlpb.Command_Commit{Commit: c.commit}}, func(r state.Result) {
		reply := r.Reply
		if reply.Outcome != segment.Answered {
			c.r.w.saw("session over after a restore")
			c.session, c.commit = 0, nil
			return
		}
		c.sequence, c.commit = reply.Sequence, nil
		answered(reply.Answers[0])
	})
}

func (c *restoreClient) answered(at *leader, a segment.Answer) {
	w := c.r.w
	if a.Verdict == segment.Refused {
		if a.Code == kafka.OutOfOrderSequenceNumber {
			w.violated("I5: %s gets 45 for its only batch, %d", c.name, c.batch)
		}
		w.saw("refused after a restore")
		return
	}
	object, there := at.at(c.partition, a.Offset)
	logStart, _, _ := at.state.Ends(c.partition)
	switch {
	case a.Offset < logStart: // deleted meanwhile
	case !there || !slices.Contains(c.objects, object):
		w.violated("I3: batch %d of %s is acknowledged at %d, where there is %v", c.batch, c.name, a.Offset, object)
	default:
		c.r.acked = append(c.r.acked, acked{w.now, c.partition, a.Offset, object, at.processes})
	}
	c.lastAck, c.batch = w.now, 0
	if c.next += 2; w.chance(0.2) {
		c.producer = 0 // another process
	}
}
