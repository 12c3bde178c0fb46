package tally

import (
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestRatesAverage: steady traffic has its rate in every answer, traffic that has stopped has none, and idle entries are removed.
func TestRatesAverage(t *testing.T) {
	var r Rates
	began := 7 * time.Second
	r.Reset(began)
	orders, logs := topic.ID{1}, topic.ID{2}
	if _, _, ok := r.Now(began + rateSlot/4); ok {
		t.Error("there are rates before anything could be counted")
	}
	now := began
	for ; now < began+time.Minute; now += time.Second {
		r.Add(now, 1, orders, Volume{BytesIn: 1000, RecordsIn: 10})
		if int(now/time.Second)%2 == 0 { // like heartbeats
			r.Add(now, 2, orders, Volume{BytesOut: 4000, RecordsOut: 40})
		}
		if now < began+rateSlot {
			continue
		}
		sessions, topics, ok := r.Now(now)
		if in := topics[orders].BytesIn; !ok || in < 950 || in > 1050 || sessions[1].BytesIn != in {
			t.Fatalf("after %v: %+v, %+v, %v; want 1000 bytes a second in", now-began, sessions, topics, ok)
		}
		if now > began+RateWindow && (topics[orders] != Volume{1000, 2000, 10, 20} || sessions[2] != Volume{BytesOut: 2000, RecordsOut: 20}) {
			t.Fatalf("after %v: %+v, %+v", now-began, sessions, topics)
		}
	}
	now += RateWindow + rateSlot
	if sessions, topics, ok := r.Now(now); !ok || len(sessions)+len(topics) > 0 {
		t.Errorf("%v after the last data: %v, %v, %v", RateWindow, sessions, topics, ok)
	}
	r.Add(now+RateWindow, 3, logs, Volume{BytesIn: 1})
	if len(r.topics) != 1 || len(r.sessions) != 1 {
		t.Errorf("idle entries stay: %d topics, %d sessions", len(r.topics), len(r.sessions))
	}
	r.Reset(now)
	if _, topics, _ := r.Now(now + RateWindow); len(topics) > 0 {
		t.Errorf("after a reset: %v", topics)
	}
}

// TestRatesAreBounded: topics beyond the limit count only for their agent.
func TestRatesAreBounded(t *testing.T) {
	var r Rates
	for i := range maxRated + 10 {
		r.Add(time.Second, 1, topic.ID{byte(i), byte(i >> 8), byte(i >> 16)}, Volume{BytesIn: 10})
	}
	sessions, topics, _ := r.Now(RateWindow)
	if len(topics) != maxRated || sessions[1].BytesIn != (maxRated+10)*10/int64(RateWindow.Seconds()) {
		t.Errorf("%d topics, and %+v", len(topics), sessions)
	}
}
