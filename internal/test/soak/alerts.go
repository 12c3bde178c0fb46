package soak

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/prometheus"
)

// AlertSpeed is how much faster time passes for the alerts, because the soak's faults last seconds and real ones minutes. Scraping once
// a second then equals the Helm chart's 30 seconds.
const AlertSpeed = 30

// alertTimeout is how long a fault may continue until its alerts fire, and how long they may take to end.
const alertTimeout = time.Minute

// expectedAlerts are the alerts that a fault must cause, and those that it may cause, depending on its length and on chance.
type expectedAlerts struct{ must, may []string }

func expectations() map[string]expectedAlerts {
	const (
		processDown = "IsthmusProcessDown"
		noLeader    = "IsthmusNoLeader"
		nodeSilent  = "IsthmusControlNodeSilent"
		journal     = "IsthmusJournalStalled"
		clock       = "IsthmusClockFrozen"
		cutOff      = "IsthmusAgentCutOff"
		unreachable = "IsthmusBucketUnreachable"
		throttles   = "IsthmusBucketThrottles"
		failing     = "IsthmusBucketRequestsFail"
		jobsFail    = "IsthmusJobsFail"
		slow        = "IsthmusProduceSlow"
		refused     = "IsthmusProduceFails"
	)
	list := func(names ...string) []string { return names }
	oneNode := list(processDown, nodeSilent, noLeader) // an election can take longer than the shortened minute
	allNodes := list(processDown, nodeSilent, noLeader, cutOff)
	badBucket := list(journal, nodeSilent, jobsFail, slow, refused)
	return map[string]expectedAlerts{
		"kill control":      {may: oneNode},
		"freeze control":    {list(processDown, nodeSilent), list(noLeader, cutOff)},
		"disk full":         {may: oneNode},
		"all control nodes": {list(noLeader), allNodes},
		"disks lost":        {may: allNodes},
		"clocks ahead":      {list(clock), allNodes},
		"clocks behind":     {may: allNodes},
		"bucket busy":       {list(throttles), badBucket},
		"answers lost":      {list(failing), append(list(unreachable), badBucket...)},
		"connections torn":  {list(failing), append(list(unreachable), badBucket...)},
		"bucket slow":       {may: append(list(unreachable, failing), badBucket...)},
		"bucket away":       {list(unreachable, journal), append(list(failing), badBucket...)},

		"kill jobs":      {may: list(processDown)},
		"kill produce":   {may: list(processDown)},
		"kill fetch":     {may: list(processDown)},
		"move produce":   {may: list(processDown)},
		"move fetch":     {may: list(processDown)},
		"freeze jobs":    {must: list(processDown)},
		"freeze produce": {must: list(processDown)},
		"freeze fetch":   {must: list(processDown)},

		"produce from bucket":  {list(unreachable), list(failing, slow, refused)},
		"fetch from bucket":    {list(unreachable), list(failing)},
		"produce from control": {list(cutOff), list(slow, refused)},
		"fetch from control":   {must: list(cutOff)},
	}
}

// FaultsThatFire returns the kinds of faults that must cause an alert.
func FaultsThatFire(alert string) []string {
	expected := expectations()
	return slices.DeleteFunc(Kinds(), func(kind string) bool { return !slices.Contains(expected[kind].must, alert) })
}

