package rows

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/record"
)

// Each visits the committed records in the answer to a fetch, from an offset on, and returns the offset for the next fetch. Like a filter,
// it passes over the records of a batch that it can't decompress.
func Each(p *kmsg.FetchResponseTopicPartition, from int64, checker *record.Checker, visit func(record.Content) error) (next int64, _ error) {
	return EachBatch(p, from, func(batch record.Batch) (err error) {
		_ = checker.Stream(batch, field.MaxBytes, func(r record.Record) bool {
			if batch.BaseOffset()+int64(r.OffsetDelta) >= from {
				err = visit(contentOf(r))
			}
			return err == nil
		})
		return err
	})
}

// EachBatch is Each for the batches with committed records. The first may begin before from.
func EachBatch(p *kmsg.FetchResponseTopicPartition, from int64, visit func(record.Batch) error) (next int64, _ error) {
	next, aborted := from, newAborts(p.AbortedTransactions)
	for data := p.RecordBatches; len(data) > 0; {
		batch, rest, err := split(data)
		if errors.Is(err, record.ErrTruncated) {
			break
		} else if err != nil {
			return next, err
		}
		hidden, err := aborted.hides(batch)
		if err == nil && !hidden {
			err = visit(batch)
		}
		if err != nil {
			return next, err
		}
		next, data = max(next, batch.BaseOffset()+offsets(batch)), rest
	}
	return next, nil
}

func contentOf(r record.Record) record.Content {
	c := record.Content{Key: r.Key, Value: r.Value}
	for key, value := range r.EachHeader {
		if c.Headers = append(c.Headers, record.Header{Key: key, Value: value}); len(c.Headers) > filter.MaxHeaders {
			break
		}
	}
	return c
}
