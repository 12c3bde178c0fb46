package follow

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/mirror/internal/remote"
)

const (
	watchEvery = 3 * time.Second
	watchPause = 250 * time.Millisecond // the shortest time between two rounds of requests, even urgent ones
	// deletedAfter is how long all brokers must lack a topic before its mirror stops.
	deletedAfter = 10 * time.Second
)

// watcher tracks the source topics at one Kafka cluster, with two goroutines. One, look, asks for the partitions' leaders. The other,
// survey, also asks each leader for offsets. They are separate because survey may have to wait for a broker that has died.
type watcher struct {
	Kafka
	look, survey bell
}

// watcherOf returns the watcher of the named Kafka cluster, and starts it on first use. It returns nil if the agent has no such source.
func (f *Follower) watcherOf(ctx context.Context, name string) *watcher {
	if cluster, ok := f.deps.Kafka(name); ok && f.watchers[name] == nil {
		w := &watcher{cluster, newBell(), newBell()}
		f.watchers[name] = w
		f.running.Go(func() { f.watch(ctx, w, w.look, f.look) })
		f.running.Go(func() { f.watch(ctx, w, w.survey, f.survey) })
	}
	return f.watchers[name]
}

func (f *Follower) watch(ctx context.Context, w *watcher, wake bell, round func(context.Context, *watcher, []*mirror) (failed bool)) {
	for failures := 0; ctx.Err() == nil; {
		var mirrors []*mirror
		f.mu.Lock()
		for _, m := range f.mirrors {
			if m.watcher == w && len(m.cursors) > 0 && m.stop == "" {
				mirrors = append(mirrors, m)
			}
		}
		f.mu.Unlock()
		if failures++; len(mirrors) == 0 || !round(ctx, w, mirrors) {
			failures = 0
		}
		// After the first few failures to ask Kafka about its topics, try again after only a short pause, to learn soon if the failure lasts.
		if Sleep(ctx, watchPause, nil); failures == 0 || failures >= lastingFailures {
			Sleep(ctx, watchEvery-watchPause, wake)
		}
	}
}

func namesOf(mirrors []*mirror) (names []string) {
	for _, m := range mirrors {
		names = append(names, m.source.GetTopic())
	}
	return names
}

// find returns a mirror's source topic from a broker's metadata. It fails if the cluster or the topic has another id than expected.
func (m *mirror) find(v *remote.View, err error) (*remote.Topic, error) {
	if err != nil {
		return nil, err
	}
	t := v.Topics[m.source.GetTopic()]
	switch {
	// Report an error, but don't stop the mirror for good: the source's config file may be wrong at just this agent.
	case v.ClusterID != m.source.GetClusterId():
		return nil, fmt.Errorf("source %s is another cluster than when the mirror was created, %.64q instead of %.64q: correct brokers in the source's file, or create the mirror again",
			m.source.GetKafka(), v.ClusterID, m.source.GetClusterId())
	case t.Err == nil && t.ID != m.sourceID:
		return nil, fmt.Errorf("%s has another topic id than when the mirror was created", mirroring.Name(m.source))
	}
	return t, t.Err
}

func (f *Follower) look(ctx context.Context, w *watcher, mirrors []*mirror) (failed bool) {
	v, lookErr := w.Look(ctx, namesOf(mirrors))
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, m := range mirrors {
		if t, err := m.find(v, lookErr); lookErr == nil && !m.follows() && m.lackedBy(v) {
			m.looking, m.leaders = trouble{}, nil // not an error: people normally delete the source of a promoted mirror
		} else if err != nil {
			m.looking.fail(err, 0) // m.leaders stays, because the known leaders may still answer
			if lookErr == nil && v.Topics[m.source.GetTopic()].Err == nil {
				m.leaders = nil // the name now belongs to another topic. An old broker, which fetches by name, would mix up the two topics
			}
			failed = true
		} else {
			m.looking, m.leaders, m.missing = trouble{}, t.Partitions, time.Time{}
		}
	}
	f.reroute(ctx)
	return failed
}

func (f *Follower) survey(ctx context.Context, w *watcher, mirrors []*mirror) (failed bool) {
	asked := time.Now()
	v, surveyErr := w.Survey(ctx, namesOf(mirrors))
	f.mu.Lock()
	var lacking []*mirror
	for _, m := range mirrors {
		t, err := m.find(v, surveyErr)
		if err == nil {
			err = f.learn(m, t, asked)
		}
		if err == nil || !m.follows() {
			m.surveying = trouble{}
		} else {
			m.surveying.fail(fmt.Errorf("the mirror can't follow its source's retention and configs: %w", err), 0)
			failed = true
		}
		if surveyErr == nil && m.follows() && m.lackedBy(v) {
			lacking = append(lacking, m)
		} else {
			m.missing = time.Time{}
		}
	}
	f.wakeLanes()
	f.mu.Unlock()
	if len(lacking) > 0 {
		f.confirmDeletions(ctx, w, v, lacking)
	}
	return failed
}

// learn records the configs and offsets that were read from a mirror's source. It returns an error if some of them could not be read.
func (f *Follower) learn(m *mirror, t *remote.Topic, asked time.Time) error {
	err := t.ConfigErr
	if m.config = t.Config; err == nil {
		m.configAt, m.lookalike = asked, t.Lookalike
	} else {
		m.configAt = time.Time{}
	}
	for i, p := range t.Partitions {
		c := m.cursors[int32(i)]
		if c == nil {
			continue
		}
		if err = cmp.Or(err, p.Err); p.Err != nil {
			continue
		}
		c.start = p.Start
		c.saw(p.Stable, p.End, asked, time.Now())
		if c.pass != nil && c.pass.suspicion != nil && !asked.Before(c.pass.suspicion.since) {
			f.judge(c, p)
		}
	}
	return err
}

func (m *mirror) lackedBy(v *remote.View) bool {
	return v.ClusterID == m.source.GetClusterId() && v.Topics[m.source.GetTopic()].Lacks(m.sourceID)
}

// confirmDeletions stops the mirrors whose sources every broker has lacked for a while. One broker's metadata may lag.
func (f *Follower) confirmDeletions(ctx context.Context, w *watcher, v *remote.View, mirrors []*mirror) {
	all, err := w.LookEverywhere(ctx, v, namesOf(mirrors))
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, m := range mirrors {
		switch {
		case err != nil || slices.ContainsFunc(all, func(v *remote.View) bool { return !m.lackedBy(v) }):
			m.missing = time.Time{} // not all brokers confirm the deletion. The mirror reports a fault meanwhile
		case m.missing.IsZero():
			m.missing = time.Now()
		case time.Since(m.missing) < deletedAfter:
		case v.Topics[m.source.GetTopic()].Err == nil:
			f.stop(m, mirroring.Name(m.source)+" was deleted and created again")
		default:
			f.stop(m, mirroring.Name(m.source)+" was deleted")
		}
	}
}
