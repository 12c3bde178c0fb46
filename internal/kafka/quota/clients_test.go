package quota

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"
)

var (
	epoch      = time.Unix(1_700_000_000, 0)
	alice, app = Name{Text: "alice"}, Name{Text: "app"}
	each       = Name{Default: true}
)

func clientsWith(agents int, changes ...Change) *Clients {
	c := &Clients{}
	c.Set(Rules{}.With(changes...), agents)
	return c
}

// TestPrecedenceIsKafkas removes the rule that applies, one after another.
func TestPrecedenceIsKafkas(t *testing.T) {
	var changes []Change
	for i, e := range []Entity{{alice, app}, {alice, each}, {alice, Name{}}, {each, app}, {each, each}, {each, Name{}}, {Name{}, app}, {Name{}, each}} {
		changes = append(changes, Change{e, ConsumerBytes, float64(100 + i)})
	}
	for i := range changes {
		// A rule of higher precedence for another kind of quota hides nothing.
		c := clientsWith(1, append(slices.Clone(changes[i:]), Change{changes[0].Entity, ProducerBytes, 5})...)
		if got := c.Left(epoch, "alice", "app"); got != int64(100+i) {
			t.Errorf("%s should apply, but the rate is %d", changes[i].Entity, got)
		}
	}
	if got := clientsWith(1, changes[:4]...).Left(epoch, "bob", "other"); got != math.MaxInt64 {
		t.Errorf("a client that no rule names has the rate %d", got)
	}
	if got := clientsWith(1, changes...).Left(epoch, "alice", ""); got != 101 {
		t.Errorf("a client without an id has the rate %d, want the user's default for ids", got)
	}
}

func TestWhoSharesAQuota(t *testing.T) {
	for e, want := range map[Entity]string{
		{each, each}: "same", {each, Name{}}: "same other-id", {Name{}, each}: "same other-user",
	} {
		c, got := clientsWith(1, Change{e, ProducerBytes, 100}), ""
		c.Take(epoch, ProducerBytes, "alice", "app", 200)
		for _, x := range [][3]string{{"same", "alice", "app"}, {" other-id", "alice", "b"}, {" other-user", "bob", "app"}} {
			if c.Take(epoch, ProducerBytes, x[1], x[2], 1) > 0 {
				got += x[0]
			}
		}
		if got != want {
			t.Errorf("with a quota for %s, these wait: %q, want %q", e, got, want)
		}
	}
}

func TestAgentsDivideClientQuotas(t *testing.T) {
	user := Entity{User: alice}
	c := clientsWith(4, Change{user, ProducerBytes, 1000}, Change{user, RequestPercentage, 2}, Change{user, Mutations, 0.5})
	for _, tc := range []struct {
		Key
		n    int64
		want time.Duration // beyond the burst
	}{{ProducerBytes, 750, 2 * time.Second}, {RequestPercentage, 100, time.Second}, {Mutations, 1, 7 * time.Second}} {
		if got := c.Take(epoch, tc.Key, "alice", "", tc.n); got != tc.want {
			t.Errorf("%s: waits %v after %d, want %v", tc.Key, got, tc.n, tc.want)
		}
	}
	c.Set(Rules{}.With(Change{user, ProducerBytes, 1000}), 2)
	if got := c.Take(epoch, ProducerBytes, "alice", "", 0); got != time.Second {
		t.Errorf("with half as many agents, the debt takes %v", got)
	}
	if c.Set(nil, 2); c.Any() || c.Take(epoch, ProducerBytes, "alice", "", 1<<40) != 0 {
		t.Error("a quota outlives its rule")
	}
}

// TestI10ClientIDsAreBounded: a user that makes up client ids gets no more memory, and doesn't slow down others.
func TestI10ClientIDsAreBounded(t *testing.T) {
	c := clientsWith(1, Change{Entity{each, each}, ProducerBytes, 100})
	var wait time.Duration
	for i := range maxBucketsOfUser + 100 {
		wait = c.Take(epoch, ProducerBytes, "mallory", fmt.Sprint(i), 50)
	}
	if len(c.buckets) != maxBucketsOfUser+1 || wait == 0 || c.Take(epoch, ProducerBytes, "alice", "app", 50) != 0 {
		t.Errorf("%d buckets, and the last id waits %v", len(c.buckets), wait)
	}
	for i := range maxBuckets {
		c.Take(epoch, ProducerBytes, fmt.Sprint(i), "app", 50)
	}
	if len(c.buckets) != maxBuckets+1 {
		t.Errorf("%d buckets for many users", len(c.buckets))
	}
	if c.Take(epoch.Add(2*MaxWait), ProducerBytes, "bob", "app", 1); len(c.buckets) != 1 {
		t.Errorf("%d buckets after a pause", len(c.buckets))
	}
}

func TestRulesWithChanges(t *testing.T) {
	a, b := Entity{User: alice}, Entity{Client: each}
	first := Rules{}.With(Change{b, Mutations, 1}, Change{a, ProducerBytes, 1}, Change{a, ProducerBytes, 2}, Change{a, ConsumerBytes, 3})
	second := first.With(Change{b, Mutations, 0}, Change{a, ConsumerBytes, 0})
	if want := []Change{{a, ProducerBytes, 2}, {a, ConsumerBytes, 3}, {b, Mutations, 1}}; !slices.Equal(first.Changes(), want) {
		t.Errorf("%v, want %v", first.Changes(), want)
	}
	if len(second) != 1 || second[0] != (Rule{a, [Keys]float64{2}}) {
		t.Errorf("after removals: %v", second)
	}
	for _, c := range []Change{{a, ProducerBytes, 1.5}, {a, Mutations, -1}, {a, Mutations, math.NaN()}, {a, Mutations, math.Inf(1)}, {Entity{}, Mutations, 1}, {a, Keys, 1}} {
		if c.Check() == nil {
			t.Errorf("accepted: %v %d %v", c.Entity, c.Key, c.Rate)
		}
	}
}
