package overview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// maxHeldNotes is for how many groups the notes name a producer.
const maxHeldNotes = 3

// HeldProducer is a client that its own settings hold back, or several with the same id.
type HeldProducer struct {
	ClientID string   `json:"client_id"`
	Group    string   `json:"group"`
	Software string   `json:"software"` // as the client names its library; may be empty
	Cause    string   `json:"cause"`    // linger, batches, requests, buffer or partitions
	BytesIn  int64    `json:"bytes_in"`
	Possible int64    `json:"possible_bytes_in"` // what the settings allow at least; 0: they only shorten waits
	Gain     string   `json:"gain"`
	Settings []string `json:"settings"`
}

// Why says what holds the producer back.
func (p HeldProducer) Why() string {
	return map[slowproducer.Cause]string{
		slowproducer.Linger: "a short linger", slowproducer.Batches: "small batches", slowproducer.Buffer: "a small buffer",
		slowproducer.Requests: "small requests", slowproducer.Partitions: "too many partitions on a connection",
	}[slowproducer.Cause(p.Cause)]
}

// Lines returns the settings, one in each line.
func (p HeldProducer) Lines() string { return strings.Join(p.Settings, "\n") }

// heldProducers sums up what agents report: group by group, the busiest first.
func heldProducers(agents []client.Agent) []HeldProducer {
	groups := map[string][]slowproducer.Producer{}
	for i := range agents {
		groups[agents[i].Group] = append(groups[agents[i].Group], agents[i].HeldBack...)
	}
	all := []HeldProducer{}
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		for _, p := range slowproducer.Merge(groups[group]) {
			all = append(all, HeldProducer{p.ClientID, group, p.Software, string(p.Cause), p.Bytes, p.Possible, gainOf(p), p.Settings()})
		}
	}
	return all
}

// gainOf says what the settings gain at least. Whether the program has more to send, an agent can't know.
func gainOf(p slowproducer.Producer) string {
	switch p.Cause {
	case slowproducer.Linger:
		return fmt.Sprintf("%d ms less latency", p.Wait.Milliseconds())
	case slowproducer.Partitions:
		return "half the worst latency"
	}
	room := "room for " + Size(p.Possible) + "/s"
	if slowproducer.LibraryOf(p.Software) == slowproducer.Java && p.Cause != slowproducer.Requests { // no agent knows the partitions at the others
		room += fmt.Sprintf(" in up to %d partitions", slowproducer.JavaPartitions)
	}
	return room
}

// heldNotes names the busiest producer of some groups. These are no findings: a client must not make the cluster look unhealthy.
func (r *Report) heldNotes() (notes []Remark) {
	busiest := slices.CompactFunc(slices.Clone(r.HeldBack), func(a, b HeldProducer) bool { return a.Group == b.Group })
	slices.SortStableFunc(busiest, func(a, b HeldProducer) int { return cmp.Compare(b.BytesIn, a.BytesIn) })
	for _, p := range busiest[:min(len(busiest), maxHeldNotes)] {
		// The id is quoted, so it can't pass for a part of the advice.
		notes = append(notes, note(fmt.Sprintf("producer %q in %s is held back by %s. To get %s, set %s",
			p.ClientID, printable.Line(p.Group), p.Why(), p.Gain, strings.Join(p.Settings, " ")), ""))
	}
	if more := len(r.HeldBack) - len(notes); more > 0 {
		notes = append(notes, note(words.CountOf(int64(more), "more held-back producer"), "isthmus top --once"))
	}
	return notes
}

func (r *Report) liveHeld(v View) *table {
	all := slices.Clone(r.HeldBack)
	slices.SortStableFunc(all, func(a, b HeldProducer) int {
		return v.before(Throughput{BytesIn: a.BytesIn}, Throughput{BytesIn: b.BytesIn}, a.ClientID, b.ClientID)
	})
	t := &table{headings: []string{"HELD-BACK PRODUCER", "GROUP ", "IN/S", "GAIN WITH THESE SETTINGS "}}
	for _, p := range all {
		t.add(p.ClientID, p.Group, Size(p.BytesIn), p.Gain)
		t.below = append(t.below, strings.Join(p.Settings, " "))
	}
	return t
}
