package tunnel

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// configValue is a topic config with its value and the value's source.
type configValue struct {
	key    *topic.ConfigKey
	value  string
	source kmsg.ConfigSource
}

var configKeys = topic.ConfigKeys()

// topicConfigs returns the configs of a topic, sorted by name.
func topicConfigs(tp topic.Topic) []configValue {
	out := make([]configValue, 0, len(configKeys))
	for i := range configKeys {
		key := &configKeys[i]
		v := configValue{key: key, value: key.Default, source: kmsg.ConfigSourceDefaultConfig}
		set, ok := tp.Overrides[key.Name]
		if key.Name == topic.ShareConfig {
			set, ok = tp.Share, tp.Share != "" && tp.Share != topic.DefaultShare
		}
		switch {
		case ok:
			v.value, v.source = set, kmsg.ConfigSourceDynamicTopicConfig
		case key.Legacy:
			continue // removed in Kafka 4; shown only if it is set
		}
		out = append(out, v)
	}
	return out
}

// brokerConfig is a setting of the cluster that Kafka's clients know as a broker
// config. All are read-only: the control plane's options set them.
type brokerConfig struct {
	name   string
	value  string
	kind   kmsg.ConfigType
	doc    string
	static bool // set by the operator, not Kafka's own default
}

// brokerConfigs returns the broker configs that clients and tools request.
// id is the node id of the agent.
func (t *Tunnel) brokerConfigs(id string, broker control.Broker) []brokerConfig {
	co, def := t.cfg.Coordinator, Default()
	ms := func(d interface{ Milliseconds() int64 }) string { return strconv.FormatInt(d.Milliseconds(), 10) }
	topicDefault := func(name string) string { k, _ := topic.LookupConfig(name); return k.Default }
	const (
		perTopic = " The default of the topic config "
		fixed    = "; it can't be changed for the whole cluster."
	)
	out := []brokerConfig{
		{"auto.create.topics.enable", strconv.FormatBool(t.cfg.AutoCreate), kmsg.ConfigTypeBoolean, "Whether a missing topic is created when a client that may create it asks for it.", t.cfg.AutoCreate != def.AutoCreate},
		{"broker.id", id, kmsg.ConfigTypeInt, "The agent's node id.", true},
		{"compression.type", topicDefault("compression.type"), kmsg.ConfigTypeString, "Batches are stored as the producer compressed them." + perTopic + "compression.type" + fixed, false},
		{"default.replication.factor", "1", kmsg.ConfigTypeInt, "The default replication factor of topics. It has no effect: records are as durable as the bucket.", false},
		{"delete.topic.enable", "true", kmsg.ConfigTypeBoolean, "Topics may be deleted.", false},
		{"group.consumer.max.size", strconv.Itoa(co.MaxMembers), kmsg.ConfigTypeInt, "The maximum number of members of a group with the consumer protocol.", true},
		{"group.initial.rebalance.delay.ms", ms(co.InitialRebalanceDelay), kmsg.ConfigTypeInt, "How long an empty consumer group waits for more members after its first one.", true},
		{"group.max.session.timeout.ms", ms(co.MaxSessionTimeout), kmsg.ConfigTypeInt, "The longest session timeout that a consumer may ask for.", co.MaxSessionTimeout != def.Coordinator.MaxSessionTimeout},
		{"group.max.size", strconv.Itoa(co.MaxMembers), kmsg.ConfigTypeInt, "The maximum number of members of a consumer group.", true},
		{"group.min.session.timeout.ms", ms(co.MinSessionTimeout), kmsg.ConfigTypeInt, "The shortest session timeout that a consumer may ask for.", co.MinSessionTimeout != def.Coordinator.MinSessionTimeout},
		{"log.cleanup.policy", topicDefault("cleanup.policy"), kmsg.ConfigTypeList, "Old records are deleted." + perTopic + "cleanup.policy" + fixed, false},
		{"log.message.timestamp.type", topicDefault("message.timestamp.type"), kmsg.ConfigTypeString, "Which clock sets the timestamps of records." + perTopic + "message.timestamp.type" + fixed, false},
		{"log.retention.bytes", topicDefault("retention.bytes"), kmsg.ConfigTypeLong, "Bytes kept of each partition." + perTopic + "retention.bytes" + fixed, false},
		{"log.retention.ms", topicDefault("retention.ms"), kmsg.ConfigTypeLong, "How long records are kept." + perTopic + "retention.ms" + fixed, false},
		{"message.max.bytes", topicDefault("max.message.bytes"), kmsg.ConfigTypeInt, "The largest record batch." + perTopic + "max.message.bytes" + fixed, false},
		{"node.id", id, kmsg.ConfigTypeInt, "The agent's node id.", true},
		{"num.partitions", strconv.Itoa(int(t.cfg.NumPartitions)), kmsg.ConfigTypeInt, "The default number of partitions of topics.", t.cfg.NumPartitions != def.NumPartitions},
		{"offset.metadata.max.bytes", strconv.Itoa(t.cfg.OffsetMetadataMaxBytes), kmsg.ConfigTypeInt, "The maximum size of the metadata of a committed offset.", t.cfg.OffsetMetadataMaxBytes != def.OffsetMetadataMaxBytes},
		{"offsets.retention.minutes", strconv.Itoa(int(t.cfg.OffsetsRetention.Minutes())), kmsg.ConfigTypeInt, "How long offsets are kept for a consumer group without members, and for topics that no member reads.", t.cfg.OffsetsRetention != def.OffsetsRetention},
	}
	if broker.Zone != "" {
		out = append(out, brokerConfig{"broker.rack", broker.Zone, kmsg.ConfigTypeString, "The agent's zone.", true})
	}
	return out
}
