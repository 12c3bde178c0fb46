package units

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

// Day and Week assume days of 24 hours.
const (
	Day  = 24 * time.Hour
	Week = 7 * Day
)

// ParseDuration reads a duration as time.ParseDuration does, and also days and weeks, such as 7d or 1d12h. Case is
// ignored.
func ParseDuration(s string) (time.Duration, error) {
	text := strings.ToLower(withoutSpace(s))
	var days time.Duration
	for _, u := range []struct {
		name string
		size time.Duration
	}{{"w", Week}, {"d", Day}} {
		before, after, found := strings.Cut(text, u.name)
		if !found {
			continue
		}
		n, err := strconv.ParseFloat(before, 64)
		if err != nil || !(n >= 0) || n*float64(u.size) > float64(mostDuration) {
			return 0, durationFault(s)
		}
		days += time.Duration(n * float64(u.size))
		if text = after; text == "" {
			return days, nil
		}
	}
	rest, err := time.ParseDuration(text)
	if err != nil || days+rest < rest {
		return 0, durationFault(s)
	}
	return days + rest, nil
}

const mostDuration = 100 * 366 * Day

func durationFault(s string) error {
	if strings.Contains(s, ",") {
		return fmt.Errorf("%q is not a duration: write a decimal point, not a comma", s)
	}
	return fmt.Errorf("%q is not a duration: write numbers and units, such as 7d, 1h30m or 200ms; units are ms, s, m, h, d and w", s)
}

// duration is a flag value that accepts days and weeks.
type duration time.Duration

// DurationVar defines a flag like pflag's DurationVar, but accepts days and weeks too.
func DurationVar(f *pflag.FlagSet, p *time.Duration, name string, value time.Duration, usage string) {
	*p = value
	flag := f.VarPF((*duration)(p), name, "", usage)
	if value == 0 {
		flag.DefValue = "0" // so that the help text has no default, as with pflag's own durations
	}
}

func (d *duration) String() string { return time.Duration(*d).String() }

func (d *duration) Type() string { return "duration" }

func (d *duration) Set(s string) error {
	v, err := ParseDuration(s)
	if err == nil {
		*d = duration(v)
	}
	return err
}

var errNegative = errors.New("must not be negative")

// Milliseconds reads a duration for Kafka's configs: a number of milliseconds, or what ParseDuration accepts.
func Milliseconds(s string) (int64, error) {
	if n, err := strconv.ParseInt(withoutSpace(s), 10, 64); err == nil {
		return n, nil
	}
	d, err := ParseDuration(s)
	if err == nil && d < 0 {
		err = fmt.Errorf("%q: %w", s, errNegative)
	}
	return d.Milliseconds(), err
}
