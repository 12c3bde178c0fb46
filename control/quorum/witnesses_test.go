package quorum

import "testing"

func TestWitnesses(t *testing.T) {
	var w Witnesses
	expect := func(when string, withA, withB bool) {
		t.Helper()
		if a, b := w.MayElectWith("a~1"), w.MayElectWith("b"); a != withA || b != withB {
			t.Errorf("%s: may elect with a: %t, with b: %t", when, a, b)
		}
	}
	w.Reach(LengthOf(10, 0))
	expect("nobody has answered", false, false)
	w.Answer("a", LengthOf(10, 0))
	expect("a remembers this log", true, false)
	w.Reach(LengthOf(8, 2))
	w.Answer("a", Length{Last: 10})
	expect("a leader has removed entries, and a has an earlier version", true, false)
	w.Answer("a", Length{Last: 12})
	w.Answer("a", Length{})
	expect("a has remembered a higher index, and has restarted", false, false)
	w.Reach(LengthOf(12, 2))
	expect("the log has reached that index", true, false)
	w.Answer("b", LengthOf(13, 2))
	w.Answer("b", Length{})
	expect("b has remembered a longer log, and has restarted", false, false)
	w.Reach(LengthOf(20, 2))
	expect("the log has grown", false, false)
}
