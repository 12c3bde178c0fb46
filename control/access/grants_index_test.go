package access

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (g *grant) covers(name string) bool {
	pattern, prefix := g.topicPattern()
	return name == pattern || (prefix && strings.HasPrefix(name, pattern))
}

func (g *grant) coversConsumer(name string) bool {
	pattern, prefix := g.consumerPattern()
	return g.pb.GetAccess() == controlpb.AccessOffsets && (name == pattern || (prefix && strings.HasPrefix(name, pattern)))
}

// TestGrantIndex compares the index of a group's grants with a search of all grants, while grants come, change, expire and go.
func TestGrantIndex(t *testing.T) {
	shares, topics, consumers := []string{"default", "a", "b"}, []string{"", "t", "to", "top", "other"}, []string{"", "c", "consumers"}
	found := 0
	for seed := range uint64(30) {
		rng := rand.New(rand.NewPCG(seed, 5))
		pick := func(of ...string) string { return of[rng.IntN(len(of))] }
		s := newTestState()
		for range 200 {
			now := s.clock.StateTime + int64(rng.IntN(20))
			s.clock.StateTime = now
			g := &grant{expired: rng.IntN(5) == 0, pb: &controlpb.Grant{
				Name: fmt.Sprint("g", rng.IntN(25)), Group: pick("x", "x", "y"), Share: pick(shares...), Access: pick(controlpb.RoleProduce, controlpb.RoleFetch, controlpb.RoleJobs, controlpb.AccessOffsets),
				Topic: pick(topics...), Prefix: rng.IntN(2) == 0, Create: rng.IntN(2) == 0,
			}}
			if rng.IntN(2) == 0 {
				g.pb.Until = now + int64(rng.IntN(100))
			}
			if g.pb.Access == controlpb.AccessOffsets {
				g.pb.ConsumerGroup = pick(consumers...) + pick("", "*")
			}
			if have, known := s.config.grants.Get(g.name()); known && rng.IntN(3) == 0 {
				s.config.dropGrant(have)
			} else {
				s.config.setGrant(g)
			}
			grants := slices.DeleteFunc(s.config.grants.Values(), func(g *grant) bool { return g.pb.Group != "x" })
			search := func(fits func(*grant) bool) *grant {
				if i := slices.IndexFunc(grants, func(g *grant) bool { return g.lives(now) && fits(g) }); i >= 0 {
					found++
					return grants[i]
				}
				return nil
			}
			of := s.config.grantsOf["x"]
			for _, in := range shares {
				for _, name := range append(topics, "topics", "nowhere") {
					for _, access := range []string{"", controlpb.RoleProduce, controlpb.RoleFetch, controlpb.AccessOffsets} {
						for _, create := range []bool{false, true} {
							want := search(func(g *grant) bool {
								return g.pb.Share == in && (access == "" || g.pb.Access == access) && (g.pb.Create || !create) && (name == "" || g.covers(name))
							})
							if got := of.find(in, name, access, create, now); got != want {
								t.Fatalf("seed %d: %s %s/%s create %v: %v, want %v", seed, access, in, name, create, got, want)
							}
						}
					}
					for _, consumer := range append(consumers, "con") {
						want := search(func(g *grant) bool {
							return g.pb.Share == in && g.coversConsumer(consumer) && (name == "" || g.covers(name))
						})
						if got := of.commits(in, name, consumer, now); got != (want != nil) {
							t.Fatalf("seed %d: offsets of %q in %s/%s: %v, want %v", seed, consumer, in, name, got, want)
						}
					}
				}
			}
			for _, name := range topics[1:] {
				if got, want := shareFor(s, name), shareBySearch(s, grants, name); got != want {
					t.Fatalf("seed %d: topic %s is created in %q, want %q", seed, name, got, want)
				}
			}
		}
	}
	if found == 0 {
		t.Error("no grant was ever found")
	}
}

var producing = Caller{Binding: "b", Group: "x", Roles: []string{controlpb.RoleProduce}}

func shareFor(s *State, name string) string {
	s.config.bindings.Set("b", &Binding{pb: &controlpb.Binding{Name: "b", Group: "x", Roles: []string{controlpb.RoleProduce}}})
	s.config.operatorBindings = 1
	share, _ := s.ShareFor(producing, name)
	return share
}

// shareBySearch is ShareFor as a search of a group's grants.
func shareBySearch(s *State, grants []*grant, name string) (share string) {
	best := -1
	for _, g := range grants {
		is, in := specific(g), g.pb.GetShare()
		if g.pb.Access == controlpb.RoleProduce && g.pb.GetCreate() && g.lives(s.clock.StateTime) && g.covers(name) && (is > best || (is == best && in == topic.DefaultShare)) {
			share, best = in, is
		}
	}
	return share
}

// TestManyGrants: what a call or a change visits does not depend on how many grants a group has.
func TestManyGrants(t *testing.T) {
	s := newTestState()
	put := func(i int) {
		s.config.setGrant(&grant{pb: &controlpb.Grant{Name: fmt.Sprint("g", i), Group: "x", Share: "a", Access: controlpb.RoleProduce, Topic: fmt.Sprint("t", i)}})
	}
	for i := range 5000 {
		put(i)
	}
	l := s.config.grantsOf["x"].shares["a"].accesses[controlpb.RoleProduce]
	looked := 0
	for list := range l.topics.matching("t77") {
		looked += len(list)
	}
	if looked != 1 || s.ProduceUntil("x", "a", "t77") != base.Never {
		t.Errorf("a call looks at %d of 5,000 grants", looked)
	}
}
