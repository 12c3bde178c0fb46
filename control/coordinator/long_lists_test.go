package coordinator

import (
	"runtime"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/internal/kafka"
)

// All groups wait while the machine works, so the strangers that a request names must cost next to nothing.
const strangers = 100_000

func expectCheap(t *testing.T, f func()) {
	t.Helper()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	if each := (after.TotalAlloc - before.TotalAlloc) / strangers; each > 10 {
		t.Errorf("each stranger costs %d bytes", each)
	}
}

func TestStrangersLeaveCheaply(t *testing.T) {
	b := newBed(t)
	b.beat(ConsumerHeartbeat{Member: "x", Names: []string{"a"}}, func(*ConsumerReply) {})
	if !b.has("x") {
		t.Fatal("the group has no member")
	}
	leavers := slices.Repeat([]Leaver{{Member: "y"}, {Member: "y", Instance: "i"}}, strangers/2)
	expectCheap(t, func() {
		if _, codes := b.m.Leave(b.now, "g", leavers); codes[0] != kafka.UnknownMemberID || codes[1] != kafka.UnknownMemberID {
			t.Errorf("codes %v", codes[:2])
		}
	})
}

func TestStrangersAreAssignedCheaply(t *testing.T) {
	b := newBed(t)
	var joined JoinReply
	b.join("", "x", []string{"a"}, nil, func(r *JoinReply) { joined = *r })
	b.tick(10_000)
	sync := Sync{Request: 100, Group: "g", Member: joined.Member, Generation: joined.Generation, Assignments: make([]Assignment, strangers)}
	expectCheap(t, func() { b.m.Sync(b.now, sync) })
	if b.m.groups["g"].storing == 0 {
		t.Error("the assignment is not being stored")
	}
}
