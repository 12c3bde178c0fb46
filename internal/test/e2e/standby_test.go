//go:build e2e

package e2e

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestStandbyOfIsthmus runs the commands of docs/operate/failover-mirrors.md as they are written. The first cluster is killed under load.
// The standby then loses its agent and restarts its control plane, so only its log tells the failover of the last contact.
func TestStandbyOfIsthmus(t *testing.T) {
	t.Parallel()
	loseRegion(t, startIsthmusRegion(t), true)
}

// TestStandbyOfKafka does the same with Apache Kafka and an outside registry. The standby's processes keep running.
func TestStandbyOfKafka(t *testing.T) {
	t.Parallel()
	loseRegion(t, startKafkaRegion(t), false)
}

// outage is the story of a lost region. The consumer group billing reads orders all the time, and audit has stopped early.
type outage struct {
	*standby
	restarts  bool
	java      driver
	till      *till
	billing   *follower
	audited   []line
	partners  []*agent
	atEU      []*kgo.Record // all committed orders of the first region
	kept      []*kgo.Record // those before the gap
	later     []*kgo.Record // written after the failover
	contactBy time.Time     // the standby's last contact was earlier
}

func loseRegion(t *testing.T, eu *firstRegion, restarts bool) {
	eu.create("views")
	o := &outage{java: openDriver(t, "java"), standby: startStandby(t, eu), restarts: restarts}
	began := time.Now()
	for i, step := range []func(*testing.T){o.prepares, o.idles, o.checks, o.losesEU, o.failsOver, o.movesClients, o.revokes, o.getsEUBack} {
		step(t)
		t.Logf("step %d has ended after %v", i+1, time.Since(began).Round(time.Second))
	}
}

const filling = "x"

// filler returns small records for partition 0.
func filler(topic string, count int) (all []*kgo.Record) {
	for range count {
		all = append(all, &kgo.Record{Topic: topic, Value: []byte(filling)})
	}
	return all
}

func writeManually(t *testing.T, agents []*agent, records ...*kgo.Record) {
	t.Helper()
	client := newClient(t, agents, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MaxBufferedRecords(len(records)))
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	succeeds(t, client.ProduceSync(ctx, records...).FirstErr())
}

func (o *outage) prepares(t *testing.T) {
	// A burst after the first contact gives views a rate at which its gap is wider than the least, however slow this machine is.
	o.shop.run("isthmus mirror describe views --wait 90s")
	writeManually(t, o.eu.brokers, filler("views", 10*mirroring.MinSkip)...)

	const early = 25
	o.till = &till{schemaID: o.eu.schemaID}
	writeManually(t, o.eu.brokers, o.till.orders(2*early)...)
	audit := o.audit(t, o.eu.brokers, early)
	o.prepare()
	o.enter(o.section("Partners", 3)[0]) // this makes the group that copies a reader of the share, and new topics must still get mirrors
	o.eu.create("refunds")
	o.audited = events(audit.wait(), "")
	awaitCopies(t, o.eu.brokers, o.apps, "audit")
}

func (o *outage) audit(t *testing.T, at []*agent, count int) *driverRun {
	return o.java.start(t, "consume", "--bootstrap", brokers(at), "--topic", "orders", "--group", "audit", "--count", fmt.Sprint(count),
		"--isolation", "read_committed", "--commit", "true", "--timeout", "170s")
}

// idles waits for a report of offsets that adds nothing to the log. Other commands may happen to come with some of the reports.
func (o *outage) idles(t *testing.T) {
	applied := func() float64 { return metric(t, o.nodes[0].http, "isthmus_control_applied_index") }
	index, since := applied(), time.Now()
	eventually.Succeeds(t, "the offsets of an idle consumer group are reported, and the log stands still", func() error {
		var plan struct {
			Followed []struct {
				MsAgo *int64 `json:"offsets_copied_ms_ago"`
			}
		}
		time.Sleep(betweenCommands)
		still := time.Since(since)
		o.decode("isthmus mirror failover '*' --dry-run", &plan)
		if now := applied(); now != index {
			index, since = now, time.Now()
			return fmt.Errorf("the log has grown after %v", still)
		}
		if ago := plan.Followed[0].MsAgo; ago == nil || *ago+500 > still.Milliseconds() {
			return fmt.Errorf("no report has come in %v", still)
		}
		return nil
	})
}

