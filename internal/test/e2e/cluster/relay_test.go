//go:build e2e

package cluster

import (
	"context"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestLightLoadsShareSegments: the second of two agents relays its batches to the first. Records keep their order and arrive once, when
// the relaying begins and when the first agent ends.
func TestLightLoadsShareSegments(t *testing.T) {
	t.Parallel()
	for _, end := range []string{"stop", "kill"} {
		t.Run(end, func(t *testing.T) {
			t.Parallel()
			l := startControl(t)
			usual := func(c *agent.Config) { c.Produce.FlushInterval = 200 * time.Millisecond }
			l.addAgent("prod-1", "prod", rolesOf("produce"), usual)
			l.addAgent("prod-2", "prod", rolesOf("produce"), usual)
			l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
			l.create("events", 1)
			l.create("typed", 1)
			finish := l.trickle(l.client("prod", l.onlyAt("prod-2")), "events")

			relayed := func() float64 { return metric(t, l.running("prod-2"), "isthmus_produce_relayed_batches_total") }
			uploads := func(name string) float64 { return metric(t, l.running(name), "isthmus_produce_puts_total") }
			eventually.True(t, "prod-2 relays batches, and prod-1 stores them", func() bool { return relayed() >= 10 && uploads("prod-1") > 0 })
			s := l.registeredByProd("relayed", schema.Avro, `"null"`)
			l.produce(l.client("prod", l.onlyAt("prod-2")), texts("typed", withSchemaID(s.GetId(), ""))...)
			if !l.analyticsSees(s) {
				t.Error("the schema of a relayed record wasn't noted")
			}
			if end == "stop" {
				l.must(l.running("prod-1").Stop(l.ctx))
			} else {
				l.kill("prod-1")
			}
			before := uploads("prod-2")
			eventually.True(t, "prod-2 uploads again", func() bool { return uploads("prod-2") > before+1 })

			sent := finish()
			if got := values(l.read("events", len(sent))); !slices.Equal(got, sent) {
				t.Errorf("sent 0 to %d, and read %v", len(sent)-1, got)
			}
		})
	}
}

// onlyAt connects a client to one agent, whichever leads. Every agent serves every partition. Choosing a partition by its leader would
// not do: in a new group, leaders move when gossip spreads the slots, and again when the agents settle.
func (l *testCluster) onlyAt(name string) kgo.Opt {
	at := l.address(name)
	return kgo.Dialer(func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, at)
	})
}

// trickle produces numbered records to a topic, 50 a second. finish ends that, and returns them when all are acknowledged.
func (l *testCluster) trickle(client *kgo.Client, topic string) (finish func() []string) {
	var sent []string
	var done atomic.Bool
	var all sync.WaitGroup
	all.Go(func() {
		for ; !done.Load(); time.Sleep(20 * time.Millisecond) {
			sent = append(sent, strconv.Itoa(len(sent)))
			all.Add(1)
			client.Produce(l.ctx, &kgo.Record{Topic: topic, Value: []byte(sent[len(sent)-1])}, func(_ *kgo.Record, err error) {
				defer all.Done()
				if err != nil {
					l.t.Error(err)
				}
			})
		}
	})
	finish = func() []string {
		done.Store(true)
		all.Wait()
		return sent
	}
	l.t.Cleanup(func() { finish() })
	return finish
}
