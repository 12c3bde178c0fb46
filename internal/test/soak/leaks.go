package soak

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// How much a process's resource usage may grow over the soak. The limits are generous, because idle connections and pools close in
// their own time.
const (
	moreGoroutines = 50
	moreFiles      = 25
	moreMemory     = 320e6 // caches fill up, and memory is returned to the system late
)

// Processes are polled until their usage is back to about its initial level, or for restTimeout. Those that still use too much then
// get until leakTimeout.
const (
	about       = 10 // goroutines and file descriptors
	restTimeout = 40 * time.Second
	leakTimeout = 2 * time.Minute
)

// usage is the resource usage of a process.
type usage struct {
	Goroutines int   `json:"goroutines"`
	Files      int   `json:"file_descriptors"`
	Resident   int64 `json:"resident_bytes"`

	leads bool
}

// usage inspects the process from outside and asks it for its goroutine count.
func (p *process) usage(ctx context.Context) (h usage, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("read the resource usage of %s: %w", p.Name, err)
		}
	}()
	status, metrics := proc.Get(ctx, p.HTTP, "/metrics")
	if status != 200 {
		return h, fmt.Errorf("%d %.200s", status, metrics)
	}
	for lines := bufio.NewScanner(strings.NewReader(metrics)); lines.Scan(); {
		if n, ok := strings.CutPrefix(lines.Text(), "go_goroutines "); ok {
			if h.Goroutines, err = strconv.Atoi(n); err != nil {
				return h, err
			}
		}
	}
	if h.Goroutines == 0 {
		return h, errors.New("its metrics have no go_goroutines")
	}
	files, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", p.Pid()))
	if err != nil {
		return h, err
	}
	h.Files = len(files)
	pages, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", p.Pid()))
	if err != nil {
		return h, err
	}
	fields := strings.Fields(string(pages))
	if len(fields) < 2 {
		return h, fmt.Errorf("strange /proc/%d/statm %q", p.Pid(), pages)
	}
	resident, err := strconv.ParseInt(fields[1], 10, 64)
	h.Resident = resident * int64(os.Getpagesize())
	return h, err
}

// IdleUsage is the idle resource usage of one process before and after the load.
type IdleUsage struct {
	Process string `json:"process"`
	Lives   int    `json:"lives"` // 1 if it never restarted
	Before  usage  `json:"before"`
	After   usage  `json:"after"`
	Leak    string `json:"leak,omitempty"`
}

// settled reports whether the process's usage is back to about its initial level.
func (r *IdleUsage) settled() bool {
	return r.After.Goroutines <= r.Before.Goroutines+about && r.After.Files <= r.Before.Files+about
}

// judge describes any excessive usage.
func (r *IdleUsage) judge() {
	var faults []string
	if n := r.After.Goroutines - r.Before.Goroutines; n > moreGoroutines {
		faults = append(faults, fmt.Sprintf("%d goroutines more", n))
	}
	if n := r.After.Files - r.Before.Files; n > moreFiles {
		faults = append(faults, fmt.Sprintf("%d file descriptors more", n))
	}
	if n := r.After.Resident - r.Before.Resident; n > moreMemory {
		faults = append(faults, fmt.Sprintf("%d MB more", n/1e6))
	}
	r.Leak = strings.Join(faults, ", ")
}

// atRest compares every process with its usage before the load. It waits until all have settled or timed out, and saves the goroutine
// dumps of those that have not settled.
func (c *cluster) atRest(ctx context.Context, before map[string]usage) ([]IdleUsage, error) {
	for began := time.Now(); ; {
		rests, restless, leaks := make([]IdleUsage, 0, len(before)), 0, 0
		after, err := c.usages(ctx)
		if err != nil {
			return nil, err
		}
		for _, n := range c.nodes() {
			r := IdleUsage{Process: n.Name, Lives: n.lives, Before: baseline(n.Name, before, after), After: after[n.Name]}
			if r.judge(); r.Leak != "" {
				leaks++
			}
			if !r.settled() {
				restless++
			}
			rests = append(rests, r)
		}
		waited := time.Since(began)
		if (restless == 0 && leaks == 0) || (leaks == 0 && waited > restTimeout) || waited > leakTimeout {
			return rests, c.keepGoroutines(ctx, rests)
		}
		if !pause(ctx, 2*time.Second) {
			return nil, ctx.Err()
		}
	}
}

// baseline returns the usage to compare a process with. The leader serves all agents, and has about 50 goroutines more than a follower.
// So if another node leads afterwards, the two nodes swap their baselines.
func baseline(name string, before, after map[string]usage) usage {
	changed := func(name string) bool { return before[name].leads != after[name].leads }
	for other := range before {
		if other != name && changed(name) && changed(other) {
			return before[other]
		}
	}
	return before[name]
}

func (c *cluster) keepGoroutines(ctx context.Context, rests []IdleUsage) error {
	for i, n := range c.nodes() {
		if rests[i].Leak == "" {
			continue
		}
		_, stacks := proc.Get(ctx, n.HTTP, "/debug/pprof/goroutine?debug=1")
		path := filepath.Join(c.config.Dir, n.Name+".goroutines")
		if err := os.WriteFile(path, []byte(stacks), 0o600); err != nil {
			return fmt.Errorf("keep the goroutines of %s: %w", n.Name, err)
		}
	}
	return nil
}

// usages returns the usage of all processes.
func (c *cluster) usages(ctx context.Context) (map[string]usage, error) {
	leader, err := c.leader(ctx)
	if err != nil {
		return nil, err
	}
	all := map[string]usage{}
	for _, n := range c.nodes() {
		h, err := n.usage(ctx)
		if err != nil {
			return nil, err
		}
		h.leads = n.Name == leader.Name
		all[n.Name] = h
	}
	return all, nil
}
