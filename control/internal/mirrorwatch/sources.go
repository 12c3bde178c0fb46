package mirrorwatch

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// sourceLife is for how many milliseconds the leader keeps what an agent has said about a followed source. A person may fail over days later.
const sourceLife = int64(mirroring.Watch / time.Millisecond)

type sourceKey struct{ group, kafka string }

// source is the last news of a followed source.
type source struct {
	reported int64
	wanted   int64 // since when a report of offsets is due

	offsetsAt, offsetsTried int64 // the last report with all offsets, and with any result
	offsetsFault            string
	local                   []string
	isthmus                 bool

	topicsAt, unmirroredSince int64
	topicsWanted              int64 // since when the next report of topics is due
	topicsFault               string
	unmirrored                []*mirrorpb.SourceTopic

	survey Survey
}

// source needs mu.
func (w *Watch) source(group, kafka string, now int64) *source {
	key := sourceKey{group, kafka}
	s := cmp.Or(w.sources[key], &source{})
	w.sources[key], s.reported = s, now
	return s
}

func shortFault(text string) string {
	return printable.Line(fmt.Sprintf("%.*s", mirroring.MaxText, text))
}

// ExpectOffsets forgets the last result of reading a source's offsets, because a person has just asked to follow them. The age of the
// copies stays, or asking again during an outage would make it unknown.
func (w *Watch) ExpectOffsets(group, kafka string, now int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.source(group, kafka, now)
	s.wanted, s.offsetsTried, s.offsetsFault, s.local = now, 0, "", nil
}

// ExpectTopics gives agents time to report a source's topics, because a person has just stored a pattern.
func (w *Watch) ExpectTopics(group, kafka string, now int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.source(group, kafka, now).topicsWanted = now
}

// NoteOffsets takes the result of a report of committed offsets. local names the consumer groups that aren't copied on purpose.
func (w *Watch) NoteOffsets(group, kafka string, local []string, fault string, now int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.source(group, kafka, now)
	if s.offsetsTried, s.offsetsFault = now, shortFault(fault); fault == "" {
		s.offsetsAt = now
	}
	if fault == "" || len(local) > 0 {
		s.local = local
	}
}

// NoteIsthmus notes that a source is a cluster of isthmus.
func (w *Watch) NoteIsthmus(group, kafka string, now int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.source(group, kafka, now).isthmus = true
}

// NoteTopics takes the topics that match a pattern and have no mirror. With a fault, the earlier ones stay.
func (w *Watch) NoteTopics(group, kafka string, unmirrored []*mirrorpb.SourceTopic, fault string, now int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.source(group, kafka, now)
	if s.topicsWanted, s.topicsFault = now, shortFault(fault); fault != "" {
		return
	}
	reasons := map[string]string{}
	for _, t := range s.unmirrored {
		reasons[t.GetName()] = t.GetFault()
	}
	for _, t := range unmirrored { // an agent describes only some topics at a time
		t.Fault = printable.Line(cmp.Or(t.GetFault(), reasons[t.GetName()]))
	}
	if len(s.unmirrored) == 0 {
		s.unmirroredSince = now
	}
	s.topicsAt, s.unmirrored = now, unmirrored
}

// CompleteSource adds the reports to the status of a followed source, and compares it with its limit. The status must have its mirrors'
// lag. missing says whether a topic still lacks a mirror that a pattern asks for.
func (w *Watch) CompleteSource(x *mirrorpb.SourceStatus, missing func(topic string) bool, now int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f := x.GetSource()
	s := cmp.Or(w.sources[sourceKey{f.GetGroup(), f.GetKafka()}], &source{})
	silence := fmt.Sprintf("no agent of group %s reports them: it needs this version, and --roles mirror --source %s=FILE", f.GetGroup(), f.GetKafka())
	if len(f.GetPatterns()) > 0 {
		x.TopicsKnown, x.TopicsFault = s.topicsAt > 0, s.topicsFault
		if now-max(w.began, s.topicsWanted) > mirroring.TopicsEvery.Milliseconds()+2*reportLife {
			x.TopicsFault = silence
		}
	}
	for _, t := range s.unmirrored {
		if missing(t.GetName()) {
			x.Unmirrored = append(x.Unmirrored, t)
		}
	}
	if !f.GetOffsets() {
		return
	}
	since := max(w.began, s.wanted)
	x.OffsetsFault, x.LocalGroups, x.Isthmus = s.offsetsFault, s.local, s.isthmus
	if now-max(since, s.offsetsTried) > 2*reportLife {
		x.OffsetsFault = silence
	}
	if s.offsetsAt > 0 {
		x.OffsetsMsAgo = new(now - s.offsetsAt)
	}
	if f.GetMaxLagMs() > 0 {
		x.Problem = excess(x, now-since, now-s.unmirroredSince)
	}
}

// excess says in which ways a failover would lose more than the limit allows. What has been unknown for that long counts too.
func excess(x *mirrorpb.SourceStatus, watched, unmirrored int64) string {
	limit := x.GetSource().GetMaxLagMs()
	ago := func(ms int64) time.Duration { return (time.Duration(ms) * time.Millisecond).Round(time.Second) }
	var ways []string
	switch {
	case x.GetLagMs() > limit:
		ways = append(ways, fmt.Sprintf("it would lose the records of the last %v", ago(x.GetLagMs())))
	case x.LagMs == nil && watched > max(limit, 2*reportLife):
		ways = append(ways, "the lag of some mirrors is unknown")
	}
	switch allowed := limit + mirroring.OffsetsEvery.Milliseconds(); {
	case x.GetOffsetsMsAgo() > allowed:
		ways = append(ways, fmt.Sprintf("committed offsets were last copied %v ago", ago(x.GetOffsetsMsAgo())))
	case x.OffsetsMsAgo == nil && watched > max(allowed, 2*reportLife):
		ways = append(ways, "committed offsets aren't copied")
	}
	if len(x.GetUnmirrored()) > 0 && unmirrored > limit {
		ways = append(ways, "some topics have no mirror")
	}
	return strings.Join(ways, ", and ")
}
