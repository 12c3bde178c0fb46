package demo

import (
	"errors"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestARefusedConsumerHasNotCheckedTheNewestEvents(t *testing.T) {
	event := func(sequence int, headers ...kgo.RecordHeader) *kgo.Record {
		return &kgo.Record{Value: fmt.Appendf(nil, `{"sequence":%d}`, sequence), Headers: headers}
	}
	l, own := newLoad(), kgo.RecordHeader{Key: ownHeader}
	for sequence := range uint64(3) {
		l.ledger.Acked(0, sequence)
	}
	l.consumed(event(0, own))
	l.consumed(event(0)) // a user's copy
	if err := l.stalled(); err != nil || l.ledger.Counts().Duplicated > 0 {
		t.Errorf("without a refusal: %v, %+v", err, l.ledger.Counts())
	}
	l.expectErrors()
	l.refused(kerr.TopicAuthorizationFailed)
	if err := l.stalled(); !errors.Is(err, kerr.TopicAuthorizationFailed) || l.failed != nil {
		t.Errorf("after a refusal: %v, and the load has failed with %v", err, l.failed)
	}
	l.consumed(event(1, own))
	if err := l.stalled(); err != nil {
		t.Errorf("after the next event, a missing one is lost, but: %v", err)
	}
}
