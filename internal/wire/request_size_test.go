package wire

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestLongNamesAllowFewerEntries(t *testing.T) {
	const fit = MaxRepeated / MaxString
	for _, c := range []struct {
		group, topic, partitions int
		refused                  bool
	}{
		{1024, 249, 1_000_000, false}, // the longest valid names
		{0, MaxString, fit, false},
		{0, MaxString, fit + 1, true},
		{MaxString, 0, fit + 1, true},
	} {
		req := &kmsg.OffsetFetchRequest{Version: 8, Groups: []kmsg.OffsetFetchRequestGroup{{
			Group:  strings.Repeat("g", c.group),
			Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: strings.Repeat("t", c.topic), Partitions: make([]int32, c.partitions)}},
		}}}
		if err := CheckSize(req, len(req.AppendTo(nil))); (err != nil) != c.refused {
			t.Errorf("%+v: %v", c, err)
		}
	}
	records := &kmsg.ProduceRequest{Version: 9, Topics: []kmsg.ProduceRequestTopic{{
		Topic: strings.Repeat("t", 249), Partitions: []kmsg.ProduceRequestTopicPartition{{Records: make([]byte, 10<<20)}},
	}}}
	if err := CheckSize(records, 10<<20); err != nil {
		t.Errorf("the bytes of records are no entries: %v", err)
	}
}
