package clusterfile

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// scalar is a value that is written as in a flag, such as 10MB, 20k or 30d. Set reads exactly what String writes.
type scalar interface {
	Set(text string) error
	String() string
}

func isScalar(t reflect.Type) bool { return reflect.PointerTo(t).Implements(reflect.TypeFor[scalar]()) }

// withUnit writes a number with the largest unit that loses nothing. Each factor leads from one unit to the next.
func withUnit(n int64, names []string, factors ...int64) string {
	i := 0
	for ; i < len(factors) && n > 0 && n%factors[i] == 0; i++ {
		n /= factors[i]
	}
	return strconv.FormatInt(n, 10) + names[i]
}

type size int64

func (s *size) Set(text string) error { return (*units.Bytes)(s).Set(text) }

func (s size) String() string {
	decimal := withUnit(int64(s), []string{"", "kB", "MB", "GB"}, 1000, 1000, 1000)
	if binary := withUnit(int64(s), []string{"", "KiB", "MiB", "GiB"}, 1024, 1024, 1024); s%1024 == 0 && len(binary) <= len(decimal) {
		return binary
	}
	return decimal
}

type count int64

func (c *count) Set(text string) error {
	n, err := units.ParseBetween(text, 0, math.MaxInt64)
	*c = count(n)
	return err
}

func (c count) String() string { return strconv.FormatInt(int64(c), 10) }

// Count is a number of partitions or agents.
type Count int32

// Set reads a count such as 2k.
func (c *Count) Set(text string) error {
	n, err := units.ParseCount(text)
	*c = Count(n)
	return err
}

func (c Count) String() string { return count(c).String() }

// rate may have a fraction.
type rate float64

func (r *rate) Set(text string) error {
	n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if *r = rate(n); err != nil {
		return fmt.Errorf("%.40q is not a number", text)
	}
	return nil
}

func (r rate) String() string { return strconv.FormatFloat(float64(r), 'f', -1, 64) }

// span is a duration in milliseconds.
type span int64

func (s *span) Set(text string) error { return (*cli.Milliseconds)(s).Set(text) }

func (s span) String() string {
	return withUnit(int64(s), []string{"ms", "s", "m", "h", "d"}, 1000, 60, 60, 24)
}

// period is a span that may well last for months.
type period int64

func (p *period) Set(text string) error {
	return cmp.Or(units.KeepMonths.Check(text), (*span)(p).Set(text))
}

func (p period) String() string { return span(p).String() }

// retention is that of a table.
type retention time.Duration

func (r *retention) Set(text string) error {
	d, err := table.ParseRetention(text)
	*r = retention(d.Truncate(time.Millisecond))
	return err
}

func (r retention) String() string {
	if time.Duration(r) == table.Forever {
		return "forever"
	}
	return span(time.Duration(r).Milliseconds()).String()
}

// End is the end of a grant. The zero value is never.
type End struct {
	Time  time.Time
	After time.Duration // if the file has a duration; Time is then that far from now
}

// Set reads any form that --until accepts, and the times of YAML.
func (e *End) Set(text string) error {
	if lower(text) == "never" {
		return nil
	}
	at, err := cli.ParseEnd(text, false)
	if err != nil && (text == "" || (&yaml.Node{Kind: yaml.ScalarNode, Tag: "!!timestamp", Value: text}).Decode(&at) != nil) {
		return err
	}
	e.Time = at.UTC().Truncate(time.Millisecond)
	if after, err := units.ParseDuration(text); err == nil {
		e.After = after
	}
	return nil
}

func (e *End) countFrom(now time.Time) {
	if e != nil && e.After > 0 {
		e.Time = now.Add(e.After).Truncate(time.Millisecond)
	}
}

func (e End) String() string {
	if e.Time.Nanosecond() != 0 {
		return e.Time.Format(time.RFC3339Nano)
	}
	return words.End(e.Time)
}
