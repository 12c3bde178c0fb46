package containers

import (
	"testing"
	"time"
)

func TestLastToken(t *testing.T) {
	at := func(minute int64) time.Time { return time.Unix(1e9+60*minute, 0) }
	var l Ledger
	l.Created("new", at(11))
	l.Created("used", at(11))
	l.Issued("used", at(12))
	for _, c := range []struct {
		about, share  string
		elected, want time.Time
	}{
		{"a share from before the election", "old", at(10), at(10)},
		{"a share without tokens", "new", at(10), time.Time{}},
		{"a share with a token", "used", at(10), at(12)},
		{"another node has led since the share was created", "new", at(20), at(20)},
		{"another node has led since the token", "used", at(20), at(20)},
	} {
		if got := l.LastToken(c.share, c.elected); !got.Equal(c.want) {
			t.Errorf("%s: %v, want %v", c.about, got, c.want)
		}
	}

	l.Issued("second", at(12+65))
	if got := l.LastToken("used", at(10)); !got.Equal(at(12)) {
		t.Errorf("a token that may still be valid is forgotten: %v", got)
	}
	l.Issued("third", at(12+66))
	if len(l.issued) != 2 {
		t.Errorf("a token that has ended is kept: %v", l.issued)
	}
}
