package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/isthmusdata/isthmus/internal/bench"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

func disklessCases() []Case {
	only := []System{Isthmus}
	return []Case{
		{"diskless-cost", "as latency-default and calls-low, with a diskless control node and its standby", only, disklessCost},
		{"diskless-takeover", "longest pause of acknowledgements and of reads when that leader is stopped, killed or frozen, or killed without a standby", only, disklessTakeover},
	}
}

// disklessAddresses is how many diskless nodes a cluster can start in its life.
const disklessAddresses = 5

// startDiskless starts the first diskless nodes. Agents get the addresses of later ones too, as they would from a name.
func (c *Cluster) startDiskless(ctx context.Context) (err error) {
	if c.spare, err = freeport.Addresses(disklessAddresses); err != nil {
		return err
	}
	c.address = strings.Join(c.spare, ",")
	for range c.options.Diskless {
		if err := c.addDiskless(ctx); err != nil {
			return err
		}
	}
	return nil
}

// addDiskless starts a node at a new address, and waits until it leads or is a standby.
func (c *Cluster) addDiskless(ctx context.Context) error {
	http, err := freeport.Addresses(1)
	if err != nil {
		return err
	}
	args := append([]string{"control", "--diskless", "--bucket", c.bucket, "--secrets-key", c.secretsKey(), "--listen", c.spare[0], "--http", http[0]}, c.options.Control...)
	p, err := start(c.dir, fmt.Sprint("control-", disklessAddresses-len(c.spare)), http[0], c.options.Environ, c.env.Binary, args...)
	if err != nil {
		return err
	}
	c.spare = c.spare[1:]
	c.addNode(p)
	return p.Ready(ctx, waitLimit)
}

// disklessCost has the load of latency-default, which is also the 1 MB/s of calls-low.
func disklessCost(ctx context.Context, e *Env, s System) (Sample, error) {
	t, err := e.Target(ctx, s, Options{Query: standard, Diskless: 2})
	if err != nil {
		return Sample{}, err
	}
	defer t.Close(ctx, e)
	// The requests of the whole cluster, of the leader and of the standby.
	count := func() (all [3]bucketRequests, err error) {
		all[0], err = t.cluster.requests(ctx)
		for i, p := range []*proc.Process{t.cluster.control, t.cluster.standbys[0]} {
			sums := Counters{}
			err = errors.Join(err, readCounters(ctx, p, sums))
			all[i+1] = requestsIn(sums)
		}
		return all, err
	}
	c := t.Aim(bench.Default())
	c.Rate, c.Warmup, c.For = 1000, 0, e.pick(40*time.Second, time.Second)
	if err := e.spendCredit(ctx, c); err != nil {
		return Sample{}, err
	}
	before, err := count()
	if err != nil {
		return Sample{}, err
	}
	began := time.Now()
	sample, err := e.checked(bench.EndToEnd(ctx, c, e.log, nil))
	if err != nil {
		return Sample{}, err
	}
	after, err := count()
	if err != nil {
		return Sample{}, err
	}
	seconds, gib := time.Since(began).Seconds(), c.Rate*c.For.Seconds()*float64(c.RecordSize)/(1<<30)
	var cents [3]float64
	for i := range after {
		after[i] = after[i].less(before[i])
		if cents[i], err = priced(after[i]); err != nil {
			return Sample{}, err
		}
	}
	sample.Puts, sample.Gets, sample.CentsPerGiB = after[0].puts/gib, after[0].gets/gib, cents[0]/gib
	sample.Extra = map[string]float64{
		"leader_cents_per_gib": cents[1] / gib, "standby_cents_per_gib": cents[2] / gib,
		"leader_puts_per_second": after[1].puts / seconds, "leader_reads_per_second": (after[1].gets + after[1].lists) / seconds,
	}
	return sample, nil
}

