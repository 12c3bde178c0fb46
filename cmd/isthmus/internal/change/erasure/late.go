package erasure

import (
	"slices"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// LateTopics returns the topics into which isthmus recover puts the late records of the named ones, and the deleted ones of that kind. A
// topic that only has such a name is none of them: recover would not write there.
func LateTopics(named []string, all []topic.Found, deleted []client.DeletedTopic) (late []string, restorable []client.DeletedTopic) {
	type inShare struct{ name, share string }
	targets := map[inShare]bool{}
	for _, f := range all {
		if f.Topic.Config.Cleanup.Keyed() && slices.Contains(named, f.Topic.Name) {
			targets[inShare{f.Topic.Name + control.LateSuffix, f.Topic.Share}] = true
		}
	}
	for _, f := range all {
		if t := f.Topic; targets[inShare{t.Name, t.Share}] && !t.Mirror && !t.Config.Cleanup.Keyed() && !slices.Contains(named, t.Name) {
			late = append(late, t.Name)
		}
	}
	for _, d := range deleted {
		if targets[inShare{d.Name, d.Share}] && d.Mirror == nil {
			restorable = append(restorable, d)
		}
	}
	return late, restorable
}