// AlertNames returns all alerts that faults must or may cause.
func AlertNames() (names []string) {
	for _, e := range expectations() {
		names = slices.Concat(names, e.must, e.may)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// judge returns what is wrong with the alerts that fired during a fault.
func (e expectedAlerts) judge(kind string, fired []string) (wrong []string) {
	for _, name := range e.must {
		if !slices.Contains(fired, name) {
			wrong = append(wrong, fmt.Sprintf("%s: the alert %s did not fire", kind, name))
		}
	}
	for _, name := range fired {
		if !slices.Contains(e.must, name) && !slices.Contains(e.may, name) {
			wrong = append(wrong, fmt.Sprintf("%s: the alert %s fired without its fault", kind, name))
		}
	}
	return wrong
}

// minutes matches the times in rules: a range in a query, and how long an alert waits.
var minutes = regexp.MustCompile(`(\[|for: )(\d+)m\b`)

// accelerate divides the times in rules by AlertSpeed.
func accelerate(rules []byte) []byte {
	return minutes.ReplaceAllFunc(rules, func(found []byte) []byte {
		parts := minutes.FindSubmatch(found)
		n, _ := strconv.Atoi(string(parts[2])) // only digits match
		return fmt.Appendf(nil, "%s%ds", parts[1], n*60/AlertSpeed)
	})
}

// alerts is a Prometheus that watches the cluster.
type alerts struct {
	*prometheus.Server
	cluster *cluster
	since   time.Time // when no alert was active
}

// watchAlerts starts Prometheus, and waits until it sees all processes.
func watchAlerts(ctx context.Context, c *cluster) (*alerts, error) {
	rules, err := os.ReadFile(c.config.Rules)
	if err != nil {
		return nil, fmt.Errorf("read the alerts: %w", err)
	}
	dir := filepath.Join(c.config.Dir, "prometheus")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	a := &alerts{cluster: c, since: time.Now()}
	targets := a.targets()
	a.Server, err = prometheus.Start(prometheus.Config{Program: c.config.Prometheus, Dir: dir, Address: c.host(1) + ":9090", Rules: accelerate(rules), Targets: targets})
	if err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline) && pause(ctx, time.Second); {
		var up []prometheus.Sample
		if up, err = a.Query(ctx, "up == 1"); len(up) == len(targets) {
			// Until the leader was scraped, the cluster has seemed to have none.
			if _, err = a.finish(ctx); err == nil {
				return a, nil
			}
			break
		}
	}
	a.Stop()
	if err != nil {
		return nil, err
	}
	return nil, fmt.Errorf("not all processes were scraped: see %s", dir)
}

func (a *alerts) targets() (all []prometheus.Target) {
	for _, n := range a.cluster.controls {
		all = append(all, prometheus.Target{Name: n.Name, Address: n.HTTP})
	}
	for _, x := range a.cluster.agents {
		all = append(all, prometheus.Target{Name: x.Name, Address: x.HTTP, Group: x.group})
	}
	return all
}

// names returns the names of the alerts that a query finds, sorted.
func (a *alerts) names(ctx context.Context, query string) (names []string, err error) {
	found, err := a.Query(ctx, "max by (alertname) ("+query+")")
	for _, s := range found {
		names = append(names, s.Labels["alertname"])
	}
	slices.Sort(names)
	return names, err
}

// fired returns the alerts that have fired since all had ended.
func (a *alerts) fired(ctx context.Context) ([]string, error) {
	return a.names(ctx, fmt.Sprintf(`max_over_time(ALERTS{alertstate="firing"}[%dms])`, 1+time.Since(a.since).Milliseconds()))
}

// await waits until some alerts have fired, or until it is hopeless. finish reports what went wrong.
func (a *alerts) await(ctx context.Context, names []string) {
	for deadline := time.Now().Add(alertTimeout); time.Now().Before(deadline); {
		fired, err := a.fired(ctx)
		missing := slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(fired, name) })
		if err != nil || !missing || !pause(ctx, time.Second/2) {
			return
		}
	}
}

// finish waits until all alerts have ended, so that each has one cause. It returns those that fired since the last call.
func (a *alerts) finish(ctx context.Context) ([]string, error) {
	if err := a.SetTargets(a.targets()); err != nil { // an agent may have moved
		return nil, err
	}
	for deadline := time.Now().Add(alertTimeout); ; {
		active, err := a.names(ctx, "ALERTS")
		switch {
		case err != nil:
			return nil, err
		case len(active) == 0:
			fired, err := a.fired(ctx)
			a.since = time.Now()
			return fired, err
		case time.Now().After(deadline):
			return nil, fmt.Errorf("the alerts %v are still active %v after their fault", active, alertTimeout)
		case !pause(ctx, time.Second/2):
			return nil, ctx.Err()
		}
	}
}

// checkAlerts compares the alerts since its last call with what a kind of fault explains, and returns them.
func (s *soak) checkAlerts(ctx context.Context, kind string) ([]string, error) {
	if s.alerts == nil {
		return nil, nil
	}
	fired, err := s.alerts.finish(ctx)
	if err == nil {
		s.report.Wrong = append(s.report.Wrong, expectations()[kind].judge(kind, fired)...)
	}
	return fired, err
}
