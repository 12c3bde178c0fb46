package control

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// generator generates random commands of every kind. Most are valid, so that they reach deep into the code. It
// reads the state to choose useful arguments.
type generator struct {
	rng *rand.Rand
	now int64
	ids byte

	sent map[topic.Partition]segment.Producer // the last batch with a producer id, which may come again
}

func newGenerator(seed uint64) *generator {
	return &generator{rng: rand.New(rand.NewPCG(seed, 1)), now: 1_000_000, sent: map[topic.Partition]segment.Producer{}}
}

func (c *generator) n(n int) int             { return c.rng.IntN(n) }
func (c *generator) one(of ...string) string { return of[c.n(len(of))] }

func (c *generator) topicID(s *State) []byte {
	var ids []topic.ID
	s.EachTopic(func(t topic.Topic) bool { ids = append(ids, t.ID); return true })
	if c.n(20) == 0 {
		return []byte{1, 2, 3}[:c.n(4)]
	}
	id := ids[c.n(len(ids))]
	return id[:]
}

func (c *generator) command(s *State) *controlpb.Command {
	switch c.n(12) {
	case 0:
		c.now += int64(c.n(120_000))
	case 1:
		c.now -= int64(c.n(10_000))
	case 2:
		c.now += int64(c.n(3)) * 3_600_000
	default:
		c.now += int64(c.n(50))
	}
	cmd := &controlpb.Command{Time: c.now}
	if c.n(10) == 0 {
		c.access(s, cmd)
		return cmd
	}
	if c.n(7) == 0 {
		c.jobs(s, cmd)
		return cmd
	}
	if c.n(8) == 0 {
		c.transaction(s, cmd)
		return cmd
	}
	if s.rules >= 8 && c.n(12) == 0 {
		cmd.Op = c.clientRules()
		return cmd
	}
	if s.rules >= 8 && c.n(12) == 0 {
		c.sharing(s, cmd)
		return cmd
	}
	if s.rules >= 8 && c.n(12) == 0 {
		cmd.Op = c.users()
		return cmd
	}
	if s.rules >= 9 && c.n(12) == 0 {
		c.tables(s, cmd)
		return cmd
	}
	if s.rules >= 18 && c.n(25) == 0 {
		c.erasure(s, cmd)
		return cmd
	}
	if s.rules >= 18 && c.n(40) == 0 {
		c.pair(s, cmd)
		return cmd
	}
	if s.rules >= 18 && c.n(40) == 0 {
		c.late(s, cmd)
		return cmd
	}
	if s.rules >= 9 && c.n(20) == 0 {
		cmd.Op = c.resourceConfig()
		return cmd
	}
	if s.rules >= 10 && c.n(40) == 0 {
		cmd.Op = c.labels()
		return cmd
	}
	if s.rules >= 10 && c.n(20) == 0 {
		cmd.Op = c.schemas(s)
		return cmd
	}
	if s.rules >= 9 && c.n(30) == 0 {
		cmd.Op = c.tableLogin()
		return cmd
	}
	switch k := c.n(100); {
	case k < 45:
		cmd.Op = &controlpb.Command_Commit{Commit: c.commit(s)}
	case k < 52:
		cmd.Op = &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}
	case k < 57:
		cmd.Op = &controlpb.Command_Login{Login: c.login(s)}
	case k < 59:
		cmd.Op = &controlpb.Command_EndSession{EndSession: &controlpb.EndSessionRequest{Session: c.session(s)}}
	case k < 64:
		c.ids++
		id := topic.ID{c.ids, 7}
		cmd.Op = &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
			Group: c.one("", "prod", "analytics"), ReplicationFactor: int32(c.n(40)),
			Name: c.one("t1", "t.2", "t_2", "t4", "bad name"), Id: id[:], Partitions: int32(c.n(5)), Share: c.one("default", "default", "other"),
			Config: map[string]string{"retention.ms": fmt.Sprint(c.n(4) * 600_000), "retention.bytes": fmt.Sprint(c.n(4)*2000 - 1)},
		}}
	case k < 66:
		cmd.Op = &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: c.topicID(s)}}
	case k < 68:
		cmd.Op = &controlpb.Command_CreatePartitions{CreatePartitions: &controlpb.CreatePartitionsCommand{Id: c.topicID(s), Partitions: int32(c.n(9))}}
	case k < 70:
		cmd.Op = &controlpb.Command_AlterTopicConfig{AlterTopicConfig: &controlpb.AlterTopicConfigCommand{
			Id: c.topicID(s), Config: map[string]string{"retention.ms": c.one("1000", "60000000", "-1", "x")},
		}}
	case k < 78:
		cmd.Op = &controlpb.Command_InitProducer{InitProducer: &controlpb.InitProducerCommand{
			ProducerId: c.producerID(s, int64(c.n(12))-4), Epoch: int32(c.n(4)) - 1, Group: c.one("", "prod", "prod", "analytics"),
		}}
	case k < 84:
		cmd.Op = &controlpb.Command_CommitOffsets{CommitOffsets: c.offsets(s)}
	case k < 86:
		cmd.Op = &controlpb.Command_DeleteOffsets{DeleteOffsets: &controlpb.DeleteOffsetsCommand{
			Group: c.group(), Partitions: []*controlpb.Partition{{TopicId: c.topicID(s), Index: int32(c.n(3))}},
		}}
	case k < 88:
		cmd.Op = &controlpb.Command_ConsumerGroup{ConsumerGroup: c.consumerGroup()}
	case k < 91:
		cmd.Op = &controlpb.Command_SyncGroup{SyncGroup: c.sync()}
	case k < 92:
		cmd.Op = &controlpb.Command_DeleteGroup{DeleteGroup: &controlpb.DeleteGroupCommand{Group: c.group()}}
	case k < 94:
		e := &controlpb.ElectCommand{Term: uint64(c.n(100)), Frozen: c.n(4) == 0, Rules: uint32(c.n(Rules + 1)), Node: c.one("", "n1", "n2")}
		if c.n(3) == 0 {
			e.Limits = &controlpb.StateLimits{MaxProducers: int64(c.n(20)), AnswersKeptMs: int64(c.n(1_000_000)), OffsetsRetentionMs: int64(c.n(50_000_000))}
		}
		cmd.Op = &controlpb.Command_Elect{Elect: e}
	case k < 97:
		cmd.Op = &controlpb.Command_ConfirmClock{ConfirmClock: &controlpb.ConfirmClockCommand{}}
	case k < 99:
		cmd.Op = &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: c.one("default", "default", "other", "!")}}}
	}
	return cmd
}

