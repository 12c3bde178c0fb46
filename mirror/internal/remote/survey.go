package remote

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Survey returns topics and their leaders as Look does, and adds their offsets and configs.
func (c *Cluster) Survey(ctx context.Context, names []string) (*View, error) {
	return c.survey(ctx, names, append(mirroring.Configs(), timestampDifference, topic.ShareConfig))
}

// SurveySince returns a topic whose partitions end before their first record of a time or later.
func (c *Cluster) SurveySince(ctx context.Context, name string, since int64) (*View, error) {
	return c.surveyWith(ctx, []string{name}, mirroring.Configs(), func(ctx context.Context, leader int32, partitions led) {
		c.readOffsets(ctx, leader, partitions) // first, or a record that arrives in between would be before the end
		found, err := c.listOffsets(ctx, leader, partitions, since, 0)
		for _, p := range partitions[name] {
			if offset, some := found[p]; some {
				p.End = offset
			}
			p.Err = cmp.Or(p.Err, err)
		}
	})
}

// survey returns topics with their leaders, their offsets and the named configs. If configs is nil, it reads all configs.
func (c *Cluster) survey(ctx context.Context, names, configs []string) (*View, error) {
	return c.surveyWith(ctx, names, configs, c.readOffsets)
}

func (c *Cluster) surveyWith(ctx context.Context, names, configs []string, readOffsets func(context.Context, int32, led)) (*View, error) {
	v, err := c.Look(ctx, names)
	if err != nil {
		return nil, err
	}
	var asking sync.WaitGroup
	for leader, led := range c.byLeader(v) {
		asking.Go(func() { readOffsets(ctx, leader, led) })
	}
	c.readConfigs(ctx, v, configs)
	asking.Wait()
	// Offsets and configs were asked for by name, so check the topic ids again. If the name now belongs to a new topic, that topic's log start
	// or retention must not erase a mirror.
	after, err := c.Look(ctx, names)
	if err != nil {
		return nil, err
	}
	for name, t := range v.usable() {
		if now := after.Topics[name]; now.ID != t.ID || after.ClusterID != v.ClusterID {
			t.Err = cmp.Or(now.Err, fmt.Errorf("topic %s at source %s has just been created again", name, c.name))
		}
	}
	return v, nil
}

func (v *View) usable() iter.Seq2[string, *Topic] {
	return func(yield func(string, *Topic) bool) {
		for name, t := range v.Topics {
			if t.Err == nil && !yield(name, t) {
				return
			}
		}
	}
}

// led has the partitions that one broker leads, by topic and index.
type led map[string]map[int32]*Partition

// byLeader groups partitions by their leaders. It sets Err in the partitions that have no leader.
func (c *Cluster) byLeader(v *View) map[int32]led {
	all := map[int32]led{}
	for name, t := range v.usable() {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			if p.Leader < 0 {
				p.Err = c.Refusal(kafka.LeaderNotAvailable, "Describe", "topic "+name)
				continue
			}
			if all[p.Leader] == nil {
				all[p.Leader] = led{}
			}
			if all[p.Leader][name] == nil {
				all[p.Leader][name] = map[int32]*Partition{}
			}
			all[p.Leader][name][int32(i)] = p
		}
	}
	return all
}

// readOffsets reads the log start, last stable offset and end of partitions. It asks in this order, which keeps start <= stable <= end.
func (c *Cluster) readOffsets(ctx context.Context, leader int32, partitions led) {
	const earliest, latest = -2, -1
	var found [3]map[*Partition]int64
	var err error
	for i, q := range []struct {
		timestamp int64
		isolation int8
	}{{earliest, 0}, {latest, 1}, {latest, 0}} {
		if found[i], err = c.listOffsets(ctx, leader, partitions, q.timestamp, q.isolation); err != nil {
			break
		}
	}
	for _, byIndex := range partitions {
		for _, p := range byIndex {
			for i, offset := range []*int64{&p.Start, &p.Stable, &p.End} {
				var ok bool
				if *offset, ok = found[i][p]; !ok {
					p.Err = cmp.Or(p.Err, err, errLeftOut)
				}
			}
		}
	}
}

