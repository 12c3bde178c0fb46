package kafkadiff

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"
)

// Comparison is the result of running scripts at two servers.
type Comparison struct {
	scripts        *Scripts
	kafka, isthmus *Server
	began          time.Time
	runs           atomic.Int64

	mu       sync.Mutex
	compared map[sent]bool // true: the answers differ
	occurred map[*meant]bool
	faults   map[string][]int16 // the versions with each fault
}

// sent is a request of a script in one version.
type sent struct {
	step    *step
	version int16
}

// parallel is how many scenarios run at once. Most of their time is spent waiting.
const parallel = 16

// Compare runs the scenarios whose names fit a pattern.
func Compare(scripts *Scripts, kafka, isthmus *Server, pattern string) *Comparison {
	c := &Comparison{
		scripts: scripts, kafka: kafka, isthmus: isthmus, began: time.Now(),
		compared: map[sent]bool{}, occurred: map[*meant]bool{}, faults: map[string][]int16{},
	}
	for _, alone := range []bool{false, true} {
		var running sync.WaitGroup
		places := make(chan struct{}, parallel)
		if alone {
			places = make(chan struct{}, 1)
		}
		for _, sc := range scripts.scenarios {
			for round := int16(0); sc.alone == alone && matches(pattern, sc.name) && round < c.rounds(sc); round++ {
				places <- struct{}{}
				running.Go(func() {
					defer func() { <-places }()
					c.run(sc, round)
				})
			}
		}
		running.Wait()
	}
	if pattern == "*" {
		c.checkCoverage()
	}
	return c
}

// common returns the versions of a request that both servers serve. If there are none, min is above max.
func (c *Comparison) common(key int16) versions {
	k, inKafka := c.kafka.versions[key]
	i, inIsthmus := c.isthmus.versions[key]
	if !inKafka || !inIsthmus {
		return versions{0, -1}
	}
	return versions{max(k.min, i.min), min(k.max, i.max)}
}

func (c *Comparison) rounds(sc *scenario) (n int16) {
	for _, s := range sc.steps {
		if v := c.common(s.key); !s.setup() && !s.finish {
			n = max(n, v.max-max(v.min, s.versions.min)+1)
		}
	}
	return n
}

// run runs a scenario at both servers, with versions that are round below the highest.
func (c *Comparison) run(sc *scenario, round int16) {
	prefix, now := fmt.Sprintf("%s%x-%d-", runMark, c.began.Unix(), c.runs.Add(1)), time.Now()
	runs := [2]*run{c.kafka.newRun(prefix, now), c.isthmus.newRun(prefix, now)}
	defer runs[0].close()
	defer runs[1].close()
	started := map[string]sent{}
	for _, s := range sc.steps {
		both := c.common(s.key)
		x := sent{s, max(both.max-round, both.min)}
		switch {
		case s.finish:
			x = started[s.conn]
		case s.setup():
			x.version = min(both.max, s.versions.max)
		}
		if x.step == nil || (!s.finish && (!both.has(x.version) || !s.versions.has(x.version))) {
			continue
		}
		if s.start {
			started[s.conn] = x
		}
		answers, err := exchange(runs, x, s.start, s.finish)
		if err != nil {
			c.fault(x, err.Error())
			return
		}
		if !s.start && !x.step.setup() {
			c.judge(x, compare(answers[0], answers[1]))
		}
	}
}

// exchange sends a request to both servers and returns their answers. With start it only sends, and with finish it only receives.
func exchange(runs [2]*run, x sent, start, finish bool) (answers [2]answer, _ error) {
	var both errgroup.Group
	for i, r := range runs {
		both.Go(func() error {
			req, err := r.request(x.step, x.version)
			switch {
			case err != nil:
			case start:
				err = r.conn(x.step.conn).send(req)
			default:
				answers[i], err = r.exchange(x.step, req, finish)
			}
			if err != nil {
				return errors.New([]string{"Apache Kafka: ", "isthmus: "}[i] + r.shorten(err.Error()))
			}
			return nil
		})
	}
	err := both.Wait()
	return answers, err
}