// producerID returns an id of a group or of nobody, with a number close to an issued one.
func (c *generator) producerID(s *State, number int64) int64 {
	if c.n(2) == 0 && number >= 0 {
		number = s.issuer.next - number
	}
	if c.n(3) == 0 || len(s.names.ByID) == 0 || number < 0 {
		return number
	}
	return ownedID(number, uint16(c.n(len(s.names.ByID)+1)))
}

func (c *generator) login(s *State) *controlpb.LoginCommand {
	l := &controlpb.LoginCommand{GossipKey: []byte("key"), Request: &controlpb.LoginRequest{
		Agent: c.one("a", "b", "c", "d", "e", ""), Group: c.one("prod", "prod", "analytics", "*"), Roles: []string{c.one("produce", "produce", "fetch", "jobs")}, FeatureLevel: uint32(c.n(4)),
		Zone: "zone", KafkaAddress: "kafka", GossipAddress: "gossip", PeerAddress: "peer", Version: "version",
	}}
	if s.Pair() != nil && c.n(4) > 0 { // a pair refuses older agents
		l.Request.FeatureLevel = FeatureLevel
	}
	if names := namesIn(s, "config.bindings"); len(names) > 0 && c.n(4) > 0 {
		b, _ := s.Binding(names[c.n(len(names))])
		l.Binding, l.Identity = b.GetName(), "somebody"
		l.Request.Group, l.Request.Roles = b.GetGroup(), b.GetRoles()
	}
	return l
}

