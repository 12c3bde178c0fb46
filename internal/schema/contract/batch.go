package contract

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Batch checks the values of one batch. Check never waits, so it skips values whose schema isn't at hand. While Skipped is true, the
// caller must call Load and check all values again.
type Batch struct {
	cache *Cache
	topic topic.Topic

	loaded  map[schema.Tag]Schema // the cache may drop them before the batch is done. nil: the topic has no such schema
	refused bool                  // loaded has a nil
	missing []schema.Tag

	lastTag schema.Tag
	last    Schema
	payload []byte
}

// Batch begins the check of a batch.
func (c *Cache) Batch(t *topic.Topic) *Batch { return &Batch{cache: c, topic: *t} }

var (
	errNoTag   = errors.New("its value names no schema: write it with a serializer that uses the schema registry")
	errHeader  = errors.New("its header " + schema.ValueHeader + " has no id or GUID of a schema")
	errIndexes = errors.New("its header " + schema.ValueHeader + " lacks the indexes of a Protobuf message")
)

// Check says why a value breaks the contract. header is the record's schema.ValueHeader, or nil.
func (b *Batch) Check(value, header []byte) error {
	from, unnamed := value, errNoTag
	if header != nil {
		from, unnamed = header, errHeader
	}
	tag, payload, ok := schema.CutTag(from)
	if !ok {
		return unnamed
	}
	if b.last == nil || tag != b.lastTag {
		s, err := b.find(tag)
		if s == nil {
			return err
		}
		b.lastTag, b.last = tag, s
	}
	switch {
	case header == nil:
	case b.last.Type() != schema.Protobuf:
		payload = value
	case !schema.AreIndexes(payload):
		return errIndexes
	default:
		b.payload = append(append(b.payload[:0], payload...), value...)
		payload = b.payload
	}
	if err := b.last.Check(payload); err != nil {
		return fmt.Errorf("its value doesn't fit schema %s: %w", tag, err)
	}
	return nil
}

// find returns neither a schema nor an error if the value must be skipped.
func (b *Batch) find(tag schema.Tag) (Schema, error) {
	if s, ok := b.loaded[tag]; s != nil {
		return s, nil
	} else if ok {
		return nil, b.unknown(tag)
	}
	if s, old := b.cache.cached(key{b.topic.ID, tag}); s != nil && old == nil {
		b.keep(tag, s)
		return s, nil
	}
	if !b.refused && len(b.missing) < schema.MaxOfRow && !slices.Contains(b.missing, tag) {
		b.missing = append(b.missing, tag)
	}
	return nil, nil
}

func (b *Batch) keep(tag schema.Tag, s Schema) {
	if b.loaded == nil {
		b.loaded = map[schema.Tag]Schema{}
	}
	b.loaded[tag] = s
}

func (b *Batch) unknown(tag schema.Tag) error {
	advice := fmt.Sprintf("register it in the subject %s, or ask the topic's owner to run isthmus schema add", schema.SubjectOf(b.topic.Name, false))
	switch {
	case b.topic.Registry != "":
		advice = "ask the topic's owner to run isthmus schema import " + b.topic.Registry
	case tag.Low():
		advice = "that is an id of another registry, so set schema.registry.url to the agents' address"
	}
	return fmt.Errorf("its value names schema %s, which the topic doesn't have for values: %s", tag, advice)
}

// Skipped reports whether the verdict on the batch needs schemas that weren't at hand.
func (b *Batch) Skipped() bool { return len(b.missing) > 0 }

// Load gets those schemas, up to the first that the topic doesn't have. since is when the request was read. After an error, nobody knows
// whether the batch is valid.
func (b *Batch) Load(ctx context.Context, since time.Time) error {
	for _, tag := range b.missing {
		s, err := b.cache.get(ctx, &b.topic, tag, since)
		if err != nil {
			return fmt.Errorf("read schema %s of topic %s: %w", tag, b.topic.Name, err)
		}
		if b.keep(tag, s); s == nil {
			b.refused = true
			break
		}
	}
	b.missing = b.missing[:0]
	return nil
}
