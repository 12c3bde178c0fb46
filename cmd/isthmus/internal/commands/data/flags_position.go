package data

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// positionHelp describes what parsePosition reads.
const positionHelp = `beginning, end, an offset such as 42, a number of records before the end such as -10, or a time: 2026-11-24T12:00:00Z,
2026-11-24, @1795521600 in seconds or milliseconds since 1970, or a duration ago such as 8h or 7d. Offsets and numbers count in each
partition.`

// parsePosition parses a position in the log. --from, --until and --to all use this syntax.
func parsePosition(flag, given string) (records.Position, error) {
	text := strings.TrimSpace(given)
	switch strings.ToLower(text) {
	case "earliest", "beginning", "start", "oldest":
		return records.Position{Timed: true, Timestamp: records.Earliest}, nil
	case "latest", "end", "newest":
		return records.Position{Timed: true, Timestamp: records.Latest}, nil
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return records.Position{Offset: n}, nil
	}
	at, err := positionTime(flag, text)
	switch {
	case err != nil:
		return records.Position{}, usage.Error{Err: fmt.Errorf("--%s must be earliest, latest, an offset such as 42 or -10, or a time: %w", flag, err)}
	case at.UnixMilli() < 0: // in the protocol, negative times have special meanings such as "latest"
		return records.Position{Timed: true, Timestamp: records.Earliest}, nil
	}
	return records.Position{Timed: true, Timestamp: at.UnixMilli()}, nil
}

func positionTime(flag, text string) (time.Time, error) {
	if digits, ok := strings.CutPrefix(text, "@"); ok {
		if n, err := strconv.ParseUint(digits, 10, 63); err == nil {
			return records.UnixTime(int64(n)), nil
		}
	}
	text = strings.TrimSuffix(strings.TrimPrefix(text, "-"), " ago")
	if flag == "until" {
		return cli.ParseEnd(text, true)
	}
	return cli.ParseTime(text, true)
}
