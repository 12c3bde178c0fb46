package assignor

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/internal/topic"
)

func randomGroup(rng *rand.Rand, topics, subscriptions, members int) Group {
	g := Group{Partitions: map[topic.ID]int32{}, Subscriptions: make([][]topic.ID, subscriptions)}
	for i := range topics {
		id := topic.ID{byte(i), byte(i >> 8)}
		g.Partitions[id] = 1 + rng.Int32N(12)
		for s := range g.Subscriptions {
			if rng.IntN(2) == 0 || subscriptions == 1 {
				g.Subscriptions[s] = append(g.Subscriptions[s], id)
			}
		}
	}
	for range members {
		g.Members = append(g.Members, Member{Subscription: rng.IntN(subscriptions)})
	}
	return g
}

// assign checks that every partition with a reader goes to exactly one of them, and makes the result the former assignment. It returns
// how many partitions left a member.
func assign(t *testing.T, name string, g Group) (moved int) {
	t.Helper()
	assigned, _ := Assign(name, g)
	if again, _ := Assign(name, g); !reflect.DeepEqual(assigned, again) {
		t.Fatal("two runs differ")
	}
	owners, read := map[topic.Partition]int{}, map[topic.ID]bool{}
	for i, m := range g.Members {
		for _, id := range g.Subscriptions[m.Subscription] {
			read[id] = true
		}
		for _, p := range assigned[i] {
			if !slices.Contains(g.Subscriptions[m.Subscription], p.Topic) || p.Index >= g.Partitions[p.Topic] {
				t.Fatalf("member %d gets %s, which it may not read", i, p)
			}
			owners[p]++
		}
		for _, p := range m.Former {
			if !slices.Contains(assigned[i], p) {
				moved++
			}
		}
		g.Members[i].Former = assigned[i]
	}
	for id := range read {
		for index := range g.Partitions[id] {
			if p := (topic.Partition{Topic: id, Index: index}); owners[p] != 1 {
				t.Fatalf("%s has %d owners", p, owners[p])
			}
		}
	}
	return moved
}

// checkEven checks that no member could give a partition to one that has at least two fewer.
func checkEven(t *testing.T, g Group) {
	t.Helper()
	for i, from := range g.Members {
		for j, to := range g.Members {
			for _, p := range from.Former {
				if len(from.Former) > len(to.Former)+1 && slices.Contains(g.Subscriptions[to.Subscription], p.Topic) {
					t.Fatalf("member %d has %d partitions and could give %s to member %d, which has %d", i, len(from.Former), p, j, len(to.Former))
				}
			}
		}
	}
}

func TestUniformIsEvenAndMovesLittle(t *testing.T) {
	for seed := range uint64(300) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 0))
			g := randomGroup(rng, 1+rng.IntN(6), 1+rng.IntN(4), 2+rng.IntN(9))
			equal := len(g.Subscriptions) == 1
			assign(t, Uniform, g)
			checkEven(t, g)
			if moved := assign(t, Uniform, g); moved > 0 {
				t.Fatalf("%d partitions move without a change", moved)
			}
			g.Members = slices.Insert(g.Members, 0, Member{})
			if moved := assign(t, Uniform, g); equal && moved != len(g.Members[0].Former) {
				t.Fatalf("%d partitions move, and the new member gets %d", moved, len(g.Members[0].Former))
			}
			checkEven(t, g)
			g.Members = slices.Delete(g.Members, 1, 2)
			if moved := assign(t, Uniform, g); equal && moved > 0 {
				t.Fatalf("%d partitions of other members move when one leaves", moved)
			}
			checkEven(t, g)
			g.Partitions[topic.ID{}] += 3
			assign(t, Uniform, g)
			checkEven(t, g)
		})
	}
}

func TestUniformSpreadsEachTopic(t *testing.T) {
	a, b := topic.ID{1}, topic.ID{2}
	g := Group{Partitions: map[topic.ID]int32{a: 2, b: 2}, Subscriptions: [][]topic.ID{{a, b}}, Members: []Member{{}}}
	assign(t, Uniform, g)
	g.Members = append(g.Members, Member{})
	assign(t, Uniform, g)
	if got := g.Members[1].Former; len(got) != 2 || got[0].Topic == got[1].Topic {
		t.Fatalf("the second member gets %v", got)
	}
}

func TestUniformBoundsItsWork(t *testing.T) {
	g := randomGroup(rand.New(rand.NewPCG(1, 0)), 400, 12, 1200)
	assign(t, Uniform, g)
	if _, work := Assign(Uniform, g); work > (maxRounds+2)*maxShares {
		t.Fatalf("%d steps", work)
	}
}

func TestRange(t *testing.T) {
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 0))
		assign(t, Range, randomGroup(rng, 1+rng.IntN(6), 1+rng.IntN(4), 1+rng.IntN(20)))
	}
	a, b := topic.ID{1}, topic.ID{2}
	got, _ := Assign(Range, Group{Partitions: map[topic.ID]int32{a: 3, b: 3}, Subscriptions: [][]topic.ID{{a, b}}, Members: make([]Member, 2)})
	want := [][]topic.Partition{
		{{Topic: a, Index: 0}, {Topic: a, Index: 1}, {Topic: b, Index: 0}, {Topic: b, Index: 1}},
		{{Topic: a, Index: 2}, {Topic: b, Index: 2}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}