// disklessTakeover takes the leader away in each way once, under the load of latency-default.
func disklessTakeover(ctx context.Context, e *Env, s System) (Sample, error) {
	t, err := e.Target(ctx, s, Options{Query: standard, Diskless: 2})
	if err != nil {
		return Sample{}, err
	}
	defer t.Close(ctx, e)
	seen, enough := &pauses{}, make(chan struct{})
	c := t.Aim(bench.Default())
	c.Rate, c.Warmup, c.For, c.Watch, c.Until = 1000, 0, time.Hour, seen, enough
	c.ServerPIDs = nil // they don't last
	var extra map[string]float64
	var failed error
	go func() {
		defer close(enough)
		extra, failed = t.cluster.loseLeaders(ctx, seen)
	}()
	_, err = e.checked(bench.EndToEnd(ctx, c, e.log, nil))
	<-enough
	return Sample{Extra: extra}, errors.Join(err, failed)
}

// loseLeaders returns the pauses that each fault causes, in seconds.
func (c *Cluster) loseLeaders(ctx context.Context, seen *pauses) (map[string]float64, error) {
	faults := []struct {
		name    string
		signal  syscall.Signal
		standby bool
	}{{"killed", syscall.SIGKILL, true}, {"stopped", syscall.SIGTERM, true}, {"frozen", syscall.SIGSTOP, true}, {"new_process", syscall.SIGKILL, false}}
	if c.env.Short {
		faults = faults[:1]
	}
	extra := map[string]float64{}
	for _, f := range faults {
		if f.standby && len(c.standbys) == 0 {
			if err := c.addDiskless(ctx); err != nil {
				return nil, err
			}
		}
		if _, err := seen.longest(ctx, time.Now().Add(c.env.pick(2*time.Second, 0))); err != nil {
			return nil, err
		}
		old := c.control
		if err := old.Signal(f.signal); err != nil {
			return nil, err
		}
		var err error
		if c.control = nil; f.standby {
			c.control, c.standbys = c.standbys[0], nil
		} else {
			err = c.addDiskless(ctx)
		}
		longest, unserved := seen.longest(ctx, time.Now().Add(time.Second)) // a leader that stops still answers for a moment
		old.Kill()
		c.env.keepLog(old)
		if err := errors.Join(err, unserved); err != nil {
			return nil, fmt.Errorf("%s: %w", f.name, err)
		}
		extra[f.name+"_acks_s"], extra[f.name+"_reads_s"] = longest[0].Seconds(), longest[1].Seconds()
	}
	return extra, nil
}

// pauses finds the longest time between two acknowledgements, and between two records that are read.
type pauses struct {
	mu   sync.Mutex
	last [2]time.Time
	most [2]time.Duration
	due  time.Time // of the newest record that was read
}

// Sent implements bench.Watcher.
func (p *pauses) Sent(bench.Stamp) {}

// Refused implements bench.Watcher.
func (p *pauses) Refused(bench.Stamp, error) {}

// Acked implements bench.Watcher.
func (p *pauses) Acked(bench.Stamp) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.note(0)
}

// Consumed implements bench.Watcher.
func (p *pauses) Consumed(s bench.Stamp) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.note(1); s.Due.After(p.due) {
		p.due = s.Due
	}
}

func (p *pauses) note(i int) {
	now := time.Now()
	if !p.last[i].IsZero() {
		p.most[i] = max(p.most[i], now.Sub(p.last[i]))
	}
	p.last[i] = now
}

// longest waits until a record is read that was due after a moment. It returns the longest pauses since the last call.
func (p *pauses) longest(ctx context.Context, after time.Time) (most [2]time.Duration, _ error) {
	for began := time.Now(); time.Since(began) < waitLimit && ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		p.mu.Lock()
		flows := p.due.After(after) && p.last[0].After(after)
		if flows {
			most, p.most = p.most, most
		}
		p.mu.Unlock()
		if flows {
			return most, nil
		}
	}
	return most, errors.Join(errors.New("no new record was acknowledged and read"), ctx.Err())
}
