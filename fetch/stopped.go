package fetch

import (
	"slices"
	"strconv"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// At the end of a mirror that has stopped, a consumer gets TOPIC_AUTHORIZATION_FAILED, the only code that all clients report. Otherwise it
// would wait for ever, and its application would take the topic for a quiet one.

const mirrorStopped = "the topic is a mirror that has stopped, or whose source has, and gets no more records"

// stops returns the partitions that must report a stop. Many applications end at their first error, so none does while another partition
// of its topic may have more for this request. The agent's own mirrors wait, because a failover can resume their source.
func (f *fetch) stops() (stops []*part) {
	for i := range f.parts {
		if p := &f.parts[i]; p.stopped && !f.own {
			stops = append(stops, p)
		}
	}
	if len(stops) == 0 {
		return nil
	}
	unfinished := map[topic.ID]bool{}
	for i := range f.parts {
		if p := &f.parts[i]; !p.stopped && p.code == 0 {
			unfinished[p.partition.Topic] = true
		}
	}
	return slices.DeleteFunc(stops, func(p *part) bool { return unfinished[p.partition.Topic] })
}

// reportStops answers with the error. Unlike with other errors, the ends stay, by which isthmus consume tells a stop from a missing grant.
func (f *fetch) reportStops() {
	for _, p := range f.stops() {
		p.out.code = kafka.TopicAuthorizationFailed
		f.h.metrics.codes.WithLabelValues(strconv.Itoa(int(p.out.code))).Inc()
	}
}

// noteStops gives the error to the partitions of a share group in which the last wait has found a stop.
func (s *shareFetch) noteStops() {
	stopped := map[topic.Partition]bool{}
	for _, p := range s.last.stops() {
		stopped[p.partition] = true
	}
	for _, p := range s.parts {
		if stopped[p.Partition] {
			p.code, p.reason = kafka.TopicAuthorizationFailed, mirrorStopped
		}
	}
}
