package overview

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
)

// heldBack is a healthy cluster with producers that their settings hold back. One has connections to two agents.
func heldBack() *cluster {
	c := healthy()
	orders := slowproducer.Producer{ClientID: "orders", Software: "apache-kafka-java", Cause: slowproducer.Batches, Bytes: 2 << 20, Possible: 25 << 20}
	c.status.Agents[0].HeldBack = []slowproducer.Producer{orders, {ClientID: "\x1b[2J\u202e", Software: "kgo", Cause: slowproducer.Linger, Bytes: 5000, Wait: 50 * time.Millisecond}}
	c.status.Agents[1].HeldBack = []slowproducer.Producer{orders}
	c.status.Agents[2].HeldBack = []slowproducer.Producer{{ClientID: "rdkafka", Software: "confluent-kafka-go", Cause: slowproducer.Partitions, Bytes: 1 << 20, Wait: 960 * time.Millisecond, Connections: 8}}
	return c
}

// Any client of any account could otherwise fail status --strict.
func TestHeldBackProducersAreNotes(t *testing.T) {
	c := heldBack()
	c.status.Agents[2].HeldBack[0].ClientID = "a\" is fine\x1b[2J"
	r, without := c.report(t), healthy().report(t)
	if r.State != without.State || len(r.Findings) != len(without.Findings) {
		t.Errorf("%s: %+v", r.State, r.Findings)
	}
	want := append(without.Notes(),
		`producer "orders" in prod is held back by small batches. To get room for 50 MiB/s in up to 24 partitions, set `+
			`linger.ms=50 batch.size=1000000 buffer.memory=134217728 max.request.size=8388608`,
		`producer "a\" is fine\x1b[2J" in analytics is held back by too many partitions on a connection. To get half the worst latency, set `+
			`client.id=ID,connections=8`,
		"1 more held-back producer: isthmus top --once")
	if got := r.Notes(); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// No client id or group pushes the settings off the screen.
func TestSettingsAreShownInFull(t *testing.T) {
	for _, software := range []string{"", "apache-kafka-java", "librdkafka", "kgo", "kafka-python", "aiokafka", "sarama"} {
		for _, cause := range []slowproducer.Cause{slowproducer.Linger, slowproducer.Batches, slowproducer.Requests, slowproducer.Buffer} {
			c := healthy()
			p := slowproducer.Producer{ClientID: strings.Repeat("長 \"\n", 16), Software: software, Cause: cause, Bytes: 999 << 20, Possible: 999 << 20, Wait: time.Second}
			c.status.Agents[0].Group, c.status.Agents[0].HeldBack = strings.Repeat("g", 63), []slowproducer.Producer{p}
			r := c.report(t)
			for _, screen := range []string{r.Live(View{}, nil, ScreenWidth, ScreenHeight), r.Tables(View{}, ScreenWidth, 2)} {
				if !strings.Contains(strings.Join(strings.Fields(fits(t, screen)), " "), strings.Join(p.Settings(), " ")) {
					t.Errorf("%s, %s:\n%s", software, cause, screen)
				}
			}
		}
	}
}