// access generates a change of the access config, a used join token, a step of a key rotation, or an audit
// event.
func (c *generator) access(s *State, cmd *controlpb.Command) {
	until := int64(0)
	if c.n(2) == 0 {
		until = c.now + int64(c.n(4_000_000)) - 1000
	}
	group, share, hash := c.one("prod", "analytics"), c.one("default", "other"), bytes.Repeat([]byte{byte(c.n(4))}, hashBytes)
	ch := &controlpb.WallChange{}
	switch k := c.n(32); {
	case k < 3:
		ch.Change = &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: share, Bucket: "mem://", Region: c.one("", "eu", "!"), Roles: []*controlpb.ShareRole{
			{Group: group, Role: c.one("produce", "fetch", "table", "x"), RoleArn: c.one("", "arn:aws:iam::1:role/r"), ExternalId: "e"},
		}}}
	case k < 6:
		ch.Change = &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: group, Roles: []string{"fetch", "produce"}[:c.n(3)], Zones: []string{"z"}, Note: "n",
			Quota: &controlpb.Quota{BytesIn: 1, ProducerIds: int64(c.n(4)), Partitions: int64(c.n(9)) - 1}}}
		if g := ch.GetPutGroup(); c.n(2) == 0 {
			g.Budgets, g.TopicPrefixes = &controlpb.Budgets{}, []string{c.one("t", "t.", "t_2", "u")}[:c.n(2)]
			for _, n := range access.BudgetFields(g.Budgets) {
				if c.n(3) == 0 {
					*n = new(int64(c.n(6)))
				}
			}
		}
	case k < 13:
		ch.Change = &controlpb.WallChange_PutGrant{PutGrant: &controlpb.Grant{Name: c.one("g1", "g2", "g3", "g4", "g5"), Group: group, Share: share, Access: c.one("produce", "produce", "fetch"),
			Topic: c.one("", "", "t", "t1"), Prefix: c.n(3) == 0, Create: c.n(4) == 0, Until: until}}
		if s.rules >= 9 && c.n(5) == 0 {
			ch.GetPutGrant().Access = controlpb.AccessTable
		}
	case k < 15:
		ch.Change = &controlpb.WallChange_RemoveGrant{RemoveGrant: c.one("g1", "g2", "g3", "g4", "g5")}
	case k < 20:
		b := &controlpb.Binding{Name: c.one("root", "agents", "readers"), Admin: c.n(2) == 0, Match: &controlpb.Match{Method: access.MethodMTLS, Uri: c.one("spiffe://x/a", "spiffe://x/b")}}
		if c.n(3) > 0 {
			b.Group, b.Roles, b.IdPrefixes, b.MaxAgents = group, []string{"fetch", "produce"}[:c.n(3)], []string{group + "-"}, int32(c.n(3))
			b.Shares = []string{"default", "other"}[:c.n(3)]
		} else if c.n(2) == 0 {
			b.View, b.Own, b.Member = c.n(2) == 0, []string{"default", "other"}[:c.n(3)], []string{group}[:c.n(2)]
			b.Match = &controlpb.Match{Method: access.MethodSSO, Issuer: "https://x", Claim: "groups", Subject: group}
		}
		ch.Change = &controlpb.WallChange_PutBinding{PutBinding: b}
	case k < 24:
		ch.Change = &controlpb.WallChange_RemoveBinding{RemoveBinding: c.one(append(namesIn(s, "config.bindings"), "nobody")...)}
	case k < 25:
		ch.Change = &controlpb.WallChange_PutJoinToken{PutJoinToken: &controlpb.JoinToken{Hash: hash, Until: until, Group: group, Roles: []string{"fetch"}, IdPrefixes: []string{"*"}}}
		ch.GetPutJoinToken().Host = c.one("", "kafka1.example", "*.example")
	case k < 26:
		cmd.Op = &controlpb.Command_ConsumeToken{ConsumeToken: &controlpb.ConsumeTokenCommand{Hash: hash, Agent: c.one("a", "b", ""), Uri: c.one("spiffe://x/j", "spiffe://x/k", "")}}
		return
	case k < 27:
		keys, _ := s.GossipKeys(group)
		cmd.Op = &controlpb.Command_RotateKeys{RotateKeys: &controlpb.RotateKeysCommand{Group: group, Epoch: keys.GetEpoch() - uint64(c.n(2))}}
		return
	case k < 28:
		cmd.Op = &controlpb.Command_Audit{Audit: &controlpb.AuditCommand{Events: []*controlpb.AuditEvent{{Kind: "fetch", Group: group, Topic: "t1", Bytes: int64(c.n(99)), Records: 1, Grant: "g1", Detail: strings.Repeat("d", c.n(2000))}}}}
		if s.rules >= 8 && c.n(3) == 0 {
			cmd.GetAudit().Archived = uint64(c.n(int(lastEvent(s)) + 2))
		}
		return
	case k >= 30:
		cmd.Op = &controlpb.Command_Meter{Meter: c.metered(s)}
		return
	default:
		ch = []*controlpb.WallChange{
			{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: group}}, {Change: &controlpb.WallChange_RotateGroup{RotateGroup: group}},
			{Change: &controlpb.WallChange_RevokeRole{RevokeRole: &controlpb.RevokeRole{Group: group, Role: c.one("produce", "fetch")}}},
			{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: group}}, {Change: &controlpb.WallChange_RemoveShare{RemoveShare: "other"}}, {}, nil,
		}[c.n(7)]
		if s.rules >= 13 && c.n(3) == 0 {
			ch = c.roleMark(s, group)
		}
	}
	// A revoked group gets nothing, and without groups the other commands would test nothing.
	for _, r := range s.DescribeAccessConfig().GetRevocations() {
		if s.rules >= 18 && !r.GetLifted() && c.n(2) == 0 {
			ch = &controlpb.WallChange{Change: &controlpb.WallChange_RestoreGroup{RestoreGroup: &controlpb.RevokeRole{Group: r.GetGroup()}}}
		}
	}
	w := &controlpb.ChangeWallsCommand{Change: ch, Identity: "root", GossipKey: []byte("key2")}
	if c.n(8) == 0 {
		w.GossipKey = nil
	}
	cmd.Op = &controlpb.Command_ChangeWalls{ChangeWalls: w}
}