func (c *Comparison) judge(x sent, found []difference) {
	for _, d := range found {
		rules := slices.Concat(x.step.meant, c.scripts.always)
		at := slices.IndexFunc(rules, func(m *meant) bool {
			return m.key == x.step.key && m.versions.has(x.version) && matches(m.path, d.path) && matches(m.kafka, d.kafka) && matches(m.isthmus, d.isthmus)
		})
		if at < 0 {
			c.fault(x, fmt.Sprintf("%s is %.200s at Apache Kafka and %.200s at isthmus", d.path, d.kafka, d.isthmus))
			continue
		}
		c.mu.Lock()
		c.occurred[rules[at]] = true
		c.mu.Unlock()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.compared[x] = c.compared[x] || len(found) > 0
}

func (c *Comparison) fault(x sent, text string) {
	text = fmt.Sprintf("%s: %s, %s: %s", x.step.at, kmsg.NameForKey(x.step.key), x.step.label, text)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.faults[text] = append(c.faults[text], x.version)
}

// checkCoverage finds the requests without a case, and the differences that are listed but didn't occur.
func (c *Comparison) checkCoverage() {
	covered := map[[2]int16]bool{}
	for x := range c.compared {
		covered[[2]int16{x.step.key, x.version}] = true
	}
	for key := range c.isthmus.versions {
		both, text := c.common(key), "no script compares "+kmsg.NameForKey(key)
		if both.min > both.max {
			c.faults[text+", which Apache Kafka doesn't serve in these versions"] = nil
		}
		for version := both.min; version <= both.max; version++ {
			if !covered[[2]int16{key, version}] {
				c.faults[text] = append(c.faults[text], version)
			}
		}
	}
	for _, m := range c.scripts.meant {
		if !c.occurred[m] {
			c.faults[m.at+": this difference didn't occur"] = nil
		}
	}
}

// Faults returns everything that fails the comparison.
func (c *Comparison) Faults() (all []string) {
	for _, text := range slices.Sorted(maps.Keys(c.faults)) {
		if versions := c.faults[text]; len(versions) > 0 {
			text += fmt.Sprint(", in versions ", slices.Compact(slices.Sorted(slices.Values(versions))))
		}
		all = append(all, text)
	}
	return all
}

// Summary returns the figures of the comparison in a sentence.
func (c *Comparison) Summary() string {
	differing, keys := 0, map[int16]bool{}
	for x, differs := range c.compared {
		if keys[x.step.key] = true; differs {
			differing++
		}
	}
	return fmt.Sprintf("It compares %d requests of %d kinds. %d answers differ, by %d differences that are meant.", len(c.compared), len(keys), differing, len(c.reasons()))
}

// reasons returns the requests with each reason for a difference.
func (c *Comparison) reasons() map[string][]string {
	all := map[string][]string{}
	for _, m := range c.scripts.meant {
		if name := kmsg.NameForKey(m.key); c.occurred[m] && !slices.Contains(all[m.reason], name) {
			all[m.reason] = append(all[m.reason], name)
		}
	}
	return all
}

// Page returns the comparison as a page of the docs.
func (c *Comparison) Page(release string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "# Comparison with Apache Kafka\n\n`make kafkadiff` sends the same requests, good and bad ones, to Apache Kafka %s and to isthmus, in every\n"+
		"version that both serve. `make kafkadiff UPDATE=yes` writes this page. The cases are in `internal/test/kafkadiff/testdata`.\n\n%s\n\n"+
		"[Differences from Apache Kafka](../use/kafka-differences.md) says what they mean for clients.\n\n"+
		"## Requests\n\n| request | versions | compared | answers that differ |\n| --- | --- | --- | --- |\n", release, c.Summary())
	for _, key := range slices.Sorted(maps.Keys(c.isthmus.versions)) {
		compared, differing := 0, 0
		for x, differs := range c.compared {
			if x.step.key == key {
				if compared++; differs {
					differing++
				}
			}
		}
		fmt.Fprintf(&b, "| %s | %d to %d | %d | %d |\n", kmsg.NameForKey(key), c.common(key).min, c.common(key).max, compared, differing)
	}
	b.WriteString("\n## Differences that are meant\n\n| requests | difference |\n| --- | --- |\n")
	var rows []string
	for reason, requests := range c.reasons() {
		rows = append(rows, fmt.Sprintf("| %s | %s |\n", strings.Join(requests, ", "), reason))
	}
	slices.Sort(rows)
	return b.String() + strings.Join(rows, "")
}
