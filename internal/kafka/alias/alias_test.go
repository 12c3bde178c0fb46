package alias

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestAsked(t *testing.T) {
	for want, ids := range map[int][]string{
		8: {
			"connections=8", "orders,connections=8", "orders, Connections = 8 ", "orders CONNECTIONS=08\r", "\ufeffconnections=8", "a;connections=8",
			"app,zone=eu-1a,connections=8", "app,connections=8,zone=eu-1a", "app,connections=8-StreamThread-1-producer",
			"connections=8,connections=4", "connections=many,connections=8", "max.connections=2,connections=8",
		},
		1: {
			"", "orders", "connections", "connections=", "a,connections=0", "a,connections=1", "a,connections=-8", "a,connections=eight",
			"db_connections=8", "max.connections=8", "my-connections=8", "interconnections=8", "\xff",
		},
		MaxOfAgent: {"a,connections=32", "a,connections=33", "a,connections=1000", "a,connections=" + strings.Repeat("9", 100)},
	} {
		for _, id := range ids {
			if got := Asked(id); got != want {
				t.Errorf("%q asks for %d, want %d", id, got, want)
			}
			if changed := Asking(id, 16); Asked(changed) != 16 {
				t.Errorf("%q has become %q, which doesn't ask for 16", id, changed)
			}
		}
	}
}

func TestAskingKeepsTheRest(t *testing.T) {
	for id, want := range map[string]string{
		"":                             "connections=8",
		"orders":                       "orders,connections=8",
		"a,Connections = 2,zone=eu-1a": "a,connections=8,zone=eu-1a",
		"max.connections=2":            "max.connections=2,connections=8",
	} {
		if got := Asking(id, 8); got != want {
			t.Errorf("%q has become %q, want %q", id, got, want)
		}
	}
}

func TestPartitionsTakeAliasesInTurn(t *testing.T) {
	const agent = step - 1
	for connections := 2; connections <= MaxOfAgent; connections++ {
		v, led := NewView(connections, []int32{1, agent}), map[int32]int{}
		for i := range int32(3 * connections) {
			led[v.Leader(topic.Partition{Topic: topic.ID{byte(7 * connections)}, Index: i}, agent)]++
		}
		for _, id := range v.IDs(agent) {
			if len(led) != connections || led[id] != 3 || v.Agent(id) != agent {
				t.Fatalf("%d connections: the ids %v lead %v", connections, v.IDs(agent), led)
			}
		}
	}
}

func TestTopicsWithOnePartitionSpread(t *testing.T) {
	v, used := NewView(8, []int32{1}), map[int32]bool{}
	for i := range byte(8) {
		used[v.Leader(topic.Partition{Topic: topic.ID{i}}, 1)] = true
	}
	if len(used) != 8 {
		t.Errorf("eight topics use %v", used)
	}
}

func TestLimitsOfAGroup(t *testing.T) {
	for size, want := range map[int]int{1: 32, 32: 32, 33: 31, 512: 2, 513: 1, 2000: 1} {
		agents := make([]int32, size)
		for i := range agents {
			agents[i] = int32(i + 1)
		}
		if got := len(NewView(MaxOfAgent, agents).IDs(1)); got != want {
			t.Errorf("%d agents have %d ids each, want %d", size, got, want)
		}
	}
	v := NewView(8, []int32{1, step + 1})
	if len(v.IDs(1)) != 1 || v.Agent(step+1) != step+1 || v.Leader(topic.Partition{Index: 3}, 1) != 1 {
		t.Errorf("beside a large id, agent 1 has the ids %v", v.IDs(1))
	}
	if got := NewView(8, []int32{1}).Leader(topic.Partition{Topic: topic.ID{3}}, 1<<31-1); got != 1<<31-1 {
		t.Errorf("an agent with a large id that has just joined is %d", got)
	}
}
