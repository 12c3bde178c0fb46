package mirrorwatch

import (
	"cmp"
	"context"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Survey is the last look at the topics of a source that may have late records.
type Survey struct {
	Seen  *mirrorpb.Answer // the last answer without a fault; nil: there was none
	Fault string           // why the last look has failed
	At    int64            // when that began
}

// Look asks an agent about the topics of a watched source, and keeps the answer.
func (w *Watch) Look(ctx context.Context, group, kafka string, topics []string, now int64) {
	answer := w.Ask(ctx, group, &mirrorpb.Question{Kafka: kafka, Topics: topics})
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.source(group, kafka, now)
	if now < s.survey.At { // a later look was faster
		return
	}
	if s.survey.At, s.survey.Fault = now, shortFault(answer.GetFault()); s.survey.Fault == "" {
		s.survey.Seen = answer
	}
}

// Survey returns the last look at a source. Callers must not change its answer.
func (w *Watch) Survey(group, kafka string) Survey {
	w.mu.Lock()
	defer w.mu.Unlock()
	return cmp.Or(w.sources[sourceKey{group, kafka}], &source{}).survey
}

// SourceFile returns the path of a source's file at the agent that has reported last, or "".
func (w *Watch) SourceFile(group, kafka string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var last agent
	for _, a := range w.agents[group] {
		if a.files[kafka] != "" && a.at >= last.at {
			last = a
		}
	}
	return last.files[kafka]
}

func filesOf(r *mirrorpb.Report) map[string]string {
	files := map[string]string{}
	for _, name := range r.GetSources() {
		files[name] = shortFault(r.GetSourceFiles()[name])
	}
	return files
}
