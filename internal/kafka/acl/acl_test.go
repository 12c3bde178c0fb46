package acl

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func pick[T any](rng *rand.Rand, of ...T) T { return of[rng.IntN(len(of))] }

// Names have few letters, so that many are prefixes of others.
func randomName(rng *rand.Rand) string {
	name := ""
	for range 1 + rng.IntN(4) {
		name += pick(rng, "a", "a", "b", "*")
	}
	return name
}

func randomACL(rng *rand.Rand) ACL {
	return ACL{
		Principal: pick(rng, "User:a", "User:b", Everybody, "Group:a"), Resource: Resource{pick(rng, Topic, Topic, ConsumerGroup), randomName(rng)},
		Pattern: pick(rng, Literal, Prefixed), Operation: pick(rng, All, Read, Write, Describe, AlterConfigs, DescribeConfigs),
		Permission: pick(rng, Allow, Allow, Allow, Deny), Host: pick(rng, Wildcard, Wildcard, "10.0.0.1"),
	}
}

// slowly decides without the order of the ACLs.
func slowly(acls []ACL, principal, host string, op Operation, r Resource) (allowed bool) {
	for _, a := range acls {
		if (a.Principal == principal || a.Principal == Everybody) && (a.Host == host || a.Host == Wildcard) && a.Type == r.Type && a.covers(r.Name) && a.concerns(op) {
			if a.Permission == Deny {
				return false
			}
			allowed = true
		}
	}
	return allowed
}

// TestSearchFindsEveryACL: after any changes, a policy has the ACLs of a set, and decides as one that looks at them all.
func TestSearchFindsEveryACL(t *testing.T) {
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 0))
		p, set := Policy{}, map[ACL]bool{}
		for range 10 {
			before, was := p, slices.Clone(p.ACLs())
			more := []ACL{randomACL(rng), randomACL(rng), randomACL(rng), randomACL(rng)}
			gone := append([]ACL{randomACL(rng)}, p.ACLs()[:min(len(p.ACLs()), rng.IntN(3))]...)
			p = p.With(append(more, more[0])...).Without(gone...)
			for _, a := range more {
				set[a] = true
			}
			for _, a := range gone {
				delete(set, a)
			}
			if !slices.Equal(before.ACLs(), was) {
				t.Fatalf("seed %d: a change has changed the earlier policy", seed)
			}
		}
		if again := (Policy{}).With(p.ACLs()...); len(p.ACLs()) != len(set) || !slices.IsSortedFunc(p.ACLs(), Compare) || again.size != p.size || again.byHost != p.byHost {
			t.Fatalf("seed %d: %+v, want %v", seed, p, set)
		}
		for range 200 {
			asked := randomACL(rng)
			principal, host := pick(rng, "User:a", "User:b", "User:c"), pick(rng, "10.0.0.1", "10.0.0.2")
			c := p.Client(principal, host)
			if got := c.Decide(asked.Operation, asked.Resource); got.Allowed != slowly(p.ACLs(), principal, host, asked.Operation, asked.Resource) {
				t.Fatalf("seed %d: %s at %s, %s on %s: %s, with %v", seed, principal, host, asked.Operation, asked.Resource, got, p.ACLs())
			}
		}
	}
}

func allow(op Operation, r Resource) ACL {
	return ACL{Principal: "User:a", Resource: r, Pattern: Literal, Operation: op, Permission: Allow, Host: Wildcard}
}

func (a ACL) denying() ACL       { a.Permission = Deny; return a }
func (a ACL) prefixed() ACL      { a.Pattern = Prefixed; return a }
func (a ACL) at(host string) ACL { a.Host = host; return a }

func TestDecisionsAndTheirReasons(t *testing.T) {
	orders := OnTopic("orders")
	for _, tc := range []struct {
		acls []ACL
		op   Operation
		on   Resource
		want string
	}{
		{nil, Read, orders, "no ACL allows it"},
		{[]ACL{allow(Write, orders)}, Describe, orders, `this ACL allows it: allow User:a write on topic "orders"`},
		{[]ACL{allow(Create, orders)}, Describe, orders, "no ACL allows it"},
		{[]ACL{allow(AlterConfigs, OnTopic("*"))}, DescribeConfigs, orders, "this ACL allows it: allow User:a alter-configs on every topic"},
		{[]ACL{allow(Write, orders), allow(Read, orders).denying()}, Describe, orders, `this ACL allows it: allow User:a write on topic "orders"`},
		{[]ACL{allow(Read, orders), allow(All, OnTopic("o")).prefixed().denying()}, Read, orders, `this ACL denies it: deny User:a all on topics that begin with "o"`},
		{[]ACL{allow(Read, orders).at("0:0:0:0:0:0:0:1")}, Read, orders, `this ACL allows it: allow User:a read on topic "orders" from 0:0:0:0:0:0:0:1`},
		{[]ACL{allow(Read, orders).at("::2")}, Read, orders, "no ACL allows it"},
		{[]ACL{allow(Create, TheCluster)}, Create, orders, "this ACL allows it: allow User:a create on the cluster"},
		{[]ACL{allow(Write, orders)}, IdempotentWrite, TheCluster, `this ACL allows it: allow User:a write on topic "orders"`},
		{[]ACL{allow(Write, orders), allow(Write, OnTopic("ord")).prefixed().denying()}, IdempotentWrite, TheCluster, "no ACL allows it"},
	} {
		c := new(Policy{}.With(tc.acls...)).Client("User:a", "::1")
		if got := c.Permits(tc.op, tc.on); got.String() != tc.want || got.Allowed != strings.Contains(tc.want, "this ACL allows") {
			t.Errorf("%v, %s on %s: %t, %s; want %s", tc.acls, tc.op, tc.on, got.Allowed, got, tc.want)
		}
	}
	root := new(Policy{}.With(allow(All, orders).denying()).WithSuperUsers("User:a")).Client("User:a", "")
	if d := root.Decide(Read, orders); !d.Allowed || !d.SuperUser {
		t.Errorf("a super user: %s", d)
	}
}

