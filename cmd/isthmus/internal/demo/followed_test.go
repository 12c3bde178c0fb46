package demo

import (
	"testing"
	"time"
)

// TestAnEventIsFollowedUntilItIsRead: while analytics has no access, the page shows that the same event waits.
func TestAnEventIsFollowedUntilItIsRead(t *testing.T) {
	var f follower
	began := time.Unix(1000, 0)
	event := func(kind string, sequence uint64) gameEvent {
		return gameEvent{Event: kind, Name: "Ada", Item: "rope", Stream: 3, Sequence: sequence, Sent: began.UnixNano()}
	}
	f.sent(event("move", 0), began)
	f.sent(event("pickup", 1), began)
	f.stored(event("pickup", 1), 41, began.Add(200*time.Millisecond))
	f.stored(event("hit", 2), 42, began.Add(300*time.Millisecond))
	f.read(event("move", 0), began.Add(time.Second))
	later := began.Add(time.Minute)
	f.sent(event("hit", 3), later)
	want := Followed{Number: 1, Text: "Ada finds the rope", Partition: 3, Offset: 41, Stored: 200}
	if got := f.now(); got != want {
		t.Errorf("before it is read: %+v", got)
	}
	f.read(event("pickup", 1), later)
	f.sent(event("hit", 4), later.Add(followPause/2))
	if want.Read = 60_000; f.now() != want {
		t.Errorf("after it is read: %+v", f.now())
	}
	f.sent(event("hit", 5), later.Add(followPause))
	if got := f.now(); got != (Followed{Number: 2, Text: "Ada scores a hit", Partition: 3}) {
		t.Errorf("the next one: %+v", got)
	}
}
