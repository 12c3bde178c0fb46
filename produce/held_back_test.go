package produce

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
)

func librdkafka(m *model) {
	m.software, m.single, m.batch = "librdkafka", true, slowproducer.AdvisedRequest
}

// fullRequests is Java's client with large batches and its default size of requests, and with more to send than it can.
func fullRequests(m *model) {
	advised(m)
	m.partitions, m.size, m.rate, m.buffer = 4, 100_000, 300, 600
}

// A producer that is named gains at least what is promised, and is no longer named when it has followed the advice.
func TestHeldBackProducersGainWhatIsPromised(t *testing.T) {
	for _, c := range []struct {
		name   string
		cause  slowproducer.Cause
		change func(*model)
	}{
		{"franz-go", slowproducer.Linger, func(m *model) { m.software, m.linger, m.batch = "kgo", 10*ms, slowproducer.AdvisedRequest }},
		{"librdkafka with idempotence", slowproducer.Partitions, librdkafka},
		{"Java", slowproducer.Batches, func(m *model) { m.partitions, m.size, m.rate, m.buffer = 2, 4000, 6500, 8000 }},
		{"Java with full requests", slowproducer.Requests, fullRequests},
		{"one request in flight", slowproducer.Batches, func(m *model) { m.software, m.partitions, m.limit, m.rate, m.buffer = "aiokafka", 1, 1, 9000, 9000 }},
		{"small records", slowproducer.Buffer, func(m *model) { advised(m); m.software, m.size, m.rate, m.buffer = "kgo", 20, 135_000, 10_000 }},
	} {
		t.Run(c.name, func(t *testing.T) {
			before := java(c.change)
			put := 70 * ms
			if c.cause == slowproducer.Requests { // a slow bucket keeps the bytes of this test few
				put = 900 * ms
			}
			named := runModels(t, longRun, put, nil, before).named
			if len(named) != 1 || named[0].Cause != c.cause || named[0].ClientID != "app" || named[0].Software != before.software {
				t.Fatalf("named %+v", named)
			}
			p, after := named[0], java(c.change)
			if advised(after); c.cause == slowproducer.Buffer {
				after.buffer = 500_000
			} else if c.cause == slowproducer.Requests {
				after.request = slowproducer.JavaRequest
			} else if c.cause == slowproducer.Partitions { // the advice for a producer that can't get more connections
				p.Connections = 0
				var linger int64
				if _, err := fmt.Sscanf(p.Settings()[0], "linger.ms=%d", &linger); err != nil {
					t.Fatal(err)
				}
				after.linger = time.Duration(linger) * ms
			}
			if still := runModels(t, longRun, put, nil, after).named; len(still) > 0 {
				t.Errorf("with the advised settings: %+v", still)
			}
			worst := func(m *model) time.Duration { return m.took[len(m.took)-1] }
			t.Logf("%+v: %d to %d B/s, median %v to %v, worst %v to %v", p, before.bytesASecond(), after.bytesASecond(), before.median(), after.median(),
				worst(before), worst(after))
			if (c.cause == slowproducer.Linger && after.median() > before.median()-p.Wait) || (c.cause == slowproducer.Partitions && worst(after) > worst(before)/2) ||
				after.bytesASecond() < p.Possible*9/10 {
				t.Error("the gain is less than promised")
			}
		})
	}
}

// With the advised connections, each has three partitions, and nobody is named. With too few, the advice counts those that the client has.
func TestConnectionsEndTheWaitsOfLibrdkafka(t *testing.T) {
	run := func(connections int) (outcome, *model) {
		var all []*model
		for range connections {
			all = append(all, java(func(m *model) {
				librdkafka(m)
				m.id, m.partitions, m.rate, m.size = fmt.Sprint("app,connections=", connections), 24/connections, 480/connections, 10
			}))
		}
		return runModels(t, longRun, 70*ms, nil, all...), all[0]
	}
	one, before := run(1)
	two, _ := run(2)
	for _, o := range []outcome{one, two} {
		if len(o.named) != 1 || o.named[0].Settings()[0] != "client.id=app,connections=8" {
			t.Fatalf("named %+v", o.named)
		}
	}
	eight, after := run(8)
	worst := func(m *model) time.Duration { return m.took[len(m.took)-1] }
	t.Logf("median %v to %v, worst %v to %v, %d to %d uploads", before.median(), after.median(), worst(before), worst(after), one.puts, eight.puts)
	if len(eight.named) > 0 || worst(after) > worst(before)/2 || after.median() > before.median()/2 || eight.puts > one.puts+1 {
		t.Errorf("the gain is less than promised, or the client is still named: %+v", eight.named)
	}
}

func TestWhoIsNotHeldBack(t *testing.T) {
	for _, c := range []struct {
		name   string
		put    time.Duration
		change func(*model)
	}{
		{"paced", 70 * ms, nil},
		{"tuned", 70 * ms, advised},
		{"tuned, with a slow bucket", 600 * ms, advised},
		{"tuned, during an outage", 4 * time.Second, advised},
		{"full requests, but one partition", 900 * ms, func(m *model) { fullRequests(m); m.partitions = 1 }},
		{"full requests, but room for more", 70 * ms, func(m *model) { fullRequests(m); m.burst, m.rate = 20, 0 }},
		{"librdkafka with several partitions in a request", 70 * ms, func(m *model) { librdkafka(m); m.single = false }},
		{"slow", 70 * ms, func(m *model) { m.software, m.rate = "kgo", 10 }},
		{"it waits for each record", 70 * ms, func(m *model) { m.burst, m.size = 1, 16_000 }},
		{"it waits for each hundred", 70 * ms, func(m *model) { m.burst, m.size, m.partitions = 100, 100, 1 }},
		{"five threads that wait", 70 * ms, func(m *model) { m.burst, m.size, m.partitions = 5, 15_000, 1 }},
		{"librdkafka without idempotence", 70 * ms, func(m *model) { librdkafka(m); m.rate, m.limit = 200, 1000 }},
	} {
		if named := runModels(t, longRun, c.put, nil, java(c.change)).named; len(named) > 0 {
			t.Errorf("%s: %+v", c.name, named)
		}
	}
}

func TestHeldBackIsBoundedAndExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h HeldBack
		for i := range int64(100) {
			h.note(new(flow), &slowproducer.Producer{ClientID: fmt.Sprint(i / 2), Cause: slowproducer.Batches, Bytes: i})
		}
		if all := h.Producers(); len(all) != slowproducer.MaxOfAgent || all[0].ClientID != "49" || all[0].Bytes != 98+99 {
			t.Errorf("%+v", all)
		}
		time.Sleep(2*measureFor + 1)
		if all := h.Producers(); len(all)+len(h.found) > 0 {
			t.Errorf("after a silence: %+v", all)
		}
	})
}
