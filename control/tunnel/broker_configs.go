package tunnel

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/clientmetrics"
	"github.com/isthmusdata/isthmus/internal/kafka/groupconfig"
)

// tuning is a dynamic config of Kafka's brokers that concerns something that agents don't have, such as disks and replicas. Tools set
// these and read them back, so they are stored, but they have no effect. Configs whose effect clients would see are read-only.
type tuning struct {
	kind      kmsg.ConfigType
	byDefault string // empty: it is only shown if it is set
	least     float64
}

const tuningDoc = "Accepted and without effect: agents have no disks, replicas, thread pools or Kerberos."

var tunings = map[string]tuning{
	"background.threads":                             {kmsg.ConfigTypeInt, "10", 1},
	"follower.replication.throttled.rate":            {kmsg.ConfigTypeLong, "", 0},
	"leader.replication.throttled.rate":              {kmsg.ConfigTypeLong, "", 0},
	"log.cleaner.backoff.ms":                         {kmsg.ConfigTypeLong, "15000", 0},
	"log.cleaner.dedupe.buffer.size":                 {kmsg.ConfigTypeLong, "134217728", 0},
	"log.cleaner.io.buffer.load.factor":              {kmsg.ConfigTypeDouble, "0.9", 0},
	"log.cleaner.io.buffer.size":                     {kmsg.ConfigTypeInt, "524288", 0},
	"log.cleaner.io.max.bytes.per.second":            {kmsg.ConfigTypeDouble, "1.7976931348623157E308", 0},
	"log.cleaner.threads":                            {kmsg.ConfigTypeInt, "1", 0},
	"log.flush.interval.messages":                    {kmsg.ConfigTypeLong, "9223372036854775807", 1},
	"log.flush.interval.ms":                          {kmsg.ConfigTypeLong, "", 0},
	"log.index.interval.bytes":                       {kmsg.ConfigTypeInt, "4096", 0},
	"log.index.size.max.bytes":                       {kmsg.ConfigTypeInt, "10485760", 4},
	"log.preallocate":                                {kmsg.ConfigTypeBoolean, "false", 0},
	"log.roll.jitter.ms":                             {kmsg.ConfigTypeLong, "", 0},
	"log.roll.ms":                                    {kmsg.ConfigTypeLong, "", 1},
	"log.segment.bytes":                              {kmsg.ConfigTypeInt, "1073741824", 1 << 20},
	"log.segment.delete.delay.ms":                    {kmsg.ConfigTypeLong, "60000", 0},
	"min.insync.replicas":                            {kmsg.ConfigTypeInt, "1", 1},
	"num.io.threads":                                 {kmsg.ConfigTypeInt, "8", 1},
	"num.network.threads":                            {kmsg.ConfigTypeInt, "3", 1},
	"num.recovery.threads.per.data.dir":              {kmsg.ConfigTypeInt, "2", 1},
	"num.replica.fetchers":                           {kmsg.ConfigTypeInt, "1", 1},
	"replica.alter.log.dirs.io.max.bytes.per.second": {kmsg.ConfigTypeLong, "", 0},
	"sasl.kerberos.min.time.before.relogin":          {kmsg.ConfigTypeLong, "60000", 0},
	"sasl.kerberos.ticket.renew.jitter":              {kmsg.ConfigTypeDouble, "0.05", 0},
	"sasl.kerberos.ticket.renew.window.factor":       {kmsg.ConfigTypeDouble, "0.8", 0},
	"unclean.leader.election.enable":                 {kmsg.ConfigTypeBoolean, "false", 0},
}

// checkTuning refuses all other configs. Among them are passwords, which must not reach the log.
func checkTuning(values map[string]string) *fault {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		t, known := tunings[name]
		if !known {
			return &fault{kafka.InvalidRequest, fmt.Sprintf("Cannot update the config %s dynamically: set it for each topic or group, or use the options of isthmus control and isthmus agent", safe(name))}
		}
		if !t.valid(strings.TrimSpace(values[name])) {
			return &fault{kafka.InvalidRequest, fmt.Sprintf("Invalid value %.100q for configuration %s, which has the type %s", values[name], name, t.kind)}
		}
	}
	return nil
}