// jobs generates what concerns deleted records, deleted topics, and tasks.
func (c *generator) jobs(s *State, cmd *controlpb.Command) {
	deleted := c.topicID(s)
	if ids := s.deleted.byID.Keys(); len(ids) > 0 {
		deleted = []byte(ids[c.n(len(ids))])
	}
	task, session := uint64(c.n(3)), c.session(s)
	if numbers := s.tasks.leases.Keys(); len(numbers) > 0 && c.n(5) > 0 {
		task = numbers[c.n(len(numbers))]
		l, _ := s.tasks.leases.Get(task)
		session = l.session
	}
	if c.n(4) == 0 {
		c.fault(s, cmd, session)
		return
	}
	kind := controlpb.TaskKind(1 + c.n(3))
	switch k := c.n(20); {
	case k < 3:
		cmd.Op = &controlpb.Command_DeleteRecords{DeleteRecords: &controlpb.DeleteRecordsCommand{
			Partition: &controlpb.Partition{TopicId: c.topicID(s), Index: int32(c.n(3))}, Offset: int64(c.n(40)) - 1,
		}}
	case k < 5:
		cmd.Op = &controlpb.Command_RestoreTopic{RestoreTopic: &controlpb.RestoreTopicCommand{Id: deleted, Name: c.one("", "", "t9", "t1", "!")}}
	case k < 6:
		cmd.Op = &controlpb.Command_PurgeTopic{PurgeTopic: &controlpb.PurgeTopicCommand{Id: deleted}}
	case k < 12:
		cmd.Op = &controlpb.Command_LeaseTask{LeaseTask: &controlpb.LeaseTaskCommand{Session: session, Kind: kind, Share: c.one("default", "default", "other")}}
	case k < 14:
		o := &controlpb.StoredObject{Group: "prod", Incarnation: 1, Session: c.session(s), Sequence: uint64(c.n(9)), Nonce: bytes.Repeat([]byte{byte(c.n(5))}, 12), Size: 70}
		cmd.Op = &controlpb.Command_QueueOrphans{QueueOrphans: &controlpb.QueueOrphansCommand{Session: session, Task: task, Objects: []*controlpb.StoredObject{o}}}
	default:
		f := &controlpb.FinishTaskCommand{Session: session, Task: task, Failed: c.n(4) == 0, Claimed: c.n(2) == 0}
		if c.n(3) == 0 {
			f.Left = []uint32{uint32(c.n(3))}
		}
		if c.n(2) == 0 {
			f.Output = &controlpb.CompactedObject{Nonce: bytes.Repeat([]byte{byte(c.n(9))}, 12), Size: 4000}
			f.Ranges = c.ranges(s)
		}
		for _, e := range c.indexEntries(s, "default") {
			f.Damaged = append(f.Damaged, &controlpb.DamagedExtent{Partition: e.GetPartition(), Base: e.GetOffset(), Nonce: e.GetNonce()})
		}
		cmd.Op = &controlpb.Command_FinishTask{FinishTask: f}
	}
}

