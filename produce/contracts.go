package produce

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// schemaTimeout is the total time that a request may wait for schemas. Its connection isn't read meanwhile, so no batch overtakes it.
const schemaTimeout = 5 * time.Second

// checkContract validates the records of a batch, collects their schema ids, and checks each value against the topic's contract.
func (h *Handler) checkContract(ctx context.Context, p *pending, b record.Batch, t *topic.Topic, now int64) (tagset.Tags, *refusal) {
	if h.runner.deps.Contracts == nil {
		return tagset.Tags{}, refuse(kafka.PolicyViolation, "topic %s has a contract, which this agent can't check", t.Name)
	}
	values := h.runner.deps.Contracts.Batch(t)
	for {
		broken := &refusal{code: kafka.InvalidRecord}
		tags, bad := h.walk(b, t, now, func(i int32, value, header []byte) {
			if len(broken.records) == maxRecordTexts {
				return // the answer names enough invalid records. Check no more, because refusing a value costs more than accepting one
			}
			if err := values.Check(value, header); err != nil {
				broken.blame(i, printable.Line(fmt.Sprintf("%.1000s", err)))
			}
		})
		switch {
		case bad != nil:
			return tags, bad
		case values.Skipped():
			if err := p.awaitSchemas(ctx, values.Load); err != nil {
				return tags, h.unchecked(p, b, t, err)
			}
		case len(broken.records) > 0:
			first := broken.records[0]
			broken.text = fmt.Sprintf("record %d breaks the contract of topic %s: %s", first.RelativeOffset, t.Name, *first.ErrorMessage)
			return tags, broken
		default:
			return tags, nil
		}
	}
}

func (p *pending) awaitSchemas(ctx context.Context, load func(context.Context, time.Time) error) error {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, schemaTimeout-p.waited)
	defer cancel()
	err := load(ctx, p.read)
	p.waited += time.Since(began)
	return err
}

// unchecked refuses a batch because the schemas of its topic's contract could not be read. The client may send it again. With a producer
// id, later batches are refused until then. Without one, the connection must close, or later batches would be stored first.
func (h *Handler) unchecked(p *pending, b record.Batch, t *topic.Topic, err error) *refusal {
	if b.ProducerID() < 0 {
		p.closing = true
	}
	if errors.Is(err, topic.ErrUnknown) {
		h.topics.Forget(t.Name) // the cached topic is outdated. When the client retries, a new lookup gives it the right error
	}
	return refuse(kafka.NotEnoughReplicas, "not stored, because its contract could not be checked: %v", err)
}
