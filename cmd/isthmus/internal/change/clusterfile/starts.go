package clusterfile

import (
	"errors"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// The starts of a mirror that are no time.
const (
	StartAtBeginning = "beginning"
	StartAtEnd       = "end" // when the mirror is created
)

// tidyStart checks the start of a mirror, and writes a time as StartOf does.
func tidyStart(start *string) error {
	if *start = lower(*start); *start == "" || *start == StartAtBeginning || *start == StartAtEnd {
		return nil
	}
	at, err := cli.ParseTime(strings.ToUpper(*start), true)
	switch _, notDuration := units.ParseDuration(*start); {
	case err != nil || notDuration == nil || at.UnixMilli() <= 0: // a duration would delete further records with each run
		return errors.New("write beginning, end, a date such as 2026-11-24, or a time such as 2026-11-24T12:00:00Z")
	case at.After(time.Now()):
		return errors.New("that is in the future, and a mirror can't wait for it: write end, or an earlier time")
	}
	*start = StartOf(at)
	return nil
}

// StartOf returns a time as the start in an entry. It is empty for the zero time.
func StartOf(at time.Time) string {
	switch at = at.UTC().Truncate(time.Millisecond); {
	case at.IsZero():
		return ""
	case at.Equal(at.Truncate(units.Day)):
		return at.Format(time.DateOnly)
	}
	return at.Format(time.RFC3339Nano)
}

// TimeOfStart is the inverse of StartOf. It returns the zero time for a start that is no time.
func TimeOfStart(start string) time.Time {
	at, err := cli.ParseTime(start, true)
	if err != nil {
		return time.Time{}
	}
	return at
}
