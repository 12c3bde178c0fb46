package control

import (
	"fmt"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestWhatEachLevelGets covers everything that a topic can have and some released agent doesn't know. Level 0 is of commit 668833f, and
// level 2 of ab35e2d.
func TestWhatEachLevelGets(t *testing.T) {
	both, reader := []string{controlpb.RoleProduce, controlpb.RoleFetch}, []string{controlpb.RoleFetch}
	const plain, all, nothing = "[retention.ms]", "[cleanup.policy retention.ms]", "nothing"
	for _, tc := range []struct {
		what, bucket, policy    string
		old, oldReader, current string // which configs an agent gets
	}{
		{"a topic without configs that are new", "s3://b", "", plain, plain, plain},
		{"the only policy that was served", "s3://b", "delete", all, all, all},
		{"a compacted topic: older agents would accept records without a key", "s3://b", "compact", nothing, plain, all},
		{"one that is compacted and expires", "file:///b", "compact,delete", nothing, plain, all},
		{"a bucket at Google", "gs://b/p", "", nothing, nothing, plain},
		{"a bucket at Azure", "azblob://b?account=a", "", nothing, nothing, plain},
	} {
		s := NewState(testLimits())
		s.Apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: Rules}}})
		s.Apply(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "default", Bucket: tc.bucket}}}})
		configs := map[string]string{"retention.ms": "1000"}
		if tc.policy != "" {
			configs[cleanupPolicy] = tc.policy
		}
		id := topic.ID{1}
		r := s.Apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: "t", Id: id[:], Partitions: 1, Share: "default", Config: configs}}})
		if r.Code != 0 {
			t.Fatalf("%s: code %d, %s", tc.what, r.Code, r.Reason)
		}
		created, _ := s.TopicByName("t")
		for _, agent := range []struct {
			level uint32
			roles []string
			want  string
		}{{0, both, tc.old}, {0, reader, tc.oldReader}, {1, both, tc.current}, {2, both, tc.current}, {FeatureLevel, reader, tc.current}} {
			got := nothing
			if x, ok := s.TopicFor(agent.level, agent.roles, created); ok {
				var names []string
				for name := range x.Overrides {
					names = append(names, name)
				}
				slices.Sort(names)
				got = fmt.Sprint(names)
			}
			if got != agent.want {
				t.Errorf("%s: an agent of level %d with the roles %v gets %s, wanted %s", tc.what, agent.level, agent.roles, got, agent.want)
			}
		}
		s.Apply(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{Request: &controlpb.LoginRequest{Agent: "old", Group: "prod", Roles: both}}}})
		if warned := len(s.AgentWarnings()) > 0; warned != (tc.old == nothing) {
			t.Errorf("%s: operators are warned: %t", tc.what, warned)
		}
	}
}
