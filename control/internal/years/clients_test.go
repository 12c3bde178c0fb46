package years

import (
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A batch has batchRecords records. In the compacted topic, it has a record for each key.
const batchRecords, batchBytes = 100, 100 << 10

// clients are the programs and people that use the cluster.
type clients struct {
	orders, counts []topic.Partition // Flink reads the orders, and writes their counts
	others         []topic.Partition
	scratch        topic.Partition // of a topic that lasts for a day

	steady     []*producer // one for each producing agent
	checkpoint *producer   // Flink's, with an open transaction
	visitor    string      // a consumer group that lasts for six hours
	grant      string      // lasts for a day
}

// producer is an idempotent producer.
type producer struct {
	id            int64
	next          int32
	transactional string
	transaction   uint64
}

func (w *world) startClients() {
	var config map[string]string
	if w.forever {
		config = map[string]string{"retention.ms": "-1"}
	}
	w.orders, w.counts = w.createTopic("orders", 3, config), w.createTopic("counts", 2, nil)
	if w.extras {
		w.others = slices.Concat(w.createTopic("events", 1, map[string]string{"retention.ms": "360000"}), w.createTopic("users", 1, map[string]string{
			"cleanup.policy": "compact,delete", "retention.ms": "-1", "retention.bytes": "-1", "max.compaction.lag.ms": "3600000",
		}))
	}
	if w.table {
		settings := &controlpb.TableSettings{Format: table.JSON, FreshnessMs: freshness().Milliseconds()}
		w.apply(&controlpb.Command{Op: &controlpb.Command_Tables{Tables: &controlpb.TablesCommand{Uuid: make([]byte, 16), Op: &controlpb.TablesCommand_Change{
			Change: &controlpb.ChangeTableRequest{Topic: "orders", Change: &controlpb.ChangeTableRequest_Create{Create: settings}},
		}}}})
	}
	for range 256 { // fills the state's list of recent changes, which would otherwise rise for months
		w.apply(&controlpb.Command{Op: &controlpb.Command_AlterTopicConfig{AlterTopicConfig: &controlpb.AlterTopicConfigCommand{Id: w.counts[0].Topic[:]}}})
	}
	w.restartClients()
}

func (w *world) createTopic(name string, partitions int32, config map[string]string) (all []topic.Partition) {
	var id topic.ID
	nonce := w.nonce()
	copy(id[:], nonce[:])
	w.apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
		Name: name, Id: id[:], Partitions: partitions, Share: share, Config: config, Group: "prod",
	}}})
	for i := range partitions {
		all = append(all, topic.Partition{Topic: id, Index: i})
	}
	return all
}

// restartClients restarts the producers and Flink, and replaces the topic and the grant that last for a day.
func (w *world) restartClients() {
	w.steady = []*producer{w.newProducer(), w.newProducer()}
	if w.grant != "" {
		w.endCheckpoint(false)
		w.apply(&controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: slices.Clone(w.scratch.Topic[:])}}})
		w.change(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: w.grant}})
	}
	w.beginCheckpoint()
	w.scratch, w.grant = w.createTopic(w.name("scratch-"), 1, nil)[0], w.name("grant-")
	w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: &controlpb.Grant{
		Name: w.grant, Group: "analytics", Share: share, Access: controlpb.RoleFetch, Topic: "orders", Until: w.time() + time.Hour.Milliseconds(),
	}}})
	if w.extras { // trim --to beginning erases what compaction has removed
		users := w.others[1]
		start, _, _ := w.state.Ends(users)
		w.apply(&controlpb.Command{Op: &controlpb.Command_DeleteRecords{DeleteRecords: &controlpb.DeleteRecordsCommand{Partition: partitionOf(users), Offset: int64(start)}}})
	}
}

func (w *world) runClients() {
	first := slices.Concat(w.steady[0].write(w.orders), w.checkpoint.write(w.counts))
	second := w.steady[1].write(slices.Concat(w.orders, w.others))
	if w.every(time.Hour) {
		first = append(first, w.newProducer().write([]topic.Partition{w.scratch})...)
	}
	w.commit(w.producers[0], first)
	w.commit(w.producers[1], second)
	w.endCheckpoint(true)
	w.beginCheckpoint()
	w.commitOffsets("flink", w.orders)
	if w.every(6 * time.Hour) {
		w.replaceVisitor()
	}
}

