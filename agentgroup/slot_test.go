package agentgroup

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// zoneOf returns n settled members of a zone with the slots 1 to n, whose node ids begin at first.
func zoneOf(n int, first int32, zone, role string) (members []Member) {
	for i := range int32(n) {
		id := first + i
		members = append(members, Member{NodeID: id, Agent: fmt.Sprint("agent-", id), Gossip: fmt.Sprint("10.0.0.1:", id), Peer: "peer", Zone: zone,
			Roles: []string{role}, Settled: true, RelaySet: 1, Slot: uint32(n) - uint32(i)})
	}
	return members
}

// TestSlotsAgreeAfterOneRound: whatever slots the members have, their next ones differ, and nobody moves without a reason.
func TestSlotsAgreeAfterOneRound(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		members := zoneOf(rapid.IntRange(1, 8).Draw(t, "members"), 10, "a", "fetch")
		had := map[uint32]int{}
		for i := range members {
			members[i].Slot, members[i].Settled = rapid.Uint32Range(0, 10).Draw(t, "slot"), rapid.Bool().Draw(t, "settled")
			had[members[i].Slot]++
		}
		closeGaps := rapid.Bool().Draw(t, "close gaps")
		all := slices.Concat(members, zoneOf(3, 1, "b", "fetch"), zoneOf(3, 4, "a", "produce"))
		taken := map[uint32]bool{0: true}
		for _, m := range members {
			slot, fits := slotOf(m, all, closeGaps), !closeGaps || int(m.Slot) <= len(members)
			stays := m.Slot != 0 && had[m.Slot] == 1 && fits
			if taken[slot] || (stays && slot != m.Slot) || ((slot != m.Slot || closeGaps) && int(slot) > len(members)) {
				t.Fatalf("node %d moves from slot %d to %d", m.NodeID, m.Slot, slot)
			}
			taken[slot] = true
		}
	})
}

// TestSegmentsConcernOneAgentOfEachZone: with as many agents that fetch as produce, the agent that serves a partition owns the segments
// that have it. With twice as many, it owns those of half of its bytes.
func TestSegmentsConcernOneAgentOfEachZone(t *testing.T) {
	producers := NewRing(settle).With(0, zoneOf(4, 1, "a", "produce"))
	for fetchers, least := range map[int]int{4: 1000, 8: 450} {
		analytics := NewRing(settle).With(0, slices.Concat(zoneOf(fetchers, 20, "a", "fetch"), zoneOf(fetchers, 40, "b", "fetch")))
		aligned := 0
		for i := range int32(1000) {
			p := topic.Partition{Topic: topic.ID{7}, Index: i}
			affinity := segment.AffinityOf(p)
			writer, _ := producers.Leader(0, p, "a", "produce")
			reader, _ := analytics.Leader(0, p, "b", "fetch")
			if owner, _ := analytics.Owner(0, string(affinity[:]), "b"); owner.NodeID != reader.NodeID {
				t.Fatalf("node %d leads %v, and node %d owns its segments", reader.NodeID, p, owner.NodeID)
			}
			if writer.Slot == reader.Slot {
				aligned++
			}
		}
		if aligned < least {
			t.Errorf("%d agents that fetch: %d of 1000 partitions have the same slot in both groups", fetchers, aligned)
		}
	}
}

func TestMembersChooseSlots(t *testing.T) {
	first := agent(t, "prod", 5, nil, nil)
	seeds := []string{first.Self().Gossip}
	second := agent(t, "prod", 6, seeds, nil)
	agent(t, "prod", 7, seeds, nil)
	slots := func(want string) func([]Member) bool {
		return func(members []Member) bool {
			got := ""
			for _, m := range members {
				got += fmt.Sprint(m.Slot)
			}
			return got == want
		}
	}
	first.sees(t, "three slots", slots("123"))
	if err := second.Leave(t.Context()); err != nil {
		t.Fatal(err)
	}
	first.seesIDs(t, "5 7")
	next := agent(t, "prod", 8, seeds, nil)
	next.sees(t, "the free slot taken", slots("132"))
}

// TestRelayTargets: runs of eight within a zone and relay set, whose first member is healthy.
func TestRelayTargets(t *testing.T) {
	members := slices.Concat(zoneOf(2, 1, "a", "fetch"), zoneOf(13, 3, "a", "produce"), zoneOf(2, 20, "b", "produce"))
	members[2].Cut, members[3].RelaySet, members[4].Settled = true, 2, false
	r := NewRing(settle).With(0, members)
	got := map[int32]int32{}
	for _, m := range members {
		if target, ok := r.relayTarget(0, m); ok {
			got[m.NodeID] = target.NodeID
		}
	}
	if want := "map[7:6 8:6 9:6 10:6 11:6 12:6 13:6 15:14 21:20]"; fmt.Sprint(got) != want {
		t.Errorf("targets %v, want %s", got, want)
	}
}

func TestTLSSharesTheGossipPort(t *testing.T) {
	first := agent(t, "prod", 1, nil, nil)
	echo := func() string {
		conn, err := net.Dial("tcp", first.Self().Gossip)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := conn.Write([]byte{tlsHandshake, 'x'}); err != nil {
			t.Fatal(err)
		}
		answer, _ := io.ReadAll(conn) // a refusal may reset the connection
		return string(answer)
	}
	if got := echo(); got != "" {
		t.Errorf("%q without a handler", got)
	}
	first.HandleTLS(func(conn net.Conn) {
		defer conn.Close()
		if _, err := io.CopyN(conn, conn, 2); err != nil {
			t.Error(err)
		}
	})
	if got := echo(); got != "\x16x" {
		t.Errorf("the handler has read %q", got)
	}
	agent(t, "prod", 2, []string{first.Self().Gossip}, nil).seesIDs(t, "1 2")
}

// TestFullMetadataLeavesOutTheSlot: an agent with long addresses still starts.
func TestFullMetadataLeavesOutTheSlot(t *testing.T) {
	m := Member{Agent: "a", Host: strings.Repeat("h", maxText)}
	for len(appendMeta(nil, m)) < MaxMeta {
		m.Zone += "z"
	}
	m.Slot, m.RelaySet = 1, 1
	if got, err := parseMeta(appendMeta(nil, m)); err != nil || got.Zone != m.Zone || got.Slot != 0 || got.RelaySet != 0 {
		t.Errorf("%+v, %v", got, err)
	}
}
