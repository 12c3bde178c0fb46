package remote

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// mirrorsAt returns mirrors of some topics. Each has its source's name as its id.
func mirrorsAt(k *kfake.Cluster, names ...string) (all []*mirrorpb.Mirror) {
	for _, name := range names {
		all = append(all, &mirrorpb.Mirror{TopicId: []byte(name), Source: &mirrorpb.Source{Topic: name, TopicId: k.TopicInfo(name).TopicID[:]}})
	}
	return all
}

// commitAt gives consumer groups the offset 7 in partition 1 of each topic.
func commitAt(t *testing.T, address string, groups ...string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	must(t, err)
	defer client.Close()
	var offsets kadm.Offsets
	for _, name := range []string{"orders", "offers", "salaries"} {
		offsets.Add(kadm.Offset{Topic: name, Partition: 1, At: 7, Metadata: "note"})
	}
	for _, group := range groups {
		must(t, kadm.NewClient(client).CommitAllOffsets(t.Context(), group, offsets))
	}
}

func hasOffsets(t *testing.T, got *mirrorpb.SourceOffsets, want, fault string) {
	t.Helper()
	var all []string
	for _, g := range got.GetGroups() {
		for _, x := range g.GetTopics() {
			for _, p := range x.GetPartitions() {
				all = append(all, fmt.Sprintf("%s %s/%d %d %s", g.GetName(), x.GetTopicId(), p.GetIndex(), p.GetOffset(), p.GetMetadata()))
			}
		}
	}
	if slices.Sort(all); strings.Join(all, ", ") != want || !strings.Contains(got.GetFault(), fault) || (got.GetFault() == "") != (fault == "") {
		t.Errorf("got %q and the fault %q, want %q and %q", all, got.GetFault(), want, fault)
	}
}

func TestOffsetsAreReadForTheNamedGroupsAndTheMirroredTopics(t *testing.T) {
	t.Parallel()
	for _, versions := range []*kversion.Versions{kversion.V2_8_0(), kversion.Stable()} {
		k, address := startKafka(t, kfake.MaxVersions(versions), kfake.ClusterID("eu"))
		commitAt(t, address, "app-1", "billing", "private")
		c, ctx := open(t, address, "consumer-groups: ['app-*', billing, unknown]"), t.Context()
		const orders = "app-1 orders/1 7 note, billing orders/1 7 note"
		got := c.Offsets(ctx, mirrorsAt(k, "orders"))
		if hasOffsets(t, got, orders, ""); got.GetClusterId() != "eu" || got.GetIsthmus() {
			t.Error(got)
		}
		hasOffsets(t, c.Offsets(ctx, mirrorsAt(k, "orders", "salaries")), orders, "may not leave")

		recreated := mirrorsAt(k, "orders", "offers")
		recreated[1].Source.TopicId = []byte("an earlier topic")
		hasOffsets(t, c.Offsets(ctx, recreated), orders, "")
		hasOffsets(t, open(t, address, "").Offsets(ctx, recreated), "", "names no consumer groups")
	}
	hasOffsets(t, open(t, freeport.Of(t), "consumer-groups: ['*']").Offsets(t.Context(), nil), "", "can't be reached")
}

func TestOffsetsSayThatTheSourceIsIsthmus(t *testing.T) {
	t.Parallel()
	k, address := startKafka(t)
	k.ControlKey(int16(kmsg.DescribeConfigs), func(r kmsg.Request) (kmsg.Response, error, bool) {
		resp := r.ResponseKind().(*kmsg.DescribeConfigsResponse)
		resp.Resources = []kmsg.DescribeConfigsResponseResource{{
			ResourceName: "orders", Configs: []kmsg.DescribeConfigsResponseResourceConfig{{Name: topic.ShareConfig, Value: new("default")}},
		}}
		return resp, nil, true
	})
	if got := open(t, address, "consumer-groups: [billing]").Offsets(t.Context(), mirrorsAt(k, "orders")); !got.GetIsthmus() {
		t.Error(got)
	}
}

func TestOneConsumerGroupHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	type partition = kmsg.OffsetFetchResponseGroupTopicPartition
	good := partition{Offset: 7}
	for _, c := range []struct {
		group     string
		code      int16
		partition partition
		fault     string
	}{
		{"second", kafka.GroupAuthorizationFailed, partition{Offset: -1}, "operation Describe"},
		{"second", 0, partition{ErrorCode: kafka.TopicAuthorizationFailed}, `consumer group "second"`},
		{"unasked", 0, good, `doesn't answer for consumer group "second"`},
	} {
		k, address := startKafka(t, kfake.NumBrokers(1))
		group := func(name string, code int16, p partition) kmsg.OffsetFetchResponseGroup {
			return kmsg.OffsetFetchResponseGroup{Group: name, ErrorCode: code, Topics: []kmsg.OffsetFetchResponseGroupTopic{{
				Topic: "orders", TopicID: k.TopicInfo("orders").TopicID, Partitions: []partition{p},
			}}}
		}
		answerOffsets(k, group("first", 0, good), group(c.group, c.code, c.partition))
		hasOffsets(t, open(t, address, "consumer-groups: [first, second]").Offsets(t.Context(), mirrorsAt(k, "orders")), "first orders/0 7 ", c.fault)
	}
}

func answerOffsets(k *kfake.Cluster, groups ...kmsg.OffsetFetchResponseGroup) {
	k.ControlKey(kmsg.OffsetFetch.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		return &kmsg.OffsetFetchResponse{Version: req.GetVersion(), Groups: groups}, nil, true
	})
}

func TestOffsetsFitIntoAReport(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		partitions            int
		metadata, want, fault string
	}{
		{1, "a\xff", "billing orders/0 0 a\uFFFD", ""},
		{mirroring.MaxOffsets + 1, "", "", "name fewer consumer-groups"},
		{600, strings.Repeat("x", 30_000), "", "name fewer consumer-groups"},
	} {
		k, address := startKafka(t)
		answerOffsets(k, kmsg.OffsetFetchResponseGroup{Group: "billing", Topics: []kmsg.OffsetFetchResponseGroupTopic{{
			Topic: "orders", TopicID: k.TopicInfo("orders").TopicID,
			Partitions: slices.Repeat([]kmsg.OffsetFetchResponseGroupTopicPartition{{Metadata: &c.metadata}}, c.partitions),
		}}})
		hasOffsets(t, open(t, address, "consumer-groups: [billing]").Offsets(t.Context(), mirrorsAt(k, "orders")), c.want, c.fault)
	}
}