// indexEntries names some entries of a share, a few of them wrongly.
func (c *generator) indexEntries(s *State, share string) (some []*controlpb.IndexEntry) {
	for _, e := range entriesOf(s, share) {
		if c.n(4) == 0 {
			name := nameOfEntry(&e.Location)
			if c.n(8) == 0 {
				name.Offset, name.Partition.Index = int64(c.n(40))-1, int32(c.n(4))-1
			}
			some = append(some, name)
		}
	}
	return some
}

// fault generates what concerns missing objects.
func (c *generator) fault(s *State, cmd *controlpb.Command, session uint64) {
	share := c.one("default", "default", "other")
	switch entries := c.indexEntries(s, share); {
	case c.n(3) == 0 && len(entries) > 0:
		cmd.Op = &controlpb.Command_Unreadable{Unreadable: &controlpb.UnreadableRequest{Session: c.session(s), Entry: entries[0], Fault: controlpb.Fault(c.n(6) - 1)}}
	case c.n(2) == 0:
		cmd.Op = &controlpb.Command_Skip{Skip: &controlpb.SkipCommand{Share: share, Entries: slices.Concat(entries, entries), Readable: c.indexEntries(s, share)}}
	default:
		checked := &controlpb.CheckedCommand{Session: session, Share: share}
		for slot := range uint32(s.index.segments.slab.Len() + 1) {
			o := &controlpb.CheckedObject{Slot: slot, Fault: controlpb.Fault(c.n(6) - 1)}
			if int(slot) < s.index.segments.slab.Len() && c.n(2) == 0 {
				o.Nonce = slices.Clone(s.index.segments.at(slot).nonce[:])
			}
			checked.Objects = append(checked.Objects, o)
		}
		cmd.Op = &controlpb.Command_Checked{Checked: checked}
	}
}

