package demo

import (
	"fmt"
	"sync"
	"time"
)

// followPause is how long the page shows an event's path after it is read, before the next event is followed.
const followPause = 4 * time.Second

// Followed is one real event whose path from the producer to the consumer the page shows.
type Followed struct {
	Number    int64   `json:"number"` // counts the followed events; 0: there is none yet
	Text      string  `json:"text"`
	Partition uint32  `json:"partition"`
	Offset    int64   `json:"offset"`    // known once it is stored
	Stored    float64 `json:"stored_ms"` // time until the producer had its acknowledgement; 0: not yet
	Read      float64 `json:"read_ms"`   // time until the consumer had it; 0: not yet
}

// follower picks an event now and then, and records its progress.
type follower struct {
	mu       sync.Mutex
	followed Followed
	sequence uint64
	readAt   time.Time
}

// sent follows an event, unless the last one is still on its way or on the page. Most events are moves, which are uninteresting.
func (f *follower) sent(e gameEvent, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e.Event == "move" || (f.followed.Number > 0 && (f.followed.Read == 0 || now.Sub(f.readAt) < followPause)) {
		return
	}
	f.followed, f.sequence = Followed{Number: f.followed.Number + 1, Text: e.text(), Partition: e.Stream}, e.Sequence
}

func (f *follower) stored(e gameEvent, offset int64, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.follows(e) {
		f.followed.Offset, f.followed.Stored = offset, e.age(now)
	}
}

func (f *follower) read(e gameEvent, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.follows(e) {
		f.followed.Read, f.readAt = e.age(now), now
	}
}

func (f *follower) follows(e gameEvent) bool {
	return f.followed.Number > 0 && e.Stream == f.followed.Partition && e.Sequence == f.sequence
}

func (f *follower) now() Followed {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.followed
}

// age returns the milliseconds since the event was sent. They are never 0, even if the clock was set back.
func (e gameEvent) age(now time.Time) float64 {
	return max(float64(now.UnixNano()-e.Sent)/1e6, 0.001)
}

var playerNames = []string{"Ada", "Bo", "Chen", "Dara", "Emil", "Femi", "Gita", "Hugo", "Ines", "Jun", "Kofi", "Lena", "Mio"}

func playerName(player int) string { return playerNames[player%len(playerNames)] }

// text describes what happened in the game.
func (e gameEvent) text() string {
	switch e.Event {
	case "pickup":
		return fmt.Sprintf("%s finds the %s", e.Name, e.Item)
	case "hit":
		return fmt.Sprintf("%s scores a hit", e.Name)
	}
	return fmt.Sprintf("%s returns to the %s", e.Name, e.Map)
}
