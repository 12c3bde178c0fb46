package reconcile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
)

// trial judges new versions of a subject as the leader will. The leader can't be asked, because the topic, its level, its contract and
// the versions in between may all be part of the plan.
type trial struct {
	level             schema.Level
	ofTopic, contract bool
	versions          []*formats.Outline
	had               []parsedVersion // by the topic, also without a version
}

type parsedVersion struct {
	entry  clusterfile.Version
	parsed *formats.Schema
}

// trialOf returns a trial with the settings that a subject has in a world, and without versions.
func (w world) trialOf(x *subject) *trial {
	name, _ := x.topic()
	level := cmp.Or(x.Level, w.subject(schemas.Subject{Group: x.name.Group}).Level, string(schema.DefaultLevel))
	return &trial{level: schema.Level(level), ofTopic: name != "", contract: w.settingsOf(name).GetContract()}
}

// begin adds what the cluster has.
func (t *trial) begin(r *registry, was *subject) (err error) {
	versions, had := r.idsOf(was)
	parsed := map[int32]*formats.Schema{}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(versions, had)))) {
		if parsed[id], err = formats.Parse(r.texts[id].Bundle); err != nil {
			return fmt.Errorf("the cluster's schema %d: %w", id, err)
		}
	}
	for _, id := range versions {
		t.versions = append(t.versions, parsed[id].Outline())
	}
	for _, id := range had {
		t.had = append(t.had, parsedVersion{r.texts[id], parsed[id]})
	}
	return nil
}

// add returns why a version needs a reason, and what it breaks. Either may be empty.
func (t *trial) add(v clusterfile.Version) (refusal, breaks string, _ error) {
	next, err := formats.Parse(v.Bundle)
	if err != nil {
		return "", "", err
	}
	if t.ofTopic && !slices.ContainsFunc(t.had, func(x parsedVersion) bool { return v.StandsFor(x.entry) && x.entry.StandsFor(v) }) {
		breaks = strings.Join(t.breaks(next), "; ")
		t.had = append(t.had, parsedVersion{v, next})
	}
	outline := next.Outline()
	if conflicts := t.conflicts(outline); len(conflicts) > 0 {
		refusal = fmt.Sprintf("the level %s refuses it: %s", t.level, strings.Join(conflicts, "; "))
	} else if t.contract && breaks != "" {
		refusal = "the topic's contract refuses it: " + breaks
	}
	t.versions = append(t.versions, outline)
	return refusal, breaks, nil
}

func (t *trial) conflicts(next *formats.Outline) (all []string) {
	for _, old := range slices.Backward(t.versions) {
		if t.level.Backward() {
			all = formats.Conflicts(next, old)
		}
		if t.level.Forward() {
			all = append(all, formats.Conflicts(old, next)...)
		}
		if len(all) > 0 || !t.level.Transitive() {
			break
		}
	}
	return all
}

// breaks compares with the topic's last schema of that record name, or else with its last.
func (t *trial) breaks(next *formats.Schema) []string {
	if len(t.had) == 0 {
		return nil
	}
	before := t.had[len(t.had)-1].parsed
	for _, x := range t.had {
		if x.parsed.Record() == next.Record() {
			before = x.parsed
		}
	}
	return formats.Breaks(before, next)
}