func (c *Cluster) listOffsets(ctx context.Context, leader int32, partitions led, timestamp int64, isolation int8) (map[*Partition]int64, error) {
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID, req.IsolationLevel = -1, isolation
	for name, byIndex := range partitions {
		t := kmsg.ListOffsetsRequestTopic{Topic: name}
		for i, p := range byIndex {
			t.Partitions = append(t.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: i, CurrentLeaderEpoch: p.Epoch, Timestamp: timestamp})
		}
		req.Topics = append(req.Topics, t)
	}
	resp, err := ask[*kmsg.ListOffsetsResponse](ctx, c, c.client.Broker(int(leader)), req)
	if err != nil {
		return nil, err
	}
	found := map[*Partition]int64{}
	for _, t := range resp.Topics {
		for _, got := range t.Partitions {
			switch p := partitions[t.Topic][got.Partition]; {
			case p == nil:
			case got.ErrorCode != 0:
				p.Err = c.Refusal(got.ErrorCode, "Describe", "topic "+t.Topic)
			case got.Offset >= 0:
				found[p] = got.Offset
			}
		}
	}
	return found, nil
}

func (c *Cluster) readConfigs(ctx context.Context, v *View, configs []string) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	for name := range v.usable() {
		req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name, ConfigNames: configs,
		})
	}
	if len(req.Resources) == 0 {
		return
	}
	resp, err := ask[*kmsg.DescribeConfigsResponse](ctx, c, c.client, req)
	for _, t := range v.usable() {
		t.ConfigErr = cmp.Or(err, errLeftOut)
	}
	if err != nil {
		return
	}
	for _, r := range resp.Resources {
		t := v.Topics[r.ResourceName]
		if t == nil {
			continue
		}
		if t.ConfigErr = c.Refusal(r.ErrorCode, "DescribeConfigs", "topic "+r.ResourceName); t.ConfigErr != nil {
			continue
		}
		values := map[string]string{}
		for _, config := range r.Configs {
			if config.Value != nil {
				values[config.Name] = *config.Value
			}
		}
		// Two kinds of source behave unlike Apache Kafka. A topic of another isthmus cluster may be a mirror, with gaps. Redpanda hides the
		// offset that begins a transaction, and its compaction recompresses batches.
		t.isthmus = values[topic.ShareConfig] != ""
		t.Config, t.Lookalike = accepted(values), t.isthmus || strings.HasPrefix(v.ClusterID, "redpanda.")
		t.uncopied = uncopied(r.Configs, t.Config)
	}
}

// maxUncopied bounds the list of configs that a mirror doesn't copy. Kafka has fewer topic configs than this.
const maxUncopied = 64

// uncopied lists the configs whose values differ in a mirror. It looks only at configs that are set for the topic, or that mirrors copy.
func uncopied(all []kmsg.DescribeConfigsResponseResourceConfig, copied map[string]string) (differ []string) {
	for _, c := range all {
		_, has := copied[c.Name]
		matters := c.Source == kmsg.ConfigSourceDynamicTopicConfig || slices.Contains(mirroring.Configs(), c.Name)
		key, known := topic.LookupConfig(c.Name)
		switch {
		case !matters || c.Value == nil || len(differ) == maxUncopied:
		case c.Name == timestampDifference || c.Name == topic.ShareConfig:
		case has && (copied[c.Name] == *c.Value || *c.Value == unlimited):
		case !has && known && key.Default == *c.Value:
		default:
			differ = append(differ, strings.ToValidUTF8(fmt.Sprintf("%.100s=%.100s", c.Name, *c.Value), "?"))
		}
	}
	slices.Sort(differ)
	return differ
}

// Before Kafka 4, message.timestamp.difference.max.ms limits timestamps both before and after the broker's clock. It applies where
// message.timestamp.before.max.ms or message.timestamp.after.max.ms sets no limit.
const (
	timestampDifference = "message.timestamp.difference.max.ms"
	unlimited           = "9223372036854775807"
)

// accepted returns those of the source's configs that a mirror can have. Retention is unlimited if the source's retention or cleanup.policy
// is missing or invalid here. The mirror follows the source's log start, and so deletes old records anyway.
func accepted(values map[string]string) map[string]string {
	config := map[string]string{"cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1"}
	knownPolicy := values["cleanup.policy"] != "" && topic.CheckConfig("cleanup.policy", values["cleanup.policy"]) == nil
	for _, name := range mirroring.Configs() {
		value := values[name]
		if isLimit := strings.HasPrefix(name, "message.timestamp.") && strings.HasSuffix(name, ".max.ms"); isLimit && cmp.Or(value, unlimited) == unlimited {
			value = cmp.Or(values[timestampDifference], value)
		}
		if value != "" && topic.CheckConfig(name, value) == nil && (knownPolicy || !strings.HasPrefix(name, "retention.")) {
			config[name] = value
		}
	}
	if _, err := topic.ParseConfig(config); err != nil { // min.compaction.lag.ms and max.compaction.lag.ms contradict each other
		delete(config, "max.compaction.lag.ms")
	}
	return config
}
