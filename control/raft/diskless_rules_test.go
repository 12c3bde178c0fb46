package raft

import (
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/segment"
)

const olderRules = control.Rules - 1

// ledByOlderVersion stores what a leader with olderRules stores when it creates a cluster and stops.
func (b *disklessBed) ledByOlderVersion() {
	first := b.start("first")
	limits := first.node.config.Limits.Proto()
	if err := first.Close(); err != nil {
		b.t.Fatal(err)
	}
	place := journalPlace(b.store, "main", 1)
	b.lose(place.Prefix)
	log := &journal.Log{Place: place, Turns: segment.MetaKey("main", "1/turns/"), Begin: first.begin}
	leader, err := log.Lead(b.t.Context(), journal.Turn{Number: 2, Nonce: "older", Node: "older", Address: "older"})
	if err != nil {
		b.t.Fatal(err)
	}
	entry, err := proto.Marshal(&controlpb.Entry{Term: 1, Commands: []*controlpb.Command{{
		Time: time.Now().UnixMilli(),
		Op:   &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Limits: limits, Rules: olderRules, Node: "diskless"}},
	}}})
	if err == nil {
		_, err = leader.Append(b.t.Context(), 1, entry)
	}
	if err != nil {
		b.t.Fatal(err)
	}
}

// asks lets a standby with some rules ask a leader for a while.
func asks(leader *Diskless, rules uint32, period time.Duration) {
	for began := time.Now(); time.Since(began) < period; time.Sleep(time.Second) {
		leader.Heard(Report{RaftID: "other", Address: "other", Last: 1, Rules: rules})
	}
}

func wantRules(t *testing.T, when string, d *Diskless, want uint32) {
	t.Helper()
	d.Peek(func(s *control.State) {
		if s.Rules() != want {
			t.Errorf("%s: rules %d, want %d", when, s.Rules(), want)
		}
	})
}

// TestDisklessRulesWaitForOlderStandbys, which stop at the first entry with rules that they don't know.
func TestDisklessRulesWaitForOlderStandbys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDisklessBed(t)
		b.ledByOlderVersion()
		leader := b.start("a")
		wantRules(t, "after the takeover", leader, olderRules)
		asks(leader, olderRules, 2*RulesWait)
		time.Sleep(RulesWait - 5*time.Second)
		wantRules(t, "while the older standby may restart", leader, olderRules)

		if err := leader.Close(); err != nil {
			t.Fatal(err)
		}
		leader = b.start("b")
		time.Sleep(RulesWait - 5*time.Second)
		wantRules(t, "with a leader that can't know what its predecessor has heard", leader, olderRules)
		time.Sleep(10 * time.Second)
		wantRules(t, "when the older standby is long gone", leader, control.Rules)
		wantRules(t, "at a new standby", b.start("c"), control.Rules)
	})
}

func TestDisklessRulesWaitForNoOtherStandby(t *testing.T) {
	for _, rules := range []uint32{olderRules - 1, control.Rules, control.Rules + 1} {
		synctest.Test(t, func(t *testing.T) {
			b := newDisklessBed(t)
			b.ledByOlderVersion()
			leader := b.start("a")
			asks(leader, rules, RulesWait+5*time.Second)
			wantRules(t, "after the wait", leader, control.Rules)
		})
	}
}

func TestNewDisklessClusterHasTheNewestRules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wantRules(t, "at the start", newDisklessBed(t).start("a"), control.Rules)
	})
}