func (o *outage) checks(t *testing.T) {
	o.till.open(t, o.eu.brokers)
	o.billing = followWith(t, o.eu.brokers, []string{"orders"},
		kgo.ConsumerGroup("billing"), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.AutoCommitInterval(200*time.Millisecond))
	o.partner.run("isthmus join --yes < invitation.txt")
	o.partners = []*agent{o.partner.agent("isthmus agent --config agent.yaml")}
	o.enter(o.section("Check", 7)...)
	o.shows("isthmus mirror list", "refunds") // nobody has asked for this mirror
	eventually.True(t, "billing has copies", func() bool { return len(committedAt(t, o.apps, "billing")) == shopPartitions })
}

// losesEU cuts the link a moment before the kill, so that the standby is sure to lack records which billing has read.
func (o *outage) losesEU(t *testing.T) {
	o.eu.cut()
	last := o.till.next.Load()
	o.billing.read(t, "billing has read orders from after the cut", func(all []*kgo.Record) bool {
		return slices.ContainsFunc(all, func(r *kgo.Record) bool { return orderNumber(t, r) > last })
	})
	o.billing.stop()
	o.eu.crash() // it comes back behind the cut link
	o.till.close()

	o.awaitSilence("views")
	o.contactBy = time.Now()
	if o.restarts {
		o.copier.Kill()
		o.nodes[0].Kill()
		o.nodes[0].start()
		ready(t, "the standby's control plane", o.nodes[0].http)
	}
	o.till.schemaID = o.eu.register(orderWith("unseen")) // the last lost orders need a schema that the standby lacks
	o.atEU = o.till.settle(t, o.eu.brokers)
}

func (o *outage) failsOver(t *testing.T) {
	silent := time.Since(o.contactBy)
	if ago := o.describe("views").AnsweredMsAgo; ago == nil || *ago < silent.Milliseconds() {
		t.Errorf("the control plane doesn't know that the source has been silent for more than %v", silent)
	}
	if o.eu.cloud != nil {
		o.eu.cloud.shop.run(o.section("Partners", 3)[2].Text + " --yes") // and nobody has thought of the standby
	}
	if said := o.enter(o.section("Fail over", 1)...); !containsAll(said, []string{"refunds", "audit", "billing", "acme"}) {
		t.Error("the failover doesn't name the new topic, the consumer groups and the partner")
	}
	if p := o.describe("views").Partitions; p[0].Resumed-p[0].Next <= mirroring.MinSkip || p[1].Resumed-p[1].Next != mirroring.MinSkip {
		t.Errorf("views has the gaps %+v, want a wider one for its busy partition than the least, which is for the idle one", p)
	}
	gaps := o.describe("orders").Partitions
	for _, r := range o.atEU {
		if r.Offset < gaps[r.Partition].Next {
			o.kept = append(o.kept, r)
		} else if r.Offset >= gaps[r.Partition].Resumed {
			t.Fatalf("offset %d of the source is beyond the gap %+v", r.Offset, gaps[r.Partition])
		}
	}
	if len(o.kept) == len(o.atEU) {
		t.Fatal("no order is lost, so the test shows nothing")
	}
}

func (o *outage) movesClients(t *testing.T) {
	url := "http://" + o.apps[0].kafka + "/registries/eu"
	taken := []int{o.eu.schemaID, o.till.schemaID}
	if o.till.schemaID = registerOrder(t, url, orderWith("note")); slices.Contains(taken, o.till.schemaID) {
		t.Fatalf("the new schema has the id %d, which orders of the first region have", o.till.schemaID)
	}
	o.later = o.till.orders(10)
	writeManually(t, o.apps, o.later...)
	want := slices.Concat(o.kept, o.later)
	audit := o.audit(t, o.apps, len(want)-len(o.audited))
	// Without its copies, this consumer would read nothing.
	billing := followWith(t, o.apps, []string{"orders"}, kgo.ConsumerGroup("billing"), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))

	got := readThrough(t, o.apps, "orders", o.later) // at a level that would show aborted records
	sameOrders(t, "the standby has", got, want, recordText)
	decodes(t, url, got)

	read := map[int64]bool{}
	for _, r := range slices.Concat(o.billing.through(t, nil), billing.through(t, o.later)) {
		read[orderNumber(t, r)] = true
	}
	if i := slices.IndexFunc(want, func(r *kgo.Record) bool { return !read[orderNumber(t, r)] }); i >= 0 {
		t.Errorf("billing has missed %s", recordText(want[i]))
	}
	var audited []*kgo.Record
	for _, l := range slices.Concat(o.audited, events(audit.wait(), "")) {
		audited = append(audited, &kgo.Record{Partition: l.Partition, Key: []byte(l.Key)})
	}
	sameOrders(t, "audit has read", audited, want, orderKey)
}

