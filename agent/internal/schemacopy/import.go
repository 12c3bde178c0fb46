package schemacopy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// importTime is how long a round imports, so that wanted ids don't wait for a large import.
const importTime = pollInterval * 3 / 4

// importJob copies all that may leave for one topic. If a schema fails, it copies the others, and begins again later: the owner may turn
// the registry off once the import is complete.
type importJob struct {
	topic, topicID string
	again          time.Time
	trouble        string

	listed, failed bool
	subjects       []string // that are left
	subject        string
	versions       []int32 // of subject, that are left
	latest         int32   // of subject
}

func (c *Copier) dueImports(topics []*controlpb.TopicSchemas) (due []*importJob) {
	before := c.imports
	c.imports = map[string]*importJob{}
	for _, t := range topics {
		if !t.GetImporting() {
			continue
		}
		id := string(t.GetTopicId())
		job := before[id]
		if job == nil || !c.trusted { // what a faulty registry has listed doesn't count
			job = &importJob{topic: t.GetTopic(), topicID: id}
		}
		if c.imports[id] = job; !time.Now().Before(job.again) {
			due = append(due, job)
		}
	}
	return due
}

func (c *Copier) advance(ctx context.Context, due []*importJob) error {
	for began := time.Now(); len(due) > 0 && time.Since(began) < importTime; {
		job := due[0]
		if job.listed && len(job.subjects)+len(job.versions) == 0 {
			if err := c.finish(ctx, job); err != nil {
				return err
			}
			due = due[1:]
			continue
		}
		before := *job
		err := c.step(ctx, job)
		switch f := faultOf(err); {
		case err == nil, errors.Is(err, errAbsent) && before.listed: // deleted since it was listed
		case f == nil:
			*job = before
			return err
		default:
			job.failed, job.trouble = true, "an import is incomplete, because a schema can't be copied: "+f.public
			c.rate.Warn(job.topic+f.public, "cannot import a schema", "topic", job.topic, "subject", fmt.Sprintf("%.200s", job.subject), "error", err)
			if err := c.compare(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// step lists the subjects or one's versions, or copies one version.
func (c *Copier) step(ctx context.Context, job *importJob) error {
	switch {
	case !job.listed:
		var err error
		job.listed = true
		job.subjects, err = c.subjectsFor(ctx, job.topic)
		return err
	case len(job.versions) == 0:
		var numbers, live []int32
		job.subject, job.subjects = job.subjects[0], job.subjects[1:]
		if err := c.registry.get(ctx, versionsPath(job.subject)+withDeleted, &numbers); err != nil {
			return err
		}
		if len(numbers) > schema.MaxOfTopic {
			return unfit("its subject has more than %d versions", schema.MaxOfTopic)
		}
		if err := c.registry.get(ctx, versionsPath(job.subject), &live); err != nil && !errors.Is(err, errAbsent) {
			return err
		}
		job.versions, job.latest = slices.Sorted(slices.Values(numbers)), slices.Max(append(live, 0))
		return nil
	}
	v := version{job.subject, job.versions[0]}
	job.versions = job.versions[1:]
	b, id, err := c.registry.bundle(ctx, v.path())
	if err != nil {
		return err
	}
	topic, key := schema.TopicOf(v.Subject)
	if topic != job.topic || v.Version > job.latest { // a deleted version must not become the latest here
		v.Version = 0
	}
	return c.store(ctx, want{job.topic, job.topicID, id, key}, b, v.Version)
}

// subjectsFor returns the subjects that may leave for a topic.
func (c *Copier) subjectsFor(ctx context.Context, topic string) ([]string, error) {
	if names, ok := c.registry.Named(topic); ok { // a large registry's list is not needed
		return names, nil
	}
	var all []string
	if err := c.registry.get(ctx, "/subjects"+withDeleted, &all); err != nil {
		return nil, err
	}
	if all = slices.DeleteFunc(all, func(s string) bool { return !c.registry.MayLeave(s, topic) }); len(all) > schema.MaxOfTopic {
		return nil, unfit("more than %d subjects may leave for its topic", schema.MaxOfTopic)
	}
	return slices.Sorted(slices.Values(all)), nil
}

func (c *Copier) finish(ctx context.Context, job *importJob) error {
	if job.failed {
		job.listed, job.failed, job.again = false, false, time.Now().Add(retryInterval)
		return nil
	}
	if err := c.compare(ctx); err != nil { // it may have been wiped meanwhile
		return err
	}
	if err := c.control.CopySchema(ctx, &controlpb.CopySchemaRequest{TopicId: []byte(job.topicID), Registry: c.name, Imported: true}); err != nil {
		return fmt.Errorf("end the import for topic %s: %w", job.topic, err)
	}
	delete(c.imports, job.topicID)
	return nil
}
