package faultstore

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// Limit is how many requests per second a bucket accepts for all its keys together, like a new bucket that S3 has not
// partitioned yet. Further requests get ErrThrottled.
type Limit struct {
	Writes, Reads int
	After         time.Duration // after the store was opened; there is no limit before
	For           time.Duration // how long the limit lasts; 0: forever
}

// ParseLimit parses WRITES[:READS[:AFTER:FOR]]. READS is the same as WRITES if it is missing.
func ParseLimit(text string) (Limit, error) {
	fields := strings.Split(text, ":")
	if n := len(fields); n != 1 && n != 2 && n != 4 {
		return Limit{}, fmt.Errorf("%q is not a limit: write WRITES, WRITES:READS or WRITES:READS:AFTER:FOR, such as 5:20:10s:30s", text)
	}
	var l Limit
	var err error
	if l.Writes, err = parseRate(fields[0]); err != nil {
		return Limit{}, err
	}
	if l.Reads = l.Writes; len(fields) > 1 {
		if l.Reads, err = parseRate(fields[1]); err != nil {
			return Limit{}, err
		}
	}
	if len(fields) == 4 {
		for i, d := range []*time.Duration{&l.After, &l.For} {
			if *d, err = parseTime(fields[2+i]); err != nil {
				return Limit{}, err
			}
		}
	}
	return l, nil
}

func parseRate(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 || n > 1_000_000 {
		return 0, fmt.Errorf("%q is not a number of requests a second from 0 to 1000000", text)
	}
	return n, nil
}

// String returns the limit in the format of ParseLimit.
func (l Limit) String() string {
	return fmt.Sprintf("%d:%d:%v:%v", l.Writes, l.Reads, l.After, l.For)
}

// limiter is the hook that refuses requests above the limit.
type limiter struct {
	limit   Limit
	options Options
	opened  time.Time

	mu     sync.Mutex
	second int64 // the Unix second that passed is for
	passed struct{ writes, reads int }
}

// NewThrottle returns a store that accepts only as many requests as limit allows.
func NewThrottle(inner objstore.Store, limit Limit, o Options) *Store {
	o = o.withDefaults()
	return &Store{inner: inner, hook: &limiter{limit: limit, options: o, opened: o.Now()}}
}

func (l *limiter) around(ctx context.Context, c call, do func(context.Context) (int64, error)) error {
	if err := objstore.Ended(ctx, c.op, c.key); err != nil {
		return err
	}
	if l.pass(c.write) {
		_, err := do(ctx)
		return err
	}
	if l.options.Sleep(ctx, throttleTime) != nil {
		return objstore.Lost(ctx, c.op, c.key, false) // nothing was carried out
	}
	return &objstore.Error{Op: c.op, Name: c.key, Class: objstore.ErrThrottled,
		Cause: fmt.Errorf("more than %d writes or %d reads a second", l.limit.Writes, l.limit.Reads), Try: "send less"}
}

// pass reports whether a request is let through.
func (l *limiter) pass(write bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.options.Now()
	if since := now.Sub(l.opened); since < l.limit.After || (l.limit.For > 0 && since >= l.limit.After+l.limit.For) {
		return true
	}
	if second := now.Unix(); second != l.second {
		l.second, l.passed.writes, l.passed.reads = second, 0, 0
	}
	count, most := &l.passed.reads, l.limit.Reads
	if write {
		count, most = &l.passed.writes, l.limit.Writes
	}
	if *count >= most {
		return false
	}
	*count++
	return true
}

func (l *limiter) close() {}