func TestExceptions(t *testing.T) {
	orders := OnTopic("orders")
	p := Policy{}.With(allow(Read, orders).at("10.0.0.1"), allow(Read, orders).at("10.0.0.2"), allow(All, orders).at("10.0.0.2").denying(), allow(Write, orders))
	c := p.Client("User:a", "")
	if read, write := c.Exceptions(Read, orders), c.Exceptions(Write, orders); fmt.Sprint(read, write) != "[10.0.0.1] [10.0.0.2]" {
		t.Errorf("reads only from %v, writes not from %v", read, write)
	}
}

func TestNamesAsPeopleTypeThem(t *testing.T) {
	for _, text := range []string{"describe-configs", "DescribeConfigs", " DESCRIBE_CONFIGS\r"} {
		if op, ok := ParseOperation(text); !ok || op != DescribeConfigs {
			t.Errorf("%q is %s, %t", text, op, ok)
		}
	}
	if _, ok := ParseOperation("any"); ok || len(OperationNames()) != 14 {
		t.Errorf("the operations are all and 13 others: %v", OperationNames())
	}
}

// TestSuggestionsAllowNoMoreThanWasTried: clients choose the names, and operators paste the commands.
func TestSuggestionsAllowNoMoreThanWasTried(t *testing.T) {
	for name, want := range map[string]string{
		"billing": "--user a --operation read --consumer-group billing", "b*": "--user a --operation read --consumer-group 'b*' --literal",
		"$(x) 'y'": `--user a --operation read --consumer-group '$(x) '\''y'\'''`, " b": "--user a --operation read --consumer-group ' b' --literal",
		"*": "", "": "", "\xff": "", strings.Repeat("é", MaxText): "", "a" + strings.Repeat("€", MaxText): "",
	} {
		var ds Denials
		ds.Add(Denial{Attempt: Attempt{"User:a", Read, Resource{ConsumerGroup, name}}})
		got := ""
		if a, ok := ds.Take()[0].Allowing(); ok {
			got = a.Flags()
		}
		if got != want {
			t.Errorf("%.20q: %s, want %s", name, got, want)
		}
	}
	if _, ok := (Attempt{Everybody, Read, OnTopic("orders")}).Allowing(); ok {
		t.Error("a user with the name * gets rights for everybody")
	}
}

func TestI10DenialsAreBounded(t *testing.T) {
	var ds Denials
	for _, principal := range []string{"User:loud", "User:other", "User:late"} {
		for i := range MaxDenials {
			ds.Add(Denial{Attempt: Attempt{principal, Read, OnTopic(fmt.Sprint(i))}})
		}
	}
	ds.Add(Denial{Attempt: Attempt{"User:loud", Read, OnTopic("0")}, Times: 5})
	all := ds.Take()
	if len(all) != MaxDenials || all[0].Times != 6 || all[MaxDenialsOfOne].Principal != "User:other" || len(ds.Take()) != 0 {
		t.Errorf("%d denials, the first %+v", len(all), all[0])
	}
}

// FuzzDenial: whatever a client names can be stored.
func FuzzDenial(f *testing.F) {
	f.Add("a", "orders", "::1")
	f.Add("\xff", strings.Repeat("\xffa", MaxText), "")
	f.Fuzz(func(t *testing.T, user, name, host string) {
		var ds Denials
		ds.Add(Denial{Attempt: Attempt{UserPrefix + user, Read, OnTopic(name)}, Host: host})
		d := ds.Take()[0]
		if err := d.Check(); err != nil || !utf8.ValidString(d.Principal+d.Name+d.Host) {
			t.Errorf("%+v: %v", d, err)
		}
	})
}

// crowded has 20,000 ACLs, of 2,000 users.
func crowded() *Policy {
	var acls []ACL
	for i := range 20_000 {
		a := allow(Write, OnTopic(fmt.Sprintf("team-%d.events-%d", i/10, i%10)))
		a.Principal, a.Pattern = fmt.Sprint("User:service-", i/10), Literal+Pattern(i%2)
		acls = append(acls, a)
	}
	return new(Policy{}.With(acls...))
}

func TestADecisionAllocatesNothing(t *testing.T) {
	p := crowded()
	if n := testing.AllocsPerRun(10, func() {
		if c := p.Client("User:service-77", "10.0.0.1"); !c.Permits(Write, OnTopic("team-77.events-3.eu")).Allowed {
			t.Fatal("denied")
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkRequest(b *testing.B) {
	p := crowded()
	for b.Loop() {
		c := p.Client("User:service-77", "10.0.0.1")
		c.Permits(Write, OnTopic("team-77.events-3.eu"))
	}
}