// ranges generates the result of a compaction of a few entries in each of some partitions.
func (c *generator) ranges(s *State) (out []*controlpb.CompactedRange) {
	s.topics.byName.Scan(func(_ string, t *topicEntry) bool {
		for i, slot := range t.slots {
			p := s.index.partitions.At(slot)
			if p.entries == 0 || c.n(2) == 0 {
				continue
			}
			from := p.first(&s.index.blocks).base
			end := from
			for _, e := range p.all(&s.index.blocks) {
				if end = e.end(); c.n(3) == 0 {
					break
				}
			}
			at := topic.Partition{Topic: t.topic.ID, Index: int32(i)}
			x := &controlpb.CompactedRange{
				Partition: &controlpb.Partition{TopicId: at.Topic[:], Index: at.Index}, Base: from, Offsets: uint32(end - from),
				Records: uint32(c.n(int(end-from) + 1)), Position: 10, MaxTimestamp: int64(c.n(100)),
			}
			if x.Records > 0 {
				x.Length = uint32(1 + c.n(300))
			}
			x.Inputs, _ = s.Inputs(at, topic.Offset(from), x.Offsets)
			out = append(out, x)
		}
		return true
	})
	return out
}

func (c *generator) group() string { return c.one("g1", "g2", "g3", "g4", "") }

func (c *generator) session(s *State) uint64 {
	if s.sessions.next == 1 || c.n(30) == 0 {
		return uint64(c.n(5))
	}
	return s.sessions.next - 1 - uint64(c.n(min(4, int(s.sessions.next)-1)))
}

func (c *generator) offsets(s *State) *controlpb.CommitOffsetsCommand {
	var o controlpb.CommitOffsetsCommand
	for range c.n(4) {
		o.Offsets = append(o.Offsets, &controlpb.GroupOffset{Group: c.group(), TopicId: c.topicID(s), Partition: int32(c.n(5)) - 1,
			Offset: int64(c.n(100)), Metadata: strings.Repeat("m", c.n(8)), AgentGroup: c.one("", "prod", "analytics")})
	}
	return &o
}

func (c *generator) sync() *controlpb.SyncGroupCommand {
	g := &controlpb.SyncGroupCommand{Group: c.group(), ProtocolType: "consumer", Protocol: "range", Generation: int32(c.n(100)), AgentGroup: c.one("", "prod", "analytics")}
	for i := range c.n(3) {
		g.Members = append(g.Members, &controlpb.GroupMember{Id: fmt.Sprint("m", i), Assignment: make([]byte, c.n(20)),
			Protocols: []*controlpb.GroupProtocol{{Name: "range", Metadata: make([]byte, c.n(9))}}})
	}
	if c.n(2) == 0 {
		g.Subscription = &controlpb.Subscription{}
		for _, name := range []string{"t1", "t.2", "t4"}[c.n(4):] {
			g.Subscription.Topics = append(g.Subscription.Topics, topic.Hash(name))
		}
		slices.Sort(g.Subscription.Topics)
	}
	return g
}

func (c *generator) commit(s *State) *controlpb.CommitRequest {
	return c.commitOf(s, c.session(s), c.one("default", "default", "default", "other"))
}

func (c *generator) commitOf(s *State, session uint64, share string) *controlpb.CommitRequest {
	q := &controlpb.CommitRequest{Session: session, Share: share, Nonce: make([]byte, 12)}
	q.Nonce[0], q.Nonce[1] = byte(c.n(256)), 1
	var last uint64
	if x, ok := s.sessions.byID.Get(q.Session); ok {
		if at, ok := x.find(s.names.IDs[q.Share]); ok {
			last = x.commits[at].last
		}
	}
	q.After, q.Sequence = last, last+1
	switch c.n(12) {
	case 0: // a repeat
		q.Sequence = last - min(last, uint64(c.n(3)))
		q.After = q.Sequence - min(q.Sequence, 1)
	case 1: // skips abandoned sequences
		q.Sequence += 2
		q.Abandoned = []uint64{last + 1, last + 2}
	case 2: // out of order
		q.Sequence += uint64(c.n(3))
		q.After += uint64(c.n(2))
	}
	if c.n(2) == 0 {
		q.Acked = last - min(last, uint64(c.n(4)))
	}
	if c.n(10) == 0 {
		q.Losers = [][]byte{make([]byte, 12)}
	}
	if c.n(40) == 0 {
		q.Manifest = []byte{1, 2, 3, 4}
	} else if c.n(8) > 0 {
		m := c.manifest(s)
		q.Manifest, q.Order = segment.AppendManifest(nil, &m), segment.EncodeOrder(m.Rows)
	}
	return q
}

