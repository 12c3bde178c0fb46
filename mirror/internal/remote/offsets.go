package remote

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// groupsAtOnce is how many consumer groups one request asks for.
const groupsAtOnce = 100

// Offsets returns the committed offsets of the consumer groups that the source's file names, for some mirrors. What can't be read is left
// out, and the result's fault says why.
func (c *Cluster) Offsets(ctx context.Context, mirrors []*mirrorpb.Mirror) *mirrorpb.SourceOffsets {
	all, err := c.offsets(ctx, mirrors)
	if all == nil || proto.Size(all) > maxAnswer {
		all, err = &mirrorpb.SourceOffsets{}, cmp.Or(err, c.tooManyOffsets())
	}
	if err != nil {
		all.Fault = strings.ToValidUTF8(err.Error(), "")
	}
	return all
}

func (c *Cluster) tooManyOffsets() error {
	return fmt.Errorf("source %s has more than %d of them, or %d MiB: name fewer consumer-groups in its file", c.name, mirroring.MaxOffsets, maxAnswer>>20)
}

func (c *Cluster) offsets(ctx context.Context, mirrors []*mirrorpb.Mirror) (*mirrorpb.SourceOffsets, error) {
	names, err := c.followedGroups(ctx)
	if err != nil {
		return nil, err
	}
	bySource := map[string][]*mirrorpb.Mirror{}
	for _, m := range mirrors {
		bySource[m.GetSource().GetTopic()] = append(bySource[m.GetSource().GetTopic()], m)
	}
	groups, fault := c.fetchOffsets(ctx, names, bySource)
	// Offsets are stored by name. If a name now belongs to a new topic, its offsets say nothing about the mirror.
	v, err := c.Look(ctx, slices.Sorted(maps.Keys(bySource)))
	if err != nil {
		return nil, err
	}
	for name, t := range v.Topics {
		if bySource[name] = slices.DeleteFunc(bySource[name], func(m *mirrorpb.Mirror) bool {
			return t.Err != nil || string(t.ID[:]) != string(m.GetSource().GetTopicId())
		}); !t.Absent {
			fault = cmp.Or(fault, t.Err)
		}
	}
	all, count := &mirrorpb.SourceOffsets{ClusterId: strings.ToValidUTF8(v.ClusterID, "")}, 0
	for name, t := range v.usable() { // any topic tells
		c.readConfigs(ctx, &View{Topics: map[string]*Topic{name: t}}, []string{topic.ShareConfig})
		all.Isthmus, fault = t.isthmus, cmp.Or(fault, t.ConfigErr)
		break
	}
	for _, g := range groups {
		offsets, n, err := c.offsetsOf(g, bySource)
		if fault, count = cmp.Or(fault, err), count+n; count > mirroring.MaxOffsets {
			return nil, c.tooManyOffsets()
		}
		if n > 0 {
			all.Groups = append(all.Groups, offsets)
		}
	}
	return all, fault
}

// followedGroups returns the consumer groups that the source's file names, sorted.
func (c *Cluster) followedGroups(ctx context.Context) ([]string, error) {
	patterns := []string(c.file.Kafka.Groups)
	if len(patterns) == 0 {
		return nil, fmt.Errorf(`the file of source %s names no consumer groups: add consumer-groups: ["*"] to its section kafka, and restart the agents`, c.name)
	}
	names := slices.DeleteFunc(slices.Clone(patterns), func(name string) bool { return strings.Contains(name, "*") })
	if len(names) < len(patterns) {
		listed, err := ask[*kmsg.ListGroupsResponse](ctx, c, c.client, &kmsg.ListGroupsRequest{})
		if err != nil {
			return nil, err
		}
		if err := c.Refusal(listed.ErrorCode, "Describe", "consumer groups"); err != nil {
			return nil, err
		}
		for _, g := range listed.Groups {
			if !strings.EqualFold(g.GroupType, "share") && mirroring.Matches(patterns, g.Group) {
				names = append(names, g.Group)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// fetchOffsets returns each consumer group once, with only the wanted topics. It doesn't wait for open transactions: their offsets count
// when they have committed, like their records.
func (c *Cluster) fetchOffsets(ctx context.Context, names []string, wanted map[string][]*mirrorpb.Mirror) (groups []kmsg.OffsetFetchResponseGroup, fault error) {
	for some := range slices.Chunk(names, groupsAtOnce) {
		req, asked := kmsg.NewPtrOffsetFetchRequest(), map[string]bool{}
		for _, name := range some {
			g := kmsg.NewOffsetFetchRequestGroup()
			g.Group, asked[name] = name, true
			req.Groups = append(req.Groups, g)
		}
		resp, err := ask[*kmsg.OffsetFetchResponse](ctx, c, refusable{c.client}, req)
		if err != nil {
			return groups, cmp.Or(fault, err)
		}
		for _, g := range resp.Groups {
			if asked[g.Group] {
				g.Topics = slices.DeleteFunc(g.Topics, func(t kmsg.OffsetFetchResponseGroupTopic) bool { return wanted[t.Topic] == nil })
				groups = append(groups, g)
			}
			delete(asked, g.Group)
		}
		for _, name := range slices.Sorted(maps.Keys(asked)) {
			fault = cmp.Or(fault, fmt.Errorf("source %s doesn't answer for consumer group %.250q: check its coordinator, and that the agent's login may describe it", c.name, name))
		}
	}
	return groups, fault
}

// refusable returns what some coordinators have answered, although others haven't. One consumer group must not hold up all others.
type refusable struct{ to kmsg.Requestor }

func (r refusable) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	resp, err := r.to.Request(ctx, req)
	if got, ok := resp.(*kmsg.OffsetFetchResponse); ok && got != nil && len(got.Groups) > 0 {
		return resp, nil // the caller names the groups that are missing
	}
	return resp, err
}

// offsetsOf returns a consumer group's offsets for each mirror, and their number.
func (c *Cluster) offsetsOf(g kmsg.OffsetFetchResponseGroup, bySource map[string][]*mirrorpb.Mirror) (_ *mirrorpb.GroupOffsets, n int, _ error) {
	offsets, code := &mirrorpb.GroupOffsets{Name: g.Group}, g.ErrorCode
	if code == kafka.GroupIDNotFound {
		return nil, 0, nil
	}
	for _, t := range g.Topics {
		var partitions []*mirrorpb.PartitionOffset
		for _, p := range t.Partitions {
			if code = cmp.Or(code, p.ErrorCode); p.ErrorCode == 0 && p.Offset >= 0 {
				partitions = append(partitions, &mirrorpb.PartitionOffset{Index: p.Partition, Offset: p.Offset, Metadata: strings.ToValidUTF8(*cmp.Or(p.Metadata, new("")), "\uFFFD")})
			}
		}
		for _, m := range bySource[t.Topic] {
			if n += len(partitions); len(partitions) > 0 {
				offsets.Topics = append(offsets.Topics, &mirrorpb.TopicOffsets{TopicId: m.GetTopicId(), Partitions: partitions})
			}
		}
	}
	if n > 0 && !utf8.ValidString(g.Group) {
		return nil, 0, fmt.Errorf("consumer group %.60q can't have that name here: it isn't UTF-8", g.Group)
	}
	return offsets, n, c.Refusal(code, "Describe", fmt.Sprintf("consumer group %.250q", g.Group))
}