func (t tuning) valid(value string) bool {
	switch t.kind {
	case kmsg.ConfigTypeBoolean:
		return strings.EqualFold(value, "true") || strings.EqualFold(value, "false")
	case kmsg.ConfigTypeDouble:
		f, err := strconv.ParseFloat(value, 64)
		return err == nil && f >= t.least
	}
	n, err := strconv.ParseInt(value, 10, 64)
	return err == nil && float64(n) >= t.least && (t.kind == kmsg.ConfigTypeLong || n <= math.MaxInt32)
}

// findBroker finds an agent of the caller's group by its node id.
func findBroker(s *control.State, c *call, name string) (control.Broker, *fault) {
	id, err := strconv.ParseInt(name, 10, 32)
	if err != nil || strconv.FormatInt(id, 10) != name {
		return control.Broker{}, &fault{kafka.InvalidRequest, fmt.Sprintf("Broker id must be an integer, but it is: %s", safe(name))}
	}
	broker, ok := c.broker(s, int32(id))
	if !ok {
		return broker, &fault{kafka.InvalidRequest, fmt.Sprintf("Unexpected broker id: there is no broker %d", id)}
	}
	return broker, nil
}

// describeBroker describes an agent. The empty name means the dynamic defaults of the group's agents.
func (t *Tunnel) describeBroker(s *control.State, c *call, req *kmsg.DescribeConfigsRequest, name string) (out []describedConfig) {
	own, defaults := s.ResourceConfig(control.BrokerResource, c.who.Group, name), s.ResourceConfig(control.BrokerResource, c.who.Group, "")
	for key, x := range tunings {
		var layers []configLayer
		if value, set := own[key]; set && name != "" {
			layers = append(layers, configLayer{key, strings.TrimSpace(value), kmsg.ConfigSourceDynamicBrokerConfig})
		}
		if value, set := defaults[key]; set {
			layers = append(layers, configLayer{key, strings.TrimSpace(value), kmsg.ConfigSourceDynamicDefaultBrokerConfig})
		}
		if x.byDefault != "" && name != "" {
			layers = append(layers, configLayer{key, x.byDefault, kmsg.ConfigSourceDefaultConfig})
		}
		if len(layers) > 0 {
			out = append(out, describeLayers(req, key, x.kind, tuningDoc, layers))
		}
	}
	if broker, f := findBroker(s, c, name); f == nil {
		for _, b := range slices.Concat(t.brokerConfigs(name, broker), fixedConfigs) {
			source := kmsg.ConfigSourceDefaultConfig
			if b.static {
				source = kmsg.ConfigSourceStaticBrokerConfig
			}
			cf := describeLayers(req, b.name, b.kind, b.doc, []configLayer{{b.name, b.value, source}})
			cf.ReadOnly = true
			out = append(out, cf)
		}
	}
	slices.SortFunc(out, func(a, b describedConfig) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// fixedConfigs are the broker configs that no option changes.
var fixedConfigs = func() []brokerConfig {
	all := []brokerConfig{
		{"group.consumer.assignors", "uniform,range", kmsg.ConfigTypeList, "The assignors of the consumer protocol. The first is the default.", false},
		{"group.consumer.migration.policy", "bidirectional", kmsg.ConfigTypeString, "A consumer group can change its protocol in both directions while it has members.", false},
		{"group.share.max.size", strconv.Itoa(control.MaxShareGroupMembers), kmsg.ConfigTypeInt, "The maximum number of members of a share group.", true},
		{"max.request.partition.size.limit", "2000", kmsg.ConfigTypeInt, "How many partitions a page of DescribeTopicPartitions has at most.", false},
		{"telemetry.max.bytes", strconv.Itoa(clientmetrics.MaxBytes), kmsg.ConfigTypeInt, "The largest push of a client's metrics.", false},
	}
	for _, k := range groupconfig.Keys() {
		if k.Broker == "" || strings.HasPrefix(k.Name, "streams.") {
			continue
		}
		all = append(all, brokerConfig{k.Broker, k.Default, k.Type, "The default of the group config " + k.Name + ".", false},
			brokerConfig{k.Bound("min"), strconv.Itoa(k.Min), k.Type, "The lowest value of the group config " + k.Name + ".", true},
			brokerConfig{k.Bound("max"), strconv.Itoa(k.Max), k.Type, "The highest value of the group config " + k.Name + ".", true})
	}
	return all
}()