func (c *generator) manifest(s *State) segment.Manifest {
	var m segment.Manifest
	at := uint32(20)
	s.topics.byName.Scan(func(_ string, t *topicEntry) bool {
		for i := range len(t.slots) + 1 {
			for range c.n(4) {
				r := segment.Row{Partition: topic.Partition{Topic: t.topic.ID, Index: int32(i)}, Position: at, Length: 61 + uint32(c.n(100)),
					Records: 1 + uint32(c.n(3)), MaxTimestamp: c.now - int64(c.n(5000)), Producer: segment.Producer{ID: segment.NoProducer}}
				if t := c.transactional(s); t != nil && c.n(3) > 0 {
					c.inTransaction(s, t, &r)
				} else if c.n(2) == 0 {
					r.Producer = segment.Producer{ID: c.producerID(s, int64(c.n(8))), Epoch: int16(c.n(5) / 4), First: int32(c.n(12))}
					if id := c.recoverer(s, r.Partition.Topic); id != 0 {
						r.Producer = segment.Producer{ID: id}
					}
					if i, ok := s.producers.slots[producerKey{r.Producer.ID, c.number(s, r.Partition)}]; ok && c.n(3) > 0 {
						p := s.producers.list.At(i)
						r.Producer.Epoch, r.Producer.First = p.epoch, p.last+1
					}
					r.Producer.Last = r.Producer.First + int32(r.Records) - 1
					if again, ok := c.sent[r.Partition]; ok && c.n(3) == 0 {
						r.Producer, r.Records = again, uint32(again.Last-again.First+1)
					}
					r.Producer.Order = []segment.Order{segment.Lowest, segment.Lowest, segment.Behind}[at%3]
					c.sent[r.Partition] = r.Producer
				}
				at += r.Length
				if c.n(6) == 0 {
					at += 10
				}
				m.Rows = append(m.Rows, r)
			}
		}
		return len(m.Rows) < 40
	})
	sortRows(m.Rows)
	m.Size = at + 50
	return m
}

// transactional returns one of the transactional ids, or nil.
func (c *generator) transactional(s *State) *transactional {
	all := s.transactions.byID.Values()
	if len(all) == 0 {
		return nil
	}
	return all[c.n(len(all))]
}

// inTransaction makes a row the next batch of a transactional producer, or something that is not quite that.
func (c *generator) inTransaction(s *State, t *transactional, r *segment.Row) {
	r.Producer = segment.Producer{ID: t.producer, Epoch: t.epoch}
	if i, ok := s.producers.slots[producerKey{t.producer, c.number(s, r.Partition)}]; ok && s.producers.list.At(i).epoch == t.epoch && c.n(5) > 0 {
		r.Producer.First = s.producers.list.At(i).last + 1
	}
	r.Producer.Last = r.Producer.First + int32(r.Records) - 1
	switch c.n(9) {
	case 0:
		r.Transaction = uint64(c.n(int(s.transactions.last) + 2))
	case 1, 2, 3:
		r.Transaction = t.number
	default:
		r.Transaction = segment.EpochTransaction
	}
	if c.n(12) == 0 && r.Producer.Epoch > 0 {
		r.Producer.Epoch--
	}
}

