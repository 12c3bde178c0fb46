package gate

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
)

// How many requests one person may have in progress at a process. Each tab has one event stream.
const maxStreams, maxRequests = 16, 64

// inProgress counts the requests of each person. The zero value is ready to use.
type inProgress struct {
	mu sync.Mutex
	n  map[progressKey]int
}

type progressKey struct {
	person string
	stream bool
}

func isStream(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "text/event-stream")
}

// serve passes a request on, unless the person has too many in progress.
func (p *inProgress) serve(person string, h http.Handler, w http.ResponseWriter, r *http.Request) {
	key, most, what := progressKey{person, isStream(r)}, maxRequests, "requests in progress"
	if key.stream {
		most, what = maxStreams, "tabs of the console open"
	}
	defer p.add(key, -1)
	if p.add(key, 1) > most {
		w.Header().Set("Retry-After", "5")
		http.Error(w, fmt.Sprintf("you have %d %s, which is the limit: close some tabs", most, what), http.StatusTooManyRequests)
		return
	}
	h.ServeHTTP(w, r)
}

func (p *inProgress) add(key progressKey, n int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.n == nil {
		p.n = map[progressKey]int{}
	}
	if n += p.n[key]; n == 0 {
		delete(p.n, key)
	} else {
		p.n[key] = n
	}
	return n
}
