package progress

import (
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// Waiting tells why a command can't go on. A person may have to act on that, so unlike progress it stays, also in a log. Its method may be
// called concurrently.
type Waiting struct {
	To io.Writer

	mu   sync.Mutex
	told []string
	next time.Time
}

// Tell prints a new reason. It is silent in the first two seconds of waiting, and as long after each reason.
func (w *Waiting) Tell(reason string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if now := time.Now(); w.next.IsZero() {
		w.next = now.Add(after)
	} else if !slices.Contains(w.told, reason) && !now.Before(w.next) {
		w.told, w.next = append(w.told, reason), now.Add(after)
		fmt.Fprintln(w.To, printable.Line(reason))
	}
}