func (w *world) newProducer() *producer {
	r := w.apply(&controlpb.Command{Op: &controlpb.Command_InitProducer{InitProducer: &controlpb.InitProducerCommand{ProducerId: -1, Epoch: -1, Group: "prod"}}})
	return &producer{id: r.ProducerID}
}

// write returns a batch for each partition. A producer always writes to the same ones.
func (p *producer) write(partitions []topic.Partition) (rows []segment.Row) {
	for _, at := range partitions {
		rows = append(rows, segment.Row{
			Partition: at, Length: batchBytes, Records: batchRecords, Transaction: p.transaction,
			Producer: segment.Producer{ID: p.id, First: p.next, Last: p.next + batchRecords - 1},
		})
	}
	p.next += batchRecords
	return rows
}

// commit stores and commits an object. One upload in 50 is hedged, and leaves a second object.
func (w *world) commit(a *agent, rows []segment.Row) {
	m := segment.Manifest{Rows: rows}
	for i := range rows {
		rows[i].Position, rows[i].MaxTimestamp = m.Size, w.time()
		m.Size += rows[i].Length
	}
	o := w.object(a, a.sequence+1)
	w.records[o] = m.Size
	c := &controlpb.CommitRequest{
		Session: a.session, Share: share, Sequence: a.sequence + 1, After: a.sequence, Acked: a.sequence, Nonce: o.Nonce[:], Manifest: segment.AppendManifest(nil, &m),
		Secret: w.secret(o),
	}
	if a.sequence++; a.sequence%50 == 0 {
		loser := w.object(a, a.sequence)
		w.records[loser], c.Losers = m.Size, [][]byte{loser.Nonce[:]}
	}
	w.apply(&controlpb.Command{Op: &controlpb.Command_Commit{Commit: c}})
}

// beginCheckpoint opens a transaction with a new transactional id, as Flink does.
func (w *world) beginCheckpoint() {
	p := &producer{transactional: w.name("flink-")}
	p.id = w.apply(&controlpb.Command{Op: &controlpb.Command_InitTransactions{InitTransactions: &controlpb.InitTransactionsCommand{
		Id: p.transactional, Group: "prod", TimeoutMs: int32(time.Hour.Milliseconds()), ProducerId: -1, Epoch: -1,
	}}}).ProducerID
	join := &controlpb.JoinTransactionCommand{Id: p.transactional, ProducerId: p.id}
	for _, at := range w.counts {
		join.Partitions = append(join.Partitions, partitionOf(at))
	}
	w.apply(&controlpb.Command{Op: &controlpb.Command_JoinTransaction{JoinTransaction: join}})
	p.transaction, _ = w.state.OpenTransaction(p.id, 0)
	w.checkpoint = p
}

// endCheckpoint commits Flink's transaction, or aborts it after a last write.
func (w *world) endCheckpoint(commit bool) {
	p := w.checkpoint
	if !commit {
		w.commit(w.producers[0], p.write(w.counts))
	}
	w.apply(&controlpb.Command{Op: &controlpb.Command_EndTransaction{EndTransaction: &controlpb.EndTransactionCommand{Id: p.transactional, ProducerId: p.id, Commit: commit}}})
}

func (w *world) commitOffsets(group string, partitions []topic.Partition) {
	c := &controlpb.CommitOffsetsCommand{}
	for _, p := range partitions {
		_, end, _ := w.state.Ends(p)
		c.Offsets = append(c.Offsets, &controlpb.GroupOffset{Group: group, TopicId: p.Topic[:], Partition: p.Index, Offset: int64(end), AgentGroup: "analytics"})
	}
	w.apply(&controlpb.Command{Op: &controlpb.Command_CommitOffsets{CommitOffsets: c}})
}

// replaceVisitor lets the member of a consumer group leave for good, and another start a group with a new name.
func (w *world) replaceVisitor() {
	sync := func(members ...*controlpb.GroupMember) {
		w.apply(&controlpb.Command{Op: &controlpb.Command_SyncGroup{SyncGroup: &controlpb.SyncGroupCommand{
			Group: w.visitor, AgentGroup: "analytics", ProtocolType: "consumer", Members: members,
			Subscription: &controlpb.Subscription{Topics: []uint64{topic.Hash("orders")}},
		}}})
	}
	if w.visitor != "" {
		sync()
	}
	w.visitor = w.name("console-consumer-")
	sync(&controlpb.GroupMember{Id: w.name("member-")})
	w.commitOffsets(w.visitor, append([]topic.Partition{w.scratch}, w.orders...))
}
