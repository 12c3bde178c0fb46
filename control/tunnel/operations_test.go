package tunnel

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/access"
)

// operationsOf requests the authorized operations of the cluster, a consumer group and
// topics, and returns them without names.
func (f *fixture) operationsOf(t *testing.T, group string, topics ...string) (cluster, ofGroup int32, ofTopics string) {
	t.Helper()
	cluster = get[*kmsg.DescribeClusterResponse](t, f, request(f, kmsg.NewPtrDescribeClusterRequest(), func(*kmsg.DescribeClusterRequest) {})).ClusterAuthorizedOperations
	ofGroup = get[*kmsg.DescribeGroupsResponse](t, f, request(f, kmsg.NewPtrDescribeGroupsRequest(), func(r *kmsg.DescribeGroupsRequest) {
		r.Version, r.Groups, r.IncludeAuthorizedOperations = 5, []string{group}, true // in version 6 an unknown group is an error
	})).Groups[0].AuthorizedOperations
	var said []string
	for _, at := range get[*kmsg.MetadataResponse](t, f, request(f, kmsg.NewPtrMetadataRequest(), func(r *kmsg.MetadataRequest) {
		for _, name := range topics {
			r.Topics = append(r.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
	})).Topics {
		said = append(said, fmt.Sprintf("%s=%d", *at.Topic, at.AuthorizedOperations))
	}
	return cluster, ofGroup, strings.Join(said, " ")
}

// TestOperationsOfAnOpenCluster: everything is allowed, like in Apache Kafka without an
// authorizer.
func TestOperationsOfAnOpenCluster(t *testing.T) {
	f := newFixture(t)
	f.topic(t, "orders", 1)
	cluster, group, topics := f.operationsOf(t, "g", "orders", "nowhere")
	if cluster != 8096 || group != 3400 || topics != "orders=3576 nowhere=3576" {
		t.Errorf("cluster %d, group %d, topics %s", cluster, group, topics)
	}
	if d := f.describeGroup(t, "g"); d.AuthorizedOperations != unknownOperations {
		t.Errorf("operations of a group that nobody asked for: %d", d.AuthorizedOperations)
	}
}

// TestOperationsWithAccessControl: a caller sees only the operations that it is authorized to
// do, and no hidden topic.
func TestOperationsWithAccessControl(t *testing.T) {
	w := newSecured(t)
	const see = mayDescribe | mayDescribeConfigs
	for _, tc := range []struct {
		name           string
		who            access.Caller
		cluster, group int32
		events, hidden int32
		all            string
	}{
		{"producer", production, see | mayWriteIdempotent, unknownOperations, see | mayWrite, see | mayWrite, "__consumer_offsets events hidden other paid-eu"},
		{"consumer", analytics, see, 3400, see | mayRead, 0, "__consumer_offsets events paid-eu"},
	} {
		w.who = tc.who
		cluster, group, topics := w.operationsOf(t, "analytics-g", "events", "hidden")
		if want := fmt.Sprintf("events=%d hidden=%d", tc.events, tc.hidden); cluster != tc.cluster || group != tc.group || topics != want {
			t.Errorf("%s: cluster %d, group %d, topics %s, want %d, %d, %s", tc.name, cluster, group, topics, tc.cluster, tc.group, want)
		}
		_, _, all := w.operationsOf(t, "analytics-g")
		var names []string
		for _, one := range strings.Fields(all) {
			name, _, _ := strings.Cut(one, "=")
			names = append(names, name)
		}
		if got := strings.Join(names, " "); got != tc.all {
			t.Errorf("%s is told of %s, not of %s", tc.name, got, tc.all)
		}
	}
}
