package hub

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/control/hub/hubtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func part(i int) topic.Partition { return topic.Partition{Topic: topic.ID{1}, Index: int32(i)} }

// placement returns an event for records from base to end, with one location for each
// record.
func placement(p topic.Partition, base, end topic.Offset) segment.Event {
	e := segment.Event{Partition: p, HighWatermark: end}
	for o := base; o < end; o++ {
		e.Locations = append(e.Locations, segment.Location{Partition: p, Base: o, Records: 1})
	}
	return e
}

// TestWatchLosesNothing interleaves events with joins, reads, removals and overflows, in
// all orders that the state's lock allows. What a watch has read must reach to the end.
func TestWatchLosesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := New(func() {})
		ends := map[int]topic.Offset{}
		w := h.Open(rapid.IntRange(1, 20).Draw(t, "limit"))
		defer w.Close()
		known := map[int]*hubtest.Reader{}
		drain := func(limit int) int {
			events, err := w.Take(limit)
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range events {
				if r := known[int(e.Partition.Index)]; r != nil {
					r.Read(t, e)
				}
			}
			return len(events)
		}
		for range rapid.IntRange(1, 200).Draw(t, "steps") {
			i := rapid.IntRange(0, 3).Draw(t, "partition")
			switch rapid.IntRange(0, 5).Draw(t, "step") {
			case 0, 1, 2:
				n := topic.Offset(rapid.IntRange(1, 4).Draw(t, "records"))
				h.Publish([]segment.Event{placement(part(i), ends[i], ends[i]+n)})
				ends[i] += n
			case 3:
				if known[i] == nil {
					w.add(segment.Event{Partition: part(i), HighWatermark: ends[i]})
					known[i] = &hubtest.Reader{}
				}
			case 4:
				drain(rapid.IntRange(1, 10).Draw(t, "most"))
			case 5:
				w.Remove(part(i))
				delete(known, i)
			}
		}
		for drain(1000) > 0 {
		}
		for i, r := range known {
			if !r.Told || r.End != ends[i] {
				t.Fatalf("partition %d ends at %d, the watch knows %d (told %v)", i, ends[i], r.End, r.Told)
			}
		}
	})
}

// TestOverflowResets: a watch that is not read has a limited queue, and then gets the
// ends once.
func TestOverflowResets(t *testing.T) {
	h := New(func() {})
	w := h.Open(10)
	w.add(segment.Event{Partition: part(0)})
	w.add(segment.Event{Partition: part(1)})
	for o := range topic.Offset(1000) {
		h.Publish([]segment.Event{placement(part(0), o, o+1)})
	}
	if len(w.queue) > 10 {
		t.Errorf("%d events wait", len(w.queue))
	}
	r, resets := hubtest.Reader{}, 0
	for {
		events, err := w.Take(4096)
		if err != nil {
			t.Fatal(err)
		}
		if len(events) == 0 {
			break
		}
		for _, e := range events {
			if e.Reset {
				resets++
			}
			if e.Partition == part(0) {
				r.Read(t, e)
			}
		}
	}
	if r.End != 1000 || r.Resets != 1 || resets != 2 { // it also had the first event of the other partition
		t.Errorf("known up to %d after %d resets of %d", r.End, r.Resets, resets)
	}
}

// TestResetCarriesUndecidedOffsets: after an overflow, a reader knows where the last open transaction begins now.
func TestResetCarriesUndecidedOffsets(t *testing.T) {
	h := New(func() {})
	w := h.Open(3)
	w.add(segment.Event{Partition: part(0)})
	undecided := []int64{0, 1, 2, 3, 0, 1} // by end, from 1 on
	for end := range undecided {
		e := placement(part(0), topic.Offset(end), topic.Offset(end+1))
		e.Undecided = undecided[end]
		h.Publish([]segment.Event{e})
	}
	events, err := w.Take(10)
	if err != nil || len(events) == 0 || !events[0].Reset {
		t.Fatalf("told %+v %v", events, err)
	}
	for _, e := range events {
		if e.Undecided != undecided[e.HighWatermark-1] {
			t.Errorf("end %d with %d undecided", e.HighWatermark, e.Undecided)
		}
	}
}

func TestRemovedTopicEndsItsWatches(t *testing.T) {
	h := New(func() {})
	w := h.Open(10)
	w.add(segment.Event{Partition: part(0)})
	h.Publish([]segment.Event{{Partition: part(0), Removed: true}})
	if w.Watching() != 0 || w.Watches(part(0)) || len(h.watches) != 0 {
		t.Error("still watched")
	}
	if events, err := w.Take(10); err != nil || len(events) != 2 || !events[1].Removed {
		t.Errorf("told %+v %v", events, err)
	}
}

func TestClosedWatchLeavesNothing(t *testing.T) {
	h := New(func() {})
	w := h.Open(10)
	w.add(segment.Event{Partition: part(0)})
	w.Close()
	w.add(segment.Event{Partition: part(1)}) // its stream still adds partitions
	if len(h.watches) != 0 || len(h.all) != 0 {
		t.Errorf("%d partitions, %d watches left", len(h.watches), len(h.all))
	}
}

func TestReplacedStateEndsWatches(t *testing.T) {
	h := New(func() {})
	w := h.Open(10)
	h.Lose()
	<-w.wake
	if _, err := w.Take(10); err == nil {
		t.Error("the watch goes on")
	}
}

// TestLaterKeepsTheOrder: whichever goroutine delivers them, a watch gets the events after it has joined, and no earlier one.
func TestLaterKeepsTheOrder(t *testing.T) {
	h := New(func() { t.Error("a queue is full") })
	var watches []*Watch
	end := topic.Offset(0)
	for command := range 400 {
		if command%50 == 0 {
			w := h.Open(1 << 20)
			w.add(segment.Event{Partition: part(0), HighWatermark: end})
			watches = append(watches, w)
		}
		events := make([]segment.Event, []int{manyEvents, 1, 2 * manyEvents}[command%3])
		for i := range events {
			end++
			events[i] = segment.Event{Partition: part(0), HighWatermark: end}
		}
		h.PublishLater(events)
	}
	for _, w := range watches {
		var got []segment.Event
		for len(got) == 0 || got[len(got)-1].HighWatermark < end {
			<-w.Wake()
			events, err := w.Take(1 << 20)
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, events...)
		}
		for i := 1; i < len(got); i++ {
			if got[i].HighWatermark != got[i-1].HighWatermark+1 {
				t.Fatalf("offset %d follows %d", got[i].HighWatermark, got[i-1].HighWatermark)
			}
		}
	}
}
