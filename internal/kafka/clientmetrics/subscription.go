package clientmetrics

import (
	"fmt"
	"maps"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/pattern"
)

// Key describes a config of a subscription.
type Key struct {
	Name, Default string
	Type          kmsg.ConfigType
	Doc           string
}

// Keys are the configs of a subscription, sorted by name.
var Keys = []Key{
	{"interval.ms", strconv.FormatInt(defaultInterval.Milliseconds(), 10), kmsg.ConfigTypeInt, "How often clients push their metrics."},
	{"match", "", kmsg.ConfigTypeList, "The clients that the subscription applies to, as in client_id=billing-.*. Empty: all."},
	{"metrics", "", kmsg.ConfigTypeList, "Prefixes of the names of metrics, or * for all."},
}

const defaultInterval, minInterval, maxInterval = 5 * time.Minute, 100 * time.Millisecond, time.Hour

// selectors are what a subscription can match, in the order of identity.
var selectors = []string{"client_instance_id", "client_id", "client_software_name", "client_software_version", "client_source_address", "client_source_port"}

// identity has a client's value for each of the selectors.
type identity [6]string

// subscription says which clients push which metrics.
type subscription struct {
	prefixes []string
	interval time.Duration
	patterns map[int]string // by index in selectors
}

// Check returns Kafka's error code and a reason if the configs of a subscription are invalid.
func Check(configs map[string]string) (code int16, reason string) {
	size := 0
	for _, match := range List(configs["match"]) {
		_, expr, _ := strings.Cut(match, "=")
		size += pattern.Size(strings.TrimSpace(expr))
		if err := pattern.CheckSize(size); err != nil {
			return kafka.InvalidConfig, fmt.Sprintf("Illegal client matching pattern %.100q: together with those before it, %v", match, err)
		}
	}
	_, code, reason = parse(configs)
	return code, reason
}

func parse(configs map[string]string) (s subscription, code int16, reason string) {
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		if !slices.ContainsFunc(Keys, func(k Key) bool { return k.Name == name }) {
			return s, kafka.InvalidRequest, fmt.Sprintf("Unknown client metrics configuration: %.100q", name)
		}
	}
	s = subscription{prefixes: List(configs["metrics"]), interval: defaultInterval, patterns: map[int]string{}}
	if text, set := configs["interval.ms"]; set {
		ms, err := strconv.ParseInt(strings.TrimSpace(text), 10, 32)
		if err != nil {
			return s, kafka.InvalidConfig, fmt.Sprintf("Invalid value %.100q for configuration interval.ms: Not a number of type INT", text)
		}
		if s.interval = time.Duration(ms) * time.Millisecond; s.interval < minInterval || s.interval > maxInterval {
			return s, kafka.InvalidRequest, fmt.Sprintf("Invalid value %d for interval.ms: it must be between %d and %d", ms, minInterval.Milliseconds(), maxInterval.Milliseconds())
		}
	}
	for _, match := range List(configs["match"]) {
		name, pattern, _ := strings.Cut(match, "=")
		at, pattern := slices.Index(selectors, strings.TrimSpace(name)), strings.TrimSpace(pattern)
		if at < 0 || pattern == "" {
			return s, kafka.InvalidConfig, fmt.Sprintf("Illegal client matching pattern %.100q: write NAME=PATTERN, with one of the names %s", match, strings.Join(selectors, ", "))
		}
		for _, p := range []string{pattern, anchored(pattern)} {
			if _, err := syntax.Parse(p, syntax.Perl); err != nil {
				return s, kafka.InvalidConfig, fmt.Sprintf("Illegal client matching pattern %.100q: it is not a regular expression of RE2: %.200v", match, err)
			}
		}
		s.patterns[at] = pattern
	}
	return s, 0, ""
}

// anchored makes a pattern match whole values only.
func anchored(pattern string) string { return "^(?:" + pattern + ")$" }

// List returns the items of a config of type list.
func List(value string) (items []string) {
	for item := range strings.SplitSeq(value, ",") {
		if item = strings.TrimSpace(item); item != "" && !slices.Contains(items, item) {
			items = append(items, item)
		}
	}
	return items
}

// Subscriptions are those of an agent's group. They are immutable.
type Subscriptions struct {
	Version uint64 // differs for different subscriptions
	all     []compiled
}

type compiled struct {
	subscription
	matches map[int]*regexp.Regexp
}

// Compile prepares subscriptions. It leaves out invalid ones, which a later version may have accepted.
func Compile(version uint64, configs []map[string]string) *Subscriptions {
	out := &Subscriptions{Version: version}
	for _, c := range configs {
		s, code, _ := parse(c)
		if code != 0 {
			continue
		}
		x := compiled{s, map[int]*regexp.Regexp{}}
		for at, pattern := range s.patterns {
			x.matches[at] = regexp.MustCompile(anchored(pattern)) // parse has checked it
		}
		out.all = append(out.all, x)
	}
	return out
}

// maxMatched limits the length of a value that is matched, and so the time that matching takes.
const maxMatched = 1024

// of merges the subscriptions that match a client.
func (s *Subscriptions) of(client identity) (prefixes []string, interval time.Duration) {
	interval = defaultInterval
next:
	for _, x := range s.all {
		for at, pattern := range x.matches {
			if len(client[at]) > maxMatched || !pattern.MatchString(client[at]) {
				continue next
			}
		}
		prefixes, interval = append(prefixes, x.prefixes...), min(interval, x.interval)
	}
	if slices.Contains(prefixes, everything) {
		return []string{everything}, interval
	}
	slices.Sort(prefixes)
	return slices.Compact(prefixes), interval
}

// everything is the prefix that stands for all metrics.
const everything = "*"
