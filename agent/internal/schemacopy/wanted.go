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

// want is an id that a topic's records name.
type want struct {
	topic, topicID string
	id             int32
	key            bool
}

// attempt is how the last try of a want has ended.
type attempt struct {
	again   time.Time
	missing bool
	marked  bool // the control plane has it as missing
	trouble string
}

func (c *Copier) about(w want) *controlpb.CopySchemaRequest {
	return &controlpb.CopySchemaRequest{TopicId: []byte(w.topicID), Registry: c.name, OutsideId: w.id, Key: w.key}
}

// dueWants returns what to try or to mark now. New ids come first, and topics take turns, each with its values and low ids first.
func (c *Copier) dueWants(topics []*controlpb.TopicSchemas) (due []want) {
	before, rank := c.tried, map[want]int{}
	c.tried = map[want]attempt{}
	for _, t := range topics {
		places := map[bool]int{true: 1}
		for _, x := range slices.SortedFunc(slices.Values(t.GetWanted()), func(a, b *controlpb.WantedSchema) int { return cmp.Compare(a.GetId(), b.GetId()) }) {
			w := want{t.GetTopic(), string(t.GetTopicId()), x.GetId(), x.GetKey()}
			a := before[w]
			a.marked = x.GetMissing()
			if c.tried[w] = a; time.Now().Before(a.again) && (a.marked || !a.missing) {
				continue
			}
			if due = append(due, w); a.marked || a.missing {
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
		if c.tried[w] = a; !a.marked && c.marks.Allow() {
			q := c.about(w)
			q.Missing = true
			if err := c.control.CopySchema(ctx, q); err != nil {
				return fmt.Errorf("mark schema %d of topic %s as missing: %w", w.id, w.topic, err)
			}
		}
	}
	return nil
}

// try returns an error only if other ids would fail too.
func (c *Copier) try(ctx context.Context, w want) (attempt, error) {
	err := c.copyID(ctx, w)
	f := faultOf(err)
	if f == nil {
		return attempt{}, err
	}
	a := attempt{again: time.Now().Add(retryInterval), missing: f.unfit, marked: c.tried[w].marked}
	if errors.Is(err, errAbsent) {
		return a, nil
	}
	if !f.unfit {
		if err := c.compare(ctx); err != nil {
			return a, err
		}
		a.again = time.Now().Add(probeInterval / 2)
	}
	a.trouble = fmt.Sprintf("schema %d can't be copied: %s", w.id, f.public)
	c.rate.Warn(w.topic+f.public, "cannot copy a schema", "topic", w.topic, "id", w.id, "error", err)
	return a, nil
}

func (c *Copier) copyID(ctx context.Context, w want) error {
	b, number, err := c.read(ctx, w)
	if err != nil {
		return err
	}
	return c.store(ctx, w, b, number)
}

// read returns a schema that may leave for the topic, and its version in the topic's own subject, if any.
func (c *Copier) read(ctx context.Context, w want) (_ *schemapb.Bundle, number int32, _ error) {
	var versions []version
	if err := c.registry.get(ctx, idPath(w.id)+"/versions"+withDeleted, &versions); err != nil {
		return nil, 0, err
	}
	mayLeave := false
	for _, v := range versions {
		if mayLeave = mayLeave || c.registry.MayLeave(v.Subject, w.topic); v.Subject == schema.SubjectOf(w.topic, w.key) {
			number = max(number, v.Version)
		}
	}
	if !mayLeave {
		if len(versions) > 0 {
			c.rate.Warn(fmt.Sprint(w.topic, w.key), "records name a schema that may not leave the registry: if it should, add its subject to the source's file",
				"topic", w.topic, "id", w.id, "of_keys", w.key, "subject", fmt.Sprintf("%.200s", versions[0].Subject))
		}
		return nil, 0, errAbsent
	}
	b, _, err := c.registry.bundle(ctx, idPath(w.id))
	return b, number, err
}
