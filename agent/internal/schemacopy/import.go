package schemacopy

import (
	"cmp"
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
	copied         *copied // nil: the import ends. Otherwise the topic is followed, and the import repeats

	listed, failed bool
	repeated       bool     // absent is being read again
	absent         []string // subjects about which the registry has said 404
	subjects       []string // that are left
	subject        string
	versions       []int32 // of subject, that are left
	latest         int32   // of subject
}

func (c *Copier) dueImports(topics []*controlpb.TopicSchemas) (due []*importJob) {
	before := c.imports
	c.imports = map[string]*importJob{}
	for _, t := range topics {
		if !t.GetImporting() && !t.GetFollowed() {
			continue
		}
		id := string(t.GetTopicId())
		job := before[id]
		if job == nil || !c.trusted || (job.copied == nil) != t.GetImporting() { // what a faulty registry has listed doesn't count
			if job = (&importJob{topic: t.GetTopic(), topicID: id}); !t.GetImporting() {
				job.copied = &copied{versions: map[version]bool{}}
			}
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
		case err == nil:
		case errors.Is(err, errAbsent) && before.listed: // it doesn't exist, or was deleted since it was listed, or this node lags
			job.absent = append(job.absent, job.subject)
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
		job.subject, job.subjects = job.subjects[0], job.subjects[1:]
		numbers, err := list[int32](ctx, c.registry, versionsPath(job.subject)+withDeleted)
		if err != nil {
			return err
		}
		if len(numbers) > schema.MaxOfTopic {
			return unfit("its subject has more than %d versions", schema.MaxOfTopic)
		}
		live, err := list[int32](ctx, c.registry, versionsPath(job.subject)+"?deleted=false")
		if err != nil && !errors.Is(err, errAbsent) {
			return err
		}
		job.versions, job.latest = job.copied.lacks(job.subject, slices.Sorted(slices.Values(numbers))), slices.Max(append(live, 0))
		return c.copyLevel(ctx, job)
	}
	v := version{job.subject, job.versions[0]}
	job.versions = job.versions[1:]
	b, named, err := c.registry.bundle(ctx, v.path())
	if err != nil {
		return err
	}
	got := found{bundle: b, named: named, version: v.Version}
	topic, key := schema.TopicOf(c.registry.Local(v.Subject))
	if topic != job.topic || v.Version > job.latest { // a deleted version must not become the latest here
		got.version = 0
	}
	if err = c.store(ctx, want{topic: job.topic, topicID: job.topicID, key: key}, got); err == nil && job.copied != nil {
		job.copied.versions[v] = true
	}
	return err
}

// subjectsFor returns the subjects that may leave for a topic.
func (c *Copier) subjectsFor(ctx context.Context, topic string) (_ []string, err error) {
	all, literal := c.registry.Named(topic)
	if !literal { // only patterns need the list, which may be large
		if all, err = list[string](ctx, c.registry, "/subjects"+withDeleted); err != nil {
			return nil, err
		}
	}
	if all = slices.DeleteFunc(all, func(s string) bool { return !c.registry.MayLeave(s, topic) }); len(all) > schema.MaxOfTopic {
		return nil, unfit("more than %d subjects may leave for its topic", schema.MaxOfTopic)
	}
	return slices.Sorted(slices.Values(all)), nil
}

func (c *Copier) finish(ctx context.Context, job *importJob) error {
	if job.failed || job.copied != nil {
		if !job.failed {
			job.trouble = ""
		}
		*job = importJob{topic: job.topic, topicID: job.topicID, trouble: job.trouble, copied: job.copied, again: time.Now().Add(retryInterval)}
		return nil
	}
	if err := cmp.Or(c.compare(ctx), c.registry.showsAny(ctx)); err != nil { // it may have been wiped meanwhile
		return err
	}
	if len(job.absent) > 0 && !job.repeated {
		job.subjects, job.repeated = slices.Compact(job.absent), true
		if !slices.Equal(job.subjects, []string{schema.SubjectOf(job.topic, true)}) { // most topics have no schemas for keys
			job.again = time.Now().Add(lagTime)
		}
		return nil
	}
	if err := c.control.CopySchema(ctx, &controlpb.CopySchemaRequest{TopicId: []byte(job.topicID), Registry: c.name, Imported: true}); err != nil {
		return fmt.Errorf("end the import for topic %s: %w", job.topic, err)
	}
	delete(c.imports, job.topicID)
	return nil
}
