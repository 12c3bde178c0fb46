package quota

import (
	"math"
	"testing"
	"time"
)

const life = 6 * time.Second

// TestPartsFollowTheUse runs three agents for two minutes. Each has a client of one user, which keeps the waits that it is told.
func TestPartsFollowTheUse(t *testing.T) {
	const whole, unlimited, tick = 90_000, 1e9, 10 * time.Millisecond
	for _, c := range []struct {
		name       string
		batch      int64
		offer, get [3]float64 // bytes a second
	}{
		{"one partition", 1000, [3]float64{unlimited}, [3]float64{whole}},
		{"batches of several seconds", 300_000, [3]float64{unlimited}, [3]float64{whole}},
		{"two agents", 1000, [3]float64{unlimited, unlimited}, [3]float64{whole / 2, whole / 2}},
		{"all agents", 1000, [3]float64{unlimited, unlimited, unlimited}, [3]float64{whole / 3, whole / 3, whole / 3}},
		{"a light load beside", 1000, [3]float64{unlimited, 8000}, [3]float64{whole - headroom*8000, 8000}},
		{"below the quota", 1000, [3]float64{50_000, 10_000}, [3]float64{50_000, 10_000}},
	} {
		var divider Divider
		var agents [3]*Clients
		var next [3]time.Time
		var got [3]float64
		for i := range agents {
			agents[i] = clientsWith(3, Change{Entity{User: alice}, ProducerBytes, whole})
		}
		for at := time.Duration(0); at < 2*time.Minute; at += tick {
			now := epoch.Add(at)
			for i, a := range agents {
				if at%(2*time.Second) == time.Duration(i)*500*time.Millisecond {
					wants, parts := Greatest(a.Wants(now)), Parts{}
					for j, part := range divider.Divide(at, life, "prod", 3, uint64(i), wants) {
						parts[wants[j].Account] = part
					}
					a.SetParts(parts)
				}
				if c.offer[i] == 0 || now.Before(next[i]) {
					continue
				}
				pause := time.Duration(float64(c.batch) / c.offer[i] * float64(time.Second))
				if next[i] = now.Add(max(pause, a.Take(now, ProducerBytes, "alice", "app", c.batch))); at >= 20*time.Second {
					got[i] += float64(c.batch) / 100
				}
			}
		}
		for i := range got {
			if math.Abs(got[i]-c.get[i]) > 0.05*c.get[i] {
				t.Errorf("%s: the agents take %.0f bytes a second, want %.0f", c.name, got, c.get)
				break
			}
		}
	}
}

func TestWhoseWantsCount(t *testing.T) {
	var d Divider
	all := []Want{{GroupBytesIn, 1}}
	expect := func(what string, parts []float64, want float64) {
		t.Helper()
		if len(parts) != 1 || math.Abs(parts[0]-want) > 1e-9 {
			t.Errorf("%s: the parts are %v, want %v", what, parts, want)
		}
	}
	expect("silent agents keep their parts", d.Divide(0, life, "prod", 4, 1, all), 0.25)
	d.Divide(0, life, "prod", 4, 2, nil)
	d.Divide(0, life, "prod", 4, 3, []Want{{GroupBytesOut, 1}})
	d.Divide(0, life, "other", 1, 9, all)
	expect("other quotas and groups don't count", d.Divide(0, life, "prod", 4, 1, all), 0.75)
	expect("a want that is no number", d.Divide(0, life, "prod", 4, 4, []Want{{GroupBytesIn, math.NaN()}}), 0.5)
	expect("old reports don't count", d.Divide(life, life, "prod", 4, 1, all), 0.25)
	if len(d.groups) != 1 || len(d.groups["prod"]) != 1 {
		t.Errorf("old reports are kept: %v", d.groups)
	}
	for agents, want := range map[int]int{1: MaxWants, 512: 32} {
		if got := len(d.Divide(life, life, "large", agents, 1, make([]Want, 10_000))); got != want {
			t.Errorf("each of %d agents can report %d wants, want %d", agents, got, want)
		}
	}
}