// revokes shows that a partner who was revoked only in the first cluster gets new records here, across the gap.
func (o *outage) revokes(t *testing.T) {
	if o.restarts {
		o.copier.start()
	}
	sameOrders(t, "the partner has", readThrough(t, o.partners, "orders-for-acme", o.later), slices.Concat(o.kept, o.later), recordText)
	o.enter(o.section("Partners", 3)[1:]...)
	if readers := o.describe("orders-for-acme").Readers; len(readers) > 0 {
		t.Errorf("%v can still read the partner's mirror", readers)
	}
}

func (o *outage) getsEUBack(t *testing.T) {
	// A forgotten producer writes beyond a gap, and goes on.
	writeManually(t, o.eu.brokers, filler("refunds", mirroring.MinSkip+1)...)
	o.eu.heal(t)
	o.shows("isthmus status", "the gap was too small")
	writeManually(t, o.eu.brokers, filler("refunds", 1)...)
	o.shows("isthmus status", "stop the producers of the old cluster")

	eventually.True(t, "the agent has seen the ends of orders", func() bool {
		time.Sleep(betweenCommands)
		p := o.describe("orders").Partitions
		return p[0].Late > 0 && p[1].Late > 0
	})
	lines := o.section("When the old region returns", 4)
	o.enter(lines[0], lines[1], lines[2], lines[2], lines[3]) // nothing may be appended twice
	last := o.till.orders(1)
	writeManually(t, o.apps, last...)
	lost := slices.DeleteFunc(slices.Clone(o.atEU), func(r *kgo.Record) bool { return slices.Contains(o.kept, r) })
	got := readThrough(t, o.apps, "orders", last)
	sameOrders(t, "in the end the standby has", got, slices.Concat(o.kept, o.later, lost, last), orderKey)
	decodes(t, "http://"+o.apps[0].kafka+"/registries/eu", got)
}

// till writes orders in Avro. The key of each is its number.
type till struct {
	schemaID int
	next     atomic.Int64
	close    func()
	acked    []*kgo.Record // committed; valid after close
}

// orders returns some orders for each partition.
func (x *till) orders(count int) (all []*kgo.Record) {
	for i := range count * shopPartitions {
		n := x.next.Add(1)
		all = append(all, &kgo.Record{
			Topic: "orders", Partition: int32(i % shopPartitions), Key: fmt.Append(nil, n), Value: binary.AppendVarint(schema.AppendID(nil, int32(x.schemaID)), n),
		})
	}
	return all
}

