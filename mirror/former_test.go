package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/mirror/internal/remote"
)

// formerSourceWith answers each fetch as the next letter says: b with a batch of five records, e with nothing, p with an error that
// passes, and d with a denial. It removes the letters that it has used.
func formerSourceWith(t *testing.T, answers *string) *FormerSource {
	fetch := func(_ context.Context, _ remote.Partition, req *kmsg.FetchRequest) (*kmsg.FetchResponse, error) {
		if *answers == "" {
			t.Fatal("a fetch too many")
		}
		var p kmsg.FetchResponseTopicPartition
		switch (*answers)[0] {
		case 'b':
			p.RecordBatches = recordtest.Batch(recordtest.Options{Records: 5, BaseOffset: req.Topics[0].Partitions[0].FetchOffset})
		case 'p':
			p.ErrorCode = kerr.KafkaStorageError.Code
		case 'd':
			p.ErrorCode = kerr.TopicAuthorizationFailed.Code
		}
		*answers = (*answers)[1:]
		return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{p}}}}, nil
	}
	return &FormerSource{sample: sample{name: "carts", partitions: []remote.Partition{{}}, fetch: fetch}}
}

func TestAFormerSourceIsAskedAgainOnlyIfThatMayHelp(t *testing.T) {
	for _, c := range []struct {
		answers string
		shown   []int64
		want    string
	}{
		{"bb", []int64{10, 15}, "<nil>"},
		{"pepebeeppb", []int64{10, 15}, "<nil>"}, // each batch renews the attempts
		{"beeeee", []int64{10}, "the source sends nothing from offset 15 of partition 0 on"},
		{"eeeep", nil, "a fetch of topic carts fails with " + kerr.KafkaStorageError.Error()},
		{"bd", []int64{10}, "a fetch of topic carts fails with " + kerr.TopicAuthorizationFailed.Error()},
	} {
		synctest.Test(t, func(t *testing.T) {
			left, shown := c.answers, []int64{}
			err := formerSourceWith(t, &left).Read(t.Context(), 0, 10, 20, func(_ record.Batch, base int64) error {
				shown = append(shown, base)
				return nil
			})
			if fmt.Sprint(err) != c.want || !slices.Equal(shown, c.shown) || left != "" {
				t.Errorf("%s: shows %v, leaves the answers %q, and ends with %v", c.answers, shown, left, err)
			}
		})
	}
}

// A batch may be appended although its produce request has failed, so only a new run may read it again.
func TestReadingAFormerSourceEndsWithItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers, fail := "be", func(record.Batch, int64) error { return kerr.RequestTimedOut }
		source := formerSourceWith(t, &answers)
		if err := source.Read(t.Context(), 0, 10, 20, fail); !errors.Is(err, kerr.RequestTimedOut) {
			t.Errorf("after the caller's error: %v", err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if err := source.Read(ctx, 0, 10, 20, fail); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("after the context has ended in a pause: %v", err)
		}
	})
}
