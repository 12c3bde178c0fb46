package containers

import (
	"maps"
	"sync"
	"time"
)

// TokenLife is how long a token is valid.
const TokenLife = time.Hour

// Outlasts is how long a token may be accepted. Azure expires it by its own clock, which may be behind that of the issuer.
const Outlasts = TokenLife + 5*time.Minute

// Ledger remembers what one control node has done with containers, for as long as that matters. Its zero value is ready to use.
//
// Its methods need the lock. Hold it from the check to the result, so that no token is handed out while a share is created.
type Ledger struct {
	sync.Mutex
	issued  map[string]time.Time // the last token, by share
	created map[string]time.Time // by share
}

// Issued notes that a token for a share is handed out.
func (l *Ledger) Issued(share string, now time.Time) { note(&l.issued, share, now) }

// Created notes that a share is new.
func (l *Ledger) Created(share string, now time.Time) { note(&l.created, share, now) }

func note(times *map[string]time.Time, share string, now time.Time) {
	if *times == nil {
		*times = map[string]time.Time{}
	}
	if _, known := (*times)[share]; !known {
		maps.DeleteFunc(*times, func(_ string, at time.Time) bool { return now.Sub(at) > Outlasts })
	}
	(*times)[share] = now
}

// LastToken returns the latest time at which a token for a share may have been handed out; zero: never. This node leads since elected.
// It doesn't know what other leaders did before, so it assumes that they handed out tokens until then.
func (l *Ledger) LastToken(share string, elected time.Time) time.Time {
	last := l.issued[share]
	if l.created[share].Before(elected) && last.Before(elected) {
		return elected
	}
	return last
}
