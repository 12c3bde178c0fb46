package tunnel

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// TestRepeatsGetOneAnswer: lists are joined, and one that asks for everything replaces the others.
func TestRepeatsGetOneAnswer(t *testing.T) {
	f := newFixture(t)
	f.topic(t, "a", 3)
	f.topic(t, "b", 1)

	resource := func(name string, configs ...string) kmsg.DescribeConfigsRequestResource {
		return kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name, ConfigNames: configs}
	}
	described := get[*kmsg.DescribeConfigsResponse](t, f, &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
		resource("a", "retention.ms"), resource("b", "retention.ms"), resource("a", "cleanup.policy"), resource("b"), resource("b", "cleanup.policy"),
	}}).Resources
	if len(described) != 2 || len(described[0].Configs) != 2 || len(described[1].Configs) < 20 {
		t.Errorf("configs: %+v", described)
	}

	logged := 0
	f.m.set(func() { f.m.seen = func(c *controlpb.Command) { logged += len(c.GetCommitOffsets().GetOffsets()) } })
	committed := get[*kmsg.OffsetCommitResponse](t, f, &kmsg.OffsetCommitRequest{Version: 8, Group: "g", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{
		{Topic: "a", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 5}, {Partition: 1, Offset: 6}, {Offset: 7}, {Offset: 8, Metadata: new("\xff")}}},
	}})
	var codes []int16
	for _, p := range committed.Topics[0].Partitions {
		codes = append(codes, p.ErrorCode)
	}
	if !slices.Equal(codes, []int16{0, 0, 0, kafka.InvalidRequest}) || logged != 2 {
		t.Errorf("commit: codes %v, %d offsets in the log", codes, logged)
	}

	group := func(partitions ...int32) kmsg.OffsetFetchRequestGroup {
		g := kmsg.OffsetFetchRequestGroup{Group: "g", MemberEpoch: -1}
		if partitions != nil {
			g.Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: "a", Partitions: partitions}}
		}
		return g
	}
	for want, groups := range map[string][]kmsg.OffsetFetchRequestGroup{
		"g a 2=-1 0=7": {group(2, 2), group(0, 2)},
		"g a 0=7 1=6":  {group(0), group(), group(0)},
	} {
		var got []string
		for _, g := range get[*kmsg.OffsetFetchResponse](t, f, &kmsg.OffsetFetchRequest{Version: 9, Groups: groups}).Groups {
			got = append(got, g.Group)
			for _, rt := range g.Topics {
				got = append(got, rt.Topic)
				for _, p := range rt.Partitions {
					got = append(got, fmt.Sprintf("%d=%d", p.Partition, p.Offset))
				}
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("offsets: %v, want %s", got, want)
		}
	}
}

func TestLimitsOfOneRequest(t *testing.T) {
	f := newFixture(t)
	for _, c := range []struct {
		entries, length int
		want            error
	}{{wire.MaxEntries, 0, nil}, {wire.MaxEntries + 1, 0, ErrMalformed}, {1, wire.MaxString, nil}} {
		req := &kmsg.DescribeGroupsRequest{Version: 5, Groups: slices.Repeat([]string{strings.Repeat("x", c.length)}, c.entries)}
		if _, err := f.ask(t.Context(), req); !errors.Is(err, c.want) {
			t.Errorf("%d names of %d bytes: %v, want %v", c.entries, c.length, err, c.want)
		}
	}
	// kmsg decodes a string that is too long, but doesn't encode it.
	body := append(binary.AppendUvarint([]byte{2}, wire.MaxString+2), make([]byte, wire.MaxString+1+2)...)
	_, err := f.Call(t.Context(), f.who, &controlpb.CallRequest{Key: int32(kafka.KeyDescribeGroups), Version: 5, Body: body})
	if !errors.Is(err, ErrMalformed) || !strings.Contains(err.Error(), "a string has 32768 bytes") {
		t.Errorf("a name that is too long: %v", err)
	}

	describe, create := &kmsg.DescribeConfigsRequest{Version: 4}, &kmsg.CreateTopicsRequest{Version: 4, ValidateOnly: true}
	for i := range maxUnconfigured + 1 {
		describe.Resources = append(describe.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: fmt.Sprint(i)})
	}
	if last := get[*kmsg.DescribeConfigsResponse](t, f, describe).Resources[maxUnconfigured-1:]; last[0].ErrorCode != 0 || last[1].ErrorCode != kafka.PolicyViolation {
		t.Errorf("groups that don't exist: %+v", last)
	}
	f.topic(t, "orders", 1)
	if code := f.commit(t, fmt.Sprint(maxUnconfigured), "", -1, 0, 1); code != 0 {
		t.Fatalf("commit: code %d", code)
	}
	if last := get[*kmsg.DescribeConfigsResponse](t, f, describe).Resources[maxUnconfigured]; last.ErrorCode != 0 {
		t.Errorf("a group that exists: %+v", last)
	}
	for i := range maxValidated + 1 {
		create.Topics = append(create.Topics, kmsg.CreateTopicsRequestTopic{Topic: fmt.Sprint(i), NumPartitions: 1, ReplicationFactor: 1})
	}
	if last := get[*kmsg.CreateTopicsResponse](t, f, create).Topics[maxValidated-1:]; last[0].ErrorCode != 0 || last[1].ErrorCode != kafka.PolicyViolation {
		t.Errorf("validated topics: %+v", last)
	}
}
