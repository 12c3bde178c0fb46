package control

import (
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// aging returns a topic with 300 entries of 10 records and 200 bytes, of which a trim has taken 3 records. The last entry is a second old,
// and each other one a second older than the next. The records' timestamps are all 0.
func aging(t *testing.T) (*mixed, topic.Topic) {
	m := newMixed(t, 1)
	session := m.apply(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		Request: &controlpb.LoginRequest{Agent: "aging", Group: "prod", Roles: []string{controlpb.RoleProduce}, FeatureLevel: FeatureLevel}, GossipKey: []byte("k"),
	}}}).Login.GetSession()
	manifest := segment.AppendManifest(nil, &segment.Manifest{Size: 10_000, Rows: []segment.Row{
		{Partition: topic.Partition{Topic: mixedTopic(0)}, Position: 100, Length: 200, Records: 10, Producer: segment.Producer{ID: segment.NoProducer}},
	}})
	for i := range uint64(299) {
		m.now += 1000
		m.apply(&controlpb.Command{Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
			Session: session, Share: "default", Sequence: i + 1, After: i, Acked: i, Manifest: manifest, Nonce: binary.BigEndian.AppendUint64(make([]byte, 4), i),
		}}})
	}
	m.trim(3)
	m.pass(time.Second)
	found, _ := m.s.TopicByID(mixedTopic(0))
	return m, found
}

func TestExpiringIsWhatRetentionThenRemoves(t *testing.T) {
	for _, c := range []struct{ ms, bytes, want int64 }{
		{-1, -1, 0}, {0, -1, 2997}, {300_001, -1, 0}, {300_000, -1, 7}, {100_000, -1, 2007},
		{-1, 0, 2997}, {-1, 2000, 2897}, {-1, 2001, 2887}, {100_000, 2000, 2897}, {5000, 2000, 2957},
	} {
		m, found := aging(t)
		got := m.s.Expiring(&found, &controlpb.Retention{Ms: c.ms, Bytes: c.bytes}, m.s.Time(), 300, func(int) {})
		m.apply(&controlpb.Command{Op: &controlpb.Command_AlterTopicConfig{AlterTopicConfig: &controlpb.AlterTopicConfigCommand{
			Id: found.ID[:], Config: map[string]string{"retention.ms": fmt.Sprint(c.ms), "retention.bytes": fmt.Sprint(c.bytes)},
		}}})
		for range 10 {
			m.pass(0)
		}
		start, _, _ := m.s.Ends(topic.Partition{Topic: found.ID})
		if removed := int64(start) - 3; got.GetRecords() != c.want || !got.GetComplete() || removed != c.want {
			t.Errorf("%+v: counted %v, and retention removed %d", c, got, removed)
		}
	}
}

func TestExpiringHasABudget(t *testing.T) {
	m, found := aging(t)
	visited := 0
	got := m.s.Expiring(&found, &controlpb.Retention{Bytes: -1}, m.s.Time(), 200, func(n int) { visited += n })
	if got.GetRecords() != 1997 || got.GetComplete() || visited == 0 {
		t.Errorf("counted %v, and reported %d entries as visited", got, visited)
	}
}