// open writes transactions until close, and aborts every third. It has no second try, because it ends with its region.
func (x *till) open(t *testing.T, at []*agent) {
	ctx, cancel := context.WithCancel(t.Context())
	client := newClient(t, at, kgo.WithContext(ctx), kgo.TransactionalID("till"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	var running sync.WaitGroup
	running.Go(func() {
		for i := 1; ; i++ {
			records, commit := x.orders(5), i%3 != 0
			err := client.BeginTransaction()
			if err == nil {
				err = client.ProduceSync(ctx, records...).FirstErr()
			}
			if err == nil {
				err = client.EndTransaction(ctx, kgo.TransactionEndTry(commit))
			}
			if err != nil {
				t.Logf("the load has ended: %v", err)
				return
			}
			if commit {
				x.acked = append(x.acked, records...)
			}
			time.Sleep(50 * time.Millisecond)
		}
	})
	x.close = sync.OnceFunc(func() {
		cancel()
		client.Close()
		running.Wait()
	})
	t.Cleanup(x.close)
}

// settle ends the transaction that a closed till may have left open, and returns all committed orders of its cluster.
func (x *till) settle(t *testing.T, at []*agent) []*kgo.Record {
	t.Helper()
	eventually.Succeeds(t, "the till is fenced", func() error {
		client := newClient(t, at, kgo.TransactionalID("till"))
		defer client.Close()
		if _, _, err := client.ProducerID(t.Context()); err != nil {
			return err
		}
		ends, err := kadm.NewClient(client).ListEndOffsets(t.Context(), "orders")
		return errors.Join(err, ends.Error())
	})
	last := x.orders(1)
	writeManually(t, at, last...)
	f := follow(t, at, kgo.ReadCommitted(), "orders")
	defer f.stop()
	all, has := f.through(t, last), map[string]bool{}
	for _, r := range all {
		has[orderKey(r)] = true
	}
	if i := slices.IndexFunc(x.acked, func(r *kgo.Record) bool { return !has[orderKey(r)] }); i >= 0 {
		t.Fatalf("the first cluster has lost %s", recordText(x.acked[i]))
	}
	return all
}

func orderKey(r *kgo.Record) string { return string(r.Key) }

func orderNumber(t *testing.T, r *kgo.Record) int64 {
	t.Helper()
	n, err := strconv.ParseInt(orderKey(r), 10, 64)
	succeeds(t, err)
	return n
}

// read waits until the records so far are enough, and returns them. Those of one partition are in their order.
func (f *follower) read(t *testing.T, what string, enough func([]*kgo.Record) bool) (all []*kgo.Record) {
	t.Helper()
	eventually.Succeeds(t, what, func() error {
		f.mu.Lock()
		defer f.mu.Unlock()
		all = nil
		for _, records := range f.records {
			all = append(all, records...)
		}
		if !enough(all) {
			return errors.Join(fmt.Errorf("it has %d records", len(all)), f.err)
		}
		return nil
	})
	return all
}

// through waits until the consumer has read some orders, and returns all that it has read.
func (f *follower) through(t *testing.T, last []*kgo.Record) []*kgo.Record {
	t.Helper()
	return f.read(t, "a consumer has the last orders", func(all []*kgo.Record) bool {
		return !slices.ContainsFunc(last, func(want *kgo.Record) bool {
			return !slices.ContainsFunc(all, func(r *kgo.Record) bool { return orderKey(r) == orderKey(want) })
		})
	})
}

func readThrough(t *testing.T, at []*agent, topic string, last []*kgo.Record) []*kgo.Record {
	t.Helper()
	f := follow(t, at, kgo.ReadUncommitted(), topic)
	defer f.stop()
	return f.through(t, last)
}

// sameOrders compares two lists of records, partition by partition.
func sameOrders(t *testing.T, what string, got, want []*kgo.Record, text func(*kgo.Record) string) {
	t.Helper()
	for p := range int32(shopPartitions) {
		texts := func(all []*kgo.Record) (some []string) {
			for _, r := range all {
				if r.Partition == p {
					some = append(some, text(r))
				}
			}
			return append(some, "the end")
		}
		has, wanted := texts(got), texts(want)
		for i := range min(len(has), len(wanted)) {
			if has[i] != wanted[i] {
				t.Fatalf("as record %d of partition %d, %s %q, want %q", i, p, what, has[i], wanted[i])
			}
		}
	}
}

// decodes reads orders with the schemas that a registry has under their ids.
func decodes(t *testing.T, url string, orders []*kgo.Record) {
	t.Helper()
	client, err := sr.NewClient(sr.URLs(url))
	succeeds(t, err)
	schemas := map[int]*avro.Schema{}
	for _, r := range orders {
		id, payload, err := new(sr.ConfluentHeader).DecodeID(r.Value)
		succeeds(t, err)
		if schemas[id] == nil {
			eventually.Succeeds(t, fmt.Sprint("the registry has schema ", id), func() error { // an agent may have just lost its control plane
				found, err := client.SchemaByID(t.Context(), id)
				if err == nil {
					schemas[id], err = avro.Parse(found.Schema)
				}
				return err
			})
		}
		var order map[string]any
		if rest, err := schemas[id].Decode(payload, &order); err != nil || len(rest) > 0 || order["n"] != orderNumber(t, r) {
			t.Fatalf("%s decodes as %v: %v", recordText(r), order, err)
		}
	}
}
