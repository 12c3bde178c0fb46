package tunnel

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/access"
)

// sizes sends DescribeLogDirs and returns each partition as topic/partition=bytes.
func (f *fixture) sizes(t testing.TB, version int16, topics []kmsg.DescribeLogDirsRequestTopic) string {
	t.Helper()
	req := kmsg.NewPtrDescribeLogDirsRequest()
	req.Version, req.Topics = version, topics
	resp := get[*kmsg.DescribeLogDirsResponse](t, f, req)
	if resp.ErrorCode != 0 {
		return fmt.Sprint("code ", resp.ErrorCode)
	}
	if len(resp.Dirs) != 1 || resp.Dirs[0].Dir != LogDir || resp.Dirs[0].ErrorCode != 0 || resp.Dirs[0].TotalBytes != -1 || resp.Dirs[0].UsableBytes != -1 {
		t.Fatalf("version %d: directories %+v", version, resp.Dirs)
	}
	var said []string
	for _, at := range resp.Dirs[0].Topics {
		for _, ap := range at.Partitions {
			if ap.OffsetLag != 0 || ap.IsFuture {
				t.Errorf("%s/%d: %+v", at.Topic, ap.Partition, ap)
			}
			said = append(said, fmt.Sprintf("%s/%d=%d", at.Topic, ap.Partition, ap.Size))
		}
	}
	return strings.Join(said, " ")
}

// TestDescribeLogDirs compares answers with those of Apache Kafka 4.3.1.
func TestDescribeLogDirs(t *testing.T) {
	s := newStored(t)
	orders := s.topic(t, "orders", 2)
	s.topic(t, "views", 1)
	s.store(t, orders, 0, 10, 300)
	s.store(t, orders, 0, 10, 200)
	s.store(t, orders, 1, 1, 70)
	type filter = []kmsg.DescribeLogDirsRequestTopic
	for _, tc := range []struct {
		name   string
		topics filter
		want   string
	}{
		{"all", nil, "__consumer_offsets/0=0 orders/0=500 orders/1=70 views/0=0"},
		{"none", filter{}, ""},
		{"some", filter{{Topic: "views", Partitions: []int32{0}}, {Topic: "orders", Partitions: []int32{1}}}, "views/0=0 orders/1=70"},
		{"without partitions", filter{{Topic: "orders"}}, ""},
		{"unknown", filter{{Topic: "orders", Partitions: []int32{-1, 0, 7}}, {Topic: "none", Partitions: []int32{0}}}, "orders/0=500"},
		{"twice", filter{{Topic: "orders", Partitions: []int32{1, 0, 1}}, {Topic: "orders", Partitions: []int32{0}}}, "orders/0=500 orders/1=70"},
	} {
		for version := range int16(5) {
			if got := s.sizes(t, version, tc.topics); got != tc.want {
				t.Errorf("%s, version %d: %s, want %s", tc.name, version, got, tc.want)
			}
		}
	}
}

// TestI6DescribeLogDirs: a caller sees the sizes of those topics that exist for it.
func TestI6DescribeLogDirs(t *testing.T) {
	w := newSecured(t)
	for _, tc := range []struct {
		name string
		who  access.Caller
		want string
	}{
		{"a consumer", analytics, "__consumer_offsets/0=0 events/0=0 events/1=0 paid-eu/0=0 paid-eu/1=0"},
		{"an agent without a binding", stranger, "code 31"},
		{"an operator", operator, "__consumer_offsets/0=0 events/0=0 events/1=0 hidden/0=0 hidden/1=0 other/0=0 other/1=0 paid-eu/0=0 paid-eu/1=0"},
	} {
		if got := w.as(tc.who).sizes(t, 4, nil); got != tc.want {
			t.Errorf("%s: %s, want %s", tc.name, got, tc.want)
		}
	}
	filter := []kmsg.DescribeLogDirsRequestTopic{{Topic: "hidden", Partitions: []int32{0}}, {Topic: "events", Partitions: []int32{0}}}
	if got := w.as(analytics).sizes(t, 4, filter); got != "events/0=0" {
		t.Errorf("a consumer that names a hidden topic: %s", got)
	}
}