func (c *generator) transaction(s *State, cmd *controlpb.Command) {
	t := c.transactional(s)
	if t == nil || c.n(4) == 0 {
		i := &controlpb.InitTransactionsCommand{Id: c.one("prod-a", "prod-b", "c", ""), Group: c.one("", "prod", "prod"), TimeoutMs: int32(c.n(100_000)), ProducerId: -1, Epoch: -1}
		if t != nil && c.n(2) == 0 {
			i.Id, i.ProducerId, i.Epoch = t.id, t.producer, int32(t.epoch)-int32(c.n(3)/2)
		}
		if t != nil && c.n(3) == 0 {
			i.Id, i.Replaces = t.id, &controlpb.ProducerEpoch{ProducerId: t.producer, Epoch: int32(t.epoch) - int32(c.n(3)/2)}
		}
		cmd.Op = &controlpb.Command_InitTransactions{InitTransactions: i}
		return
	}
	epoch := int32(t.epoch) - int32(c.n(6)/5)
	if c.n(2) == 0 {
		cmd.Op = &controlpb.Command_EndTransaction{EndTransaction: &controlpb.EndTransactionCommand{
			Id: t.id, ProducerId: t.producer, Epoch: epoch, Commit: c.n(2) == 0, Renew: c.n(2) == 0, Number: uint64(c.n(3)/2) * t.number, Expired: c.n(5) == 0,
		}}
		return
	}
	j := &controlpb.JoinTransactionCommand{Id: t.id, ProducerId: t.producer, Epoch: epoch, Begun: c.n(2) == 0, Offsets: c.offsets(s).Offsets}
	for range c.n(4) {
		j.Partitions = append(j.Partitions, &controlpb.Partition{TopicId: c.topicID(s), Index: int32(c.n(5)) - 1})
	}
	cmd.Op = &controlpb.Command_JoinTransaction{JoinTransaction: j}
}

// sortRows sorts rows of random topics by partition and assigns their positions.
func sortRows(rows []segment.Row) {
	for i := 1; i < len(rows); i++ {
		for j := i; j > 0 && rows[j].Partition.Compare(rows[j-1].Partition) < 0; j-- {
			rows[j], rows[j-1] = rows[j-1], rows[j]
		}
	}
	at := uint32(20)
	for i := range rows {
		rows[i].Position = at + rows[i].Position%2
		at = rows[i].Position + rows[i].Length
	}
}

func (c *generator) number(s *State, p topic.Partition) uint64 {
	if x, _ := s.partition(p); x != nil {
		return x.number
	}
	return 0
}

// metered generates usage reports. Their totals rise, repeat or fall, and their sessions and shares may not
// exist.
func (c *generator) metered(s *State) *controlpb.MeterCommand {
	m := &controlpb.MeterCommand{}
	for range 1 + c.n(3) {
		x := &controlpb.SessionMeter{Session: uint64(c.n(int(s.sessions.next) + 2))}
		for range c.n(3) {
			x.Shares = append(x.Shares, &controlpb.ShareMeter{Share: c.one("default", "other", "none"), Totals: []int64{int64(c.n(50)) - 5, 7, c.now % 1000}[:1+c.n(3)]})
		}
		m.Metered = append(m.Metered, x)
	}
	return m
}

// roleMark closes or opens a bucket role, or ends a revocation.
func (c *generator) roleMark(s *State, group string) *controlpb.WallChange {
	mark := &controlpb.ClosedRole{Share: "other", Group: group, Role: "fetch", RoleArn: "unknown"}
	for _, sh := range s.DescribeAccessConfig().GetShares() {
		for _, r := range sh.GetRoles() {
			mark = &controlpb.ClosedRole{Share: sh.GetName(), Group: r.GetGroup(), Role: r.GetRole(), RoleArn: r.GetRoleArn()}
		}
	}
	return []*controlpb.WallChange{
		{Change: &controlpb.WallChange_CloseRole{CloseRole: mark}}, {Change: &controlpb.WallChange_OpenRole{OpenRole: mark}},
		{Change: &controlpb.WallChange_ForgetRevocation{ForgetRevocation: group}},
	}[c.n(3)]
}
