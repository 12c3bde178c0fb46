package schemacopy

import (
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// After a failover, producers register their schemas here. They must be judged as at the source, also against versions that no record has
// used. So the import of a followed topic repeats every minute, and brings the compatibility levels too.

// copied is what the earlier imports of a followed topic have stored.
type copied struct{ versions map[version]bool }

// lacks returns the versions of a subject that have yet to be copied. numbers are all that it has now, sorted.
func (x *copied) lacks(subject string, numbers []int32) []int32 {
	if x == nil {
		return numbers
	}
	maps.DeleteFunc(x.versions, func(v version, _ bool) bool { // a subject that was deleted for good uses its numbers again
		_, exists := slices.BinarySearch(numbers, v.Version)
		return v.Subject == subject && !exists
	})
	return slices.DeleteFunc(numbers, func(n int32) bool { return x.versions[version{subject, n}] })
}

// copyLevel copies the compatibility level of the job's subject, if that is one of a followed topic's own.
func (c *Copier) copyLevel(ctx context.Context, job *importJob) error {
	topic, key := schema.TopicOf(c.registry.Local(job.subject))
	if job.copied == nil || topic != job.topic {
		return nil
	}
	var config struct{ CompatibilityLevel string }
	err := c.registry.get(ctx, "/config/"+url.PathEscape(job.subject)+"?defaultToGlobal=true", &config)
	if errors.Is(err, errAbsent) { // some registries ignore the parameter
		err = c.registry.get(ctx, "/config", &config)
	}
	if err != nil {
		return &fault{"the compatibility level of its subject can't be read: " + faultOf(err).public, err, true}
	}
	level, err := schema.ParseLevel(config.CompatibilityLevel)
	if err != nil {
		return unfit("its subject has an unknown compatibility level")
	}
	return refusal(c.control.CopySchema(ctx, &controlpb.CopySchemaRequest{TopicId: []byte(job.topicID), Registry: c.name, Key: key, Level: string(level)}))
}
