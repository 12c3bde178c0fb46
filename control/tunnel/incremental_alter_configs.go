package tunnel

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// incrementalAlterConfigs answers IncrementalAlterConfigs.
//
// SET and DELETE change one override of a topic. Deleting an unknown config succeeds
// and changes nothing, because MirrorMaker deletes every config that has its default at
// the source. APPEND and SUBTRACT change lists (40 for other configs). All changes of a
// topic are applied together or not at all. The share of a topic cannot change (40).
//
// For groups, brokers and subscriptions to client metrics, see alterResource.
func (t *Tunnel) incrementalAlterConfigs(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.IncrementalAlterConfigsRequest)
	resp := kmsg.NewPtrIncrementalAlterConfigsResponse()
	named := map[string]int{}
	for _, r := range req.Resources {
		named[resourceKey(r.ResourceType, r.ResourceName)]++
	}
	for _, r := range req.Resources {
		f := twice(named[resourceKey(r.ResourceType, r.ResourceName)])
		var err error
		switch {
		case f != nil:
		case r.ResourceType == kmsg.ConfigResourceTypeTopic:
			f, err = t.alterTopic(ctx, c, r.ResourceName, req.ValidateOnly, func(tp topic.Topic) (map[string]string, *fault) {
				return changed(tp, r.Configs)
			})
		default:
			f, err = t.alterResource(ctx, c, r.ResourceType, r.ResourceName, r.Configs, false, req.ValidateOnly)
		}
		if err != nil {
			return nil, err
		}
		ar := kmsg.NewIncrementalAlterConfigsResponseResource()
		ar.ResourceType, ar.ResourceName = r.ResourceType, r.ResourceName
		if f != nil {
			ar.ErrorCode, ar.ErrorMessage = f.code, f.message()
		}
		resp.Resources = append(resp.Resources, ar)
	}
	return resp, nil
}

func resourceKey(kind kmsg.ConfigResourceType, name string) string {
	return fmt.Sprintf("%d/%s", kind, name)
}

func twice(named int) *fault {
	if named > 1 {
		return &fault{kafka.InvalidRequest, "Each resource must appear at most once."}
	}
	return nil
}

// changed applies the operations to a copy of the topic's overrides.
func changed(tp topic.Topic, configs []kmsg.IncrementalAlterConfigsRequestResourceConfig) (map[string]string, *fault) {
	overrides := maps.Clone(tp.Overrides)
	if overrides == nil {
		overrides = map[string]string{}
	}
	seen := map[string]bool{}
	for _, cf := range configs {
		if seen[cf.Name] {
			return nil, &fault{kafka.InvalidRequest, "config named more than once: " + safe(cf.Name)}
		}
		seen[cf.Name] = true
		if f := changeOne(tp, overrides, cf); f != nil {
			return nil, f
		}
	}
	return overrides, nil
}

func changeOne(tp topic.Topic, overrides map[string]string, cf kmsg.IncrementalAlterConfigsRequestResourceConfig) *fault {
	value := text(cf.Value)
	if cf.Value == nil && cf.Op != kmsg.IncrementalAlterConfigOpDelete {
		return nullValue(cf.Name)
	}
	if cf.Name == topic.ShareConfig {
		switch cf.Op {
		case kmsg.IncrementalAlterConfigOpSet:
			return sameShare(tp, value)
		case kmsg.IncrementalAlterConfigOpDelete:
			return sameShare(tp, topic.DefaultShare)
		}
		return &fault{kafka.InvalidConfig, topic.ShareConfig + " is set when the topic is created and cannot change"}
	}
	key, known := topic.LookupConfig(cf.Name)
	switch cf.Op {
	case kmsg.IncrementalAlterConfigOpSet:
		overrides[cf.Name] = value
	case kmsg.IncrementalAlterConfigOpDelete:
		delete(overrides, cf.Name)
	case kmsg.IncrementalAlterConfigOpAppend, kmsg.IncrementalAlterConfigOpSubtract:
		if !known {
			return unknownConfig(cf.Name)
		}
		if key.Type != topic.TypeList {
			return &fault{kafka.InvalidConfig, fmt.Sprintf("Config value append or subtract is not allowed for config %s, which is not a list", cf.Name)}
		}
		overrides[cf.Name] = changeList(overrides, key, cf.Op, value)
	default:
		return &fault{kafka.InvalidRequest, fmt.Sprintf("unknown operation %d on config %s", cf.Op, safe(cf.Name))}
	}
	return nil
}

func nullValue(name string) *fault {
	return &fault{kafka.InvalidRequest, "Null value not supported for configs: " + safe(name)}
}

