package quorum

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestCorrect reads members such as "1@a 2@b" and what the leader, node 1, knows. Each line of want is a change.
func TestCorrect(t *testing.T) {
	for _, c := range []struct {
		name, log string
		known     func(*Places)
		want      string
	}{
		{"nothing is known", "1@a 2@b", func(*Places) {}, ""},
		{"a node has moved", "1@a 2@b", func(p *Places) { p.Prove("2", "c") }, "2@c"},
		{"what a node says is not enough", "1@a 2@b", func(p *Places) { p.Say("2", "c") }, ""},
		{"two nodes have swapped their addresses", "1@a 2@b 3@c", func(p *Places) { p.Prove("2", "c"); p.Prove("3", "b") }, "3@3.moved.invalid:1 2@c 3@b"},
		{"a node has the address of one that is gone", "1@a 2@b 3@c", func(p *Places) { p.Prove("2", "c") }, "3@3.moved.invalid:1 2@c"},
		{"the leader has moved", "1@a 2@b", func(p *Places) { p.Say("1", "c"); p.Tell("2", map[string]string{"1": "c"}) }, "1@c"},
		{"the leader has not heard where others find it", "1@a 2@b", func(p *Places) { p.Say("1", "c") }, ""},
		{"others find the leader at two addresses", "1@a 2@b", func(p *Places) {
			p.Say("1", "c")
			p.Tell("2", map[string]string{"1": "b.example"})
			p.Tell("3", map[string]string{"1": "c"})
		}, "1@c"},
		{"the leader and another node have swapped", "1@a 2@b", func(p *Places) { p.Say("1", "b"); p.Tell("2", map[string]string{"1": "b"}); p.Prove("2", "a") }, "1@1.moved.invalid:1 2@a 1@b"},
		{"the leader's --peers are out of date", "1@a 2@b", func(p *Places) { p.Say("1", "a"); p.Tell("2", map[string]string{"1": "c"}) }, "1@c"},
		{"the leader claims the address of another node", "1@a 2@b", func(p *Places) { p.Say("1", "b"); p.Prove("2", "b") }, ""},
		{"a member that has joined again is another one", "1@a 2~x@b", func(p *Places) { p.Prove("2", "c") }, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			var members []Member
			for _, m := range strings.Fields(c.log) {
				id, at, _ := strings.Cut(m, "@")
				members = append(members, Member{ID: id, Address: at})
			}
			p := NewPlaces(nil)
			c.known(p)
			var got []string
			for range 9 { // more than it takes, to see that it ends
				id, address := p.Correct(members, "1")
				if id == "" {
					break
				}
				if Occupant(members, id, address) != "" {
					t.Fatalf("%s gets the address %s, which another member has", id, address)
				}
				members[slices.IndexFunc(members, func(m Member) bool { return m.ID == id })].Address = address
				got = append(got, id+"@"+address)
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("%v, want %s", got, c.want)
			}
		})
	}
}

func TestPlacesOfAMember(t *testing.T) {
	p := NewPlaces(map[string]string{"2": "named"})
	check := func(want ...string) {
		t.Helper()
		if got := p.Of("2~x", "stored"); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%v, want %v", got, want)
		}
	}
	check("named", "stored")
	p.Tell("3", map[string]string{"2~x": "told", "4": "another"})
	p.Say("2~x", "said", "")
	check("said", "named", "stored", "told")
	p.Prove("2~x", "stored")
	check("stored", "said", "named", "told")
	p.Say("2~x", "new") // it may leave the address that it has proved
	check("new", "stored", "named", "told")
	if !p.Doubtful("2~x") {
		t.Error("an old proof is enough")
	}
	p.Prove("2~x", "told")
	check("told", "new", "named", "stored")
	p.Say("2~x", "new")
	if p.Doubtful("2~x") {
		t.Error("a member that says the same as before must prove again where it is")
	}
	p.Prove("4", "told") // so the other one isn't there any more
	if got := p.Proved()["2~x"]; got != "" {
		t.Errorf("two members have proved to be at %s", got)
	}
	if got := NewPlaces(nil).Of("2", Nowhere("2")); len(got) != 0 {
		t.Errorf("%v leads nowhere", got)
	}
}
