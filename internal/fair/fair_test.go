package fair

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"testing"
	"testing/synctest"
)

func TestOneGroupLeavesRoom(t *testing.T) {
	own := 0
	for Admits(own, 1, own, 1000) {
		own++
	}
	if own != 750 {
		t.Errorf("a group alone gets %d of 1000", own)
	}
	other := 0
	for Admits(other, 1, own+other, 1000) {
		other++
	}
	if other != 188 {
		t.Errorf("beside it, another one gets %d", other)
	}
}

// TestQueueServesGroupsInTurn: however much one group has queued, an item of another one waits for one of its items at most, and the items
// of each group stay in order.
func TestQueueServesGroupsInTurn(t *testing.T) {
	type numbered struct {
		group string
		n     int
	}
	var q Queue[numbered]
	random := rand.New(rand.NewPCG(1, 1))
	for n := range 10_000 {
		q.Push("busy", numbered{"busy", n}, 1+random.IntN(1000))
	}
	next := 0
	pop := func() string {
		x, ok := q.Pop(math.MaxInt)
		if !ok || (x.group == "busy" && x.n != next) {
			t.Fatalf("got %v, %t; the busy group's next item is %d", x, ok, next)
		}
		if x.group == "busy" {
			next++
		}
		return x.group
	}
	for range 100 {
		for range random.IntN(20) {
			pop()
		}
		q.Push("quiet", numbered{group: "quiet"}, 10)
		if first := pop(); first != "quiet" && pop() != "quiet" {
			t.Fatal("the quiet group waits for two items of the busy one")
		}
	}
	if _, ok := q.Pop(0); ok || q.Size() != q.SizeOf("busy") || q.SizeOf("quiet") != 0 {
		t.Errorf("an item that is too large was taken (%t), or sizes are wrong: %d, %d, %d", ok, q.Size(), q.SizeOf("busy"), q.SizeOf("quiet"))
	}
	for !q.Empty() {
		pop()
	}
	if next != 10_000 || q.Size() != 0 {
		t.Errorf("%d items came out, and the size is %d", next, q.Size())
	}
}

func TestQueueDividesBySize(t *testing.T) {
	var q Queue[int]
	for range 1000 {
		q.Push("large", 100, 100)
		q.Push("small", 10, 10)
	}
	served := map[int]int{}
	for range 550 {
		size, _ := q.Pop(math.MaxInt)
		served[size] += size
	}
	if served[100] != 5000 || served[10] != 5000 {
		t.Errorf("served by the size of items: %v", served)
	}
}

func TestItemsThatComeOneByOneGetNoMore(t *testing.T) {
	var q Queue[string]
	for range 1000 {
		q.Push("steady", "steady", 10)
	}
	served := map[string]int{}
	for range 1000 {
		if q.SizeOf("single") == 0 {
			q.Push("single", "single", 10)
		}
		group, _ := q.Pop(math.MaxInt)
		served[group]++
	}
	if served["steady"] != 500 {
		t.Errorf("served: %v", served)
	}
}

func TestAGroupWaitsForItselfAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := NewGate(10)
		leave, err := g.Enter(With(t.Context(), "busy"), 1000)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(With(t.Context(), "busy"))
		waited := make(chan error, 1)
		go func() { _, err := g.Enter(ctx, 1); waited <- err }()
		synctest.Wait()
		other, err := g.Enter(With(t.Context(), "quiet"), 10)
		if err != nil || len(waited) != 0 {
			t.Fatalf("the other group gets %v, and %d of the busy one got in", err, len(waited))
		}
		cancel()
		if err := <-waited; !errors.Is(err, context.Canceled) {
			t.Errorf("a wait that is given up ends with %v", err)
		}
		leave()
		other()
		if len(g.groups) != 0 {
			t.Errorf("the gate remembers %d groups without work", len(g.groups))
		}
	})
}