func unknownConfig(name string) *fault {
	err := topic.CheckConfig(name, "")
	return &fault{kafka.InvalidConfig, err.Error()}
}

// changeList adds values to a list or removes them.
func changeList(overrides map[string]string, key topic.ConfigKey, op kmsg.IncrementalAlterConfigOp, value string) string {
	now, set := overrides[key.Name]
	if !set {
		now = key.Default
	}
	items, given := splitList(now), splitList(value)
	if op == kmsg.IncrementalAlterConfigOpAppend {
		have := setOf(items)
		return strings.Join(append(items, slices.DeleteFunc(unique(given), func(v string) bool { return have[v] })...), ",")
	}
	gone := map[string]int{} // each takes one occurrence away
	for _, v := range given {
		gone[v]++
	}
	items = slices.DeleteFunc(items, func(v string) bool { gone[v]--; return gone[v] >= 0 })
	return strings.Join(items, ",")
}

func splitList(s string) []string {
	var out []string
	for item := range strings.SplitSeq(s, ",") {
		if item = strings.TrimSpace(item); item != "" {
			out = append(out, item)
		}
	}
	return out
}

func sameShare(tp topic.Topic, share string) *fault {
	if share == tp.Share {
		return nil
	}
	return &fault{kafka.InvalidConfig, fmt.Sprintf("topic %s belongs to share %q permanently: create another topic in share %q and copy its records", tp.Name, tp.Share, safe(share))}
}

// alterTopic replaces the overrides of a topic by the result of change. Only one change
// of a topic runs at a time, because change reads the old overrides.
func (t *Tunnel) alterTopic(ctx context.Context, c *call, name string, validateOnly bool, change func(topic.Topic) (map[string]string, *fault)) (*fault, error) {
	if name == "" {
		return &fault{kafka.InvalidRequest, "Default topic resources are not allowed."}, nil
	}
	if f := checkTopicName(name); f != nil {
		return f, nil
	}
	var tp topic.Topic
	var denied *fault
	// Wait before the lock, which all accounts share. What will be refused costs nothing.
	var counts bool
	t.backend.Peek(func(s *control.State) {
		tp, counts = s.TopicByName(name)
		counts = counts && !validateOnly && t.decide(s, c, access.Call{Topic: name, Share: tp.Share}).Allowed
	})
	if counts {
		if err := t.awaitTopicChanges(ctx, 1); err != nil {
			return nil, err
		}
	}
	err := t.backend.View(ctx, func(s *control.State) { tp, denied = t.findTopic(s, c, name) })
	if err != nil || denied != nil {
		return denied, err
	}
	if tp.Internal {
		return &fault{kafka.InvalidTopicException, fmt.Sprintf("%s is internal and cannot be configured", name)}, nil
	}
	leave, err := t.altering.Enter(fair.With(ctx, name), 1) // all groups share it, so only those wait for it that may change the topic
	if err != nil {
		return nil, err
	}
	defer leave()
	// The change before this one is applied now, and the caller may have lost its access while it waited.
	if t.backend.Peek(func(s *control.State) { tp, denied = t.findTopic(s, c, name) }); denied != nil {
		return denied, nil
	}
	overrides, f := change(tp)
	if f != nil {
		return f, nil
	}
	ofTable := takeTableConfigs(overrides)
	if _, err := topic.ParseConfig(overrides); err != nil {
		return &fault{kafka.InvalidConfig, err.Error()}, nil
	}
	var table *controlpb.ChangeTableRequest
	if t.backend.Peek(func(s *control.State) { table, f = tableChange(s, c.who, tp, ofTable) }); f != nil || validateOnly {
		return f, nil
	}
	if f, err := t.setOverrides(ctx, c, tp, overrides); f != nil || err != nil {
		return f, err
	}
	return t.changeTable(ctx, c, table)
}

func (t *Tunnel) setOverrides(ctx context.Context, c *call, tp topic.Topic, overrides map[string]string) (*fault, error) {
	results, err := t.proposeAs(ctx, c, &controlpb.Command{Op: &controlpb.Command_AlterTopicConfig{
		AlterTopicConfig: &controlpb.AlterTopicConfigCommand{Id: tp.ID[:], Config: overrides},
	}})
	if err != nil {
		return nil, fmt.Errorf("alter configs of topic %s: %w", tp.Name, err)
	}
	f := faultOf(results[0])
	if f == nil {
		t.log.Info("topic configs altered", "topic", tp.Name, "id", tp.ID, "overrides", len(overrides))
	}
	return f, nil
}
