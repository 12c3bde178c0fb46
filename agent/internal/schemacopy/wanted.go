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
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// Keys that are numbers look like ids, so a topic may want new ones without end. They must neither flood the registry, nor use up the
// changes that the control plane allows the group.
const (
	wantsOfRound                = 32
	marksPerSecond, marksAtOnce = 2, 32
)

// want is a tag that a topic's records name.
type want struct {
	topic, topicID string
	tag            schema.Tag
	key            bool
}

// attempt is how the last try of a want has ended.
type attempt struct {
	first, again time.Time // first: since when it is absent or unfit
	version      int32     // in the topic's own subject, even if that may not leave
	missing      bool
	marked       bool // the control plane has it as missing
	seenHere     bool // the topic gets a built-in schema unless the registry has the id
	taken        bool // the registry has the id
	trouble      string
}

func (c *Copier) about(w want) *controlpb.CopySchemaRequest {
	return &controlpb.CopySchemaRequest{TopicId: []byte(w.topicID), Registry: c.name, OutsideId: w.tag.ID, Guid: w.tag.GUIDBytes(), Key: w.key}
}

// dueWants returns what to try or to mark now. New ids come first, and topics take turns, each with its values and low ids first.
func (c *Copier) dueWants(topics []*controlpb.TopicSchemas) (due []want) {
	before, rank := c.tried, map[want]int{}
	c.tried = map[want]attempt{}
	for _, t := range topics {
		places := map[bool]int{true: 1}
		for _, x := range slices.SortedFunc(slices.Values(t.GetWanted()), func(a, b *controlpb.WantedSchema) int { return cmp.Compare(a.GetId(), b.GetId()) }) {
			w := want{t.GetTopic(), string(t.GetTopicId()), schema.NewTag(x.GetId(), x.GetGuid()), x.GetKey()}
			a := before[w]
			a.marked, a.seenHere = x.GetMissing(), x.GetSeenHere()
			if c.tried[w] = a; time.Now().Before(a.again) && (a.marked || !a.missing) {
				continue
			}
			if due = append(due, w); a.marked || !a.first.IsZero() {
				rank[w] = 4 * schema.MaxWanted
			} else {
				rank[w] = places[w.key]
				places[w.key] += 2
			}
		}
	}
	slices.SortStableFunc(due, func(a, b want) int { return cmp.Or(rank[a]-rank[b], c.tried[a].again.Compare(c.tried[b].again)) })
	return due[:min(len(due), wantsOfRound)]
}

func (c *Copier) copyWanted(ctx context.Context, due []want) error {
	missing := map[want]attempt{}
	for _, w := range due {
		a := c.tried[w]
		if !time.Now().Before(a.again) {
			var err error
			if a, err = c.try(ctx, w); err != nil {
				return err
			}
		}
		if a.missing {
			missing[w] = a
		} else {
			c.tried[w] = a
		}
	}
	if len(missing) == 0 {
		return nil
	}
	if err := c.compare(ctx); err != nil { // it may have been wiped during the round
		return err
	}
	for _, w := range due {
		a, ok := missing[w]
		if !ok {
			continue
		}
		if !w.key { // numeric keys look like ids even where there are no schemas at all
			if err := c.registry.showsAny(ctx); err != nil {
				return err
			}
		}
		// An older agent may have marked the id, and its report has given the topic no built-in schema.
		ours := c.tried[w].seenHere && !a.taken
		if c.tried[w] = a; (!a.marked || ours) && c.marks.Allow() {
			q := c.about(w)
			q.Missing, q.Version, q.Taken = true, a.version, a.taken
			if err := c.control.CopySchema(ctx, q); err != nil {
				return fmt.Errorf("mark schema %v of topic %s as missing: %w", w.tag, w.topic, err)
			}
		}
	}
	return nil
}

// try returns an error only if other ids would fail too.
func (c *Copier) try(ctx context.Context, w want) (attempt, error) {
	got, err := c.read(ctx, w)
	if err == nil {
		err = c.store(ctx, w, got)
	}
	f := faultOf(err)
	if f == nil {
		return attempt{}, err
	}
	// Filters withhold the records of a missing schema for good. So a refusal marks no value's schema.
	now, last := time.Now(), c.tried[w]
	a := attempt{again: now.Add(retryInterval), version: got.version, marked: last.marked, taken: got.exists}
	if f.unfit && (w.key || f != errForbidden) {
		a.first = cmp.Or(last.first, now)
		ours := last.seenHere && !a.taken // only another cluster of isthmus has such ids, and its registry doesn't lag
		if a.missing = a.marked || ours || now.Sub(a.first) >= lagTime; !a.missing {
			a.again = now.Add(min(now.Sub(a.first), lagTime-now.Sub(a.first)))
		}
	}
	if errors.Is(err, errAbsent) {
		return a, nil
	}
	if !f.unfit {
		if err := c.compare(ctx); err != nil {
			return a, err
		}
		a.again = time.Now().Add(probeInterval / 2)
	}
	a.trouble = fmt.Sprintf("schema %v can't be copied: %s", w.tag, f.public)
	c.rate.Warn(w.topic+f.public, "cannot copy a schema", "topic", w.topic, "id", w.tag, "error", err)
	return a, nil
}

// found is a schema of the registry.
type found struct {
	bundle  *schemapb.Bundle
	named   schema.Tag // its id, and its GUID if the registry has GUIDs
	version int32      // in the topic's own subject, if any
	exists  bool       // also if it may not leave
}

// read returns a schema that may leave for the topic. For a schema that may not, it returns only the version.
func (c *Copier) read(ctx context.Context, w want) (got found, _ error) {
	id, versions, err := c.registry.uses(ctx, w.tag)
	if err != nil {
		return got, err
	}
	mayLeave := false
	got.exists = len(versions) > 0
	for _, v := range versions {
		if mayLeave = mayLeave || c.registry.MayLeave(v.Subject, w.topic); c.registry.Local(v.Subject) == schema.SubjectOf(w.topic, w.key) {
			got.version = max(got.version, v.Version)
		}
	}
	if !mayLeave {
		if got.exists {
			c.rate.Warn(fmt.Sprint(w.topic, w.key), "records name a schema that may not leave the registry: if it should, add its subject to the source's file",
				"topic", w.topic, "id", w.tag, "of_keys", w.key, "subject", fmt.Sprintf("%.200s", versions[0].Subject))
		}
		return got, errAbsent
	}
	got.bundle, got.named, err = c.registry.bundle(ctx, idPath(id))
	got.named = schema.Tag{ID: id, GUID: cmp.Or(w.tag.GUID, got.named.GUID)}
	return got, err
}
