package control

import (
	"fmt"
	"hash/fnv"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/groupconfig"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// resourceConfigs holds Kafka's configs of resources other than topics. As in Kafka, the configs of a consumer group or share group can be
// set before that group exists, and they stay after it is deleted.
type resourceConfigs struct {
	groups cow.Map[string, *controlpb.ResourceConfig] // configs of consumer groups and share groups, by name. The values are immutable
	owned  cow.Map[string, *controlpb.ResourceConfig] // configs of brokers and metrics subscriptions, by ownedKey. Also immutable

	// These fields are derived from the two maps above.
	effective     map[string]groupconfig.Config              // parsed configs, by consumer group or share group
	groupsOf      base.Counts                                // for how many consumer or share groups each agent group has set configs
	subscriptions map[string]*controlpb.MetricsSubscriptions // subscriptions to client metrics, by agent group. The values are immutable
}

// The types of resources in a controlpb.ResourceConfig.
const (
	BrokerResource        = 4
	ClientMetricsResource = 16
	GroupResource         = 32
)

// These limits on configs apply to each agent group. All operators together count as one agent group.
const (
	maxConfiguredGroups = 5000
	maxSubscriptions    = 20
	maxResourceBytes    = 4 << 10 // limits the name and configs of one resource together
)

func newResourceConfigs() resourceConfigs {
	return resourceConfigs{
		effective: map[string]groupconfig.Config{}, groupsOf: base.Counts{}, subscriptions: map[string]*controlpb.MetricsSubscriptions{},
	}
}

func ownedKey(kind int32, agentGroup, name string) string {
	return fmt.Sprintf("%d/%s/%s", kind, agentGroup, name)
}

// GroupConfig returns the effective config of a consumer group or share group, which need not exist.
func (s *State) GroupConfig(name string) groupconfig.Config {
	if c, ok := s.configs.effective[name]; ok {
		return c
	}
	return groupconfig.Default()
}

// ResourceConfig returns the configs that are set for a resource. It ignores agentGroup if the resource is a consumer group or share group.
// Callers must not change the result.
func (s *State) ResourceConfig(kind int32, agentGroup, name string) map[string]string {
	return s.configs.stored(kind, agentGroup, name).GetValues()
}

func (rc *resourceConfigs) stored(kind int32, agentGroup, name string) (c *controlpb.ResourceConfig) {
	if kind == GroupResource {
		c, _ = rc.groups.Get(name)
	} else {
		c, _ = rc.owned.Get(ownedKey(kind, agentGroup, name))
	}
	return c
}

// ConfiguredGroups yields the consumer groups and share groups for which configs are set, sorted by name.
func (s *State) ConfiguredGroups() iter.Seq2[string, *controlpb.ResourceConfig] {
	return base.Each(&s.configs.groups, "")
}

var noSubscriptions = &controlpb.MetricsSubscriptions{}

// MetricsSubscriptions returns an agent group's subscriptions to client metrics. The result is never nil. Callers may use it after they
// have unlocked the state, and must not change it.
func (s *State) MetricsSubscriptions(agentGroup string) *controlpb.MetricsSubscriptions {
	if all := s.configs.subscriptions[agentGroup]; all != nil {
		return all
	}
	return noSubscriptions
}

// CheckResourceConfig returns Kafka's error code and a reason if the state would refuse to set a resource's configs.
func (s *State) CheckResourceConfig(c *controlpb.ResourceConfig) Result {
	var r Result
	r.setStatus(s.checkResourceConfig(c))
	return r
}

func (s *State) checkResourceConfig(c *controlpb.ResourceConfig) base.Status {
	if s.rules < base.ResourceConfigRules {
		return base.Refuse(kafka.UnsupportedVersion, "a config of a group, of a broker or of client metrics %s", base.NeedsUpgrade)
	}
	if why := validResourceConfig(c); why.Code != 0 {
		return why
	}
	owner := c.GetAgentGroup()
	if len(c.GetValues()) == 0 || c.GetType() == BrokerResource || s.configs.stored(c.GetType(), owner, c.GetName()) != nil {
		return base.Status{}
	}
	used, most, what := s.configs.groupsOf[owner], maxConfiguredGroups, "consumer groups and share groups with configs"
	if c.GetType() == ClientMetricsResource {
		used, most, what = len(s.MetricsSubscriptions(owner).GetAll()), maxSubscriptions, "subscriptions to client metrics"
	}
	who := "operators have"
	if owner != "" {
		who = fmt.Sprintf("group %q has", owner)
	}
	if used >= most {
		return base.Status{Code: kafka.PolicyViolation, Reason: limittext.Fixed(int64(most), "delete the configs of some", "%s %d %s", who, used, what)}
	}
	if c.GetType() == GroupResource && s.roomInPool(owner, consumerGroupsBudget, s.configs.groupsOf, 2*most) <= 0 {
		return base.Status{Code: kafka.PolicyViolation, Reason: limittext.Fixed(int64(2*most), "delete the configs of some", "the groups that were invited with group %q have %d %s", owner, 2*most, what)}
	}
	return base.Status{}
}

func validResourceConfig(c *controlpb.ResourceConfig) base.Status {
	size := len(c.GetName())
	for name, value := range c.GetValues() {
		size += len(name) + len(value)
	}
	switch owner := c.GetAgentGroup(); {
	case c.GetType() != BrokerResource && ((c.GetType() != GroupResource && c.GetType() != ClientMetricsResource) || c.GetName() == ""):
		return base.Refuse(kafka.InvalidRequest, "there is no resource of type %d with the name %.100q", c.GetType(), c.GetName())
	case !base.ValidName(owner) && (owner != "" || c.GetType() != GroupResource):
		return base.InvalidName("group", owner)
	case len(c.GetName()) > base.MaxGroupName:
		return base.Refuse(kafka.InvalidRequest, "the name has %d bytes: it may have 1 to %d", len(c.GetName()), base.MaxGroupName)
	case size > maxResourceBytes:
		return base.Status{Code: kafka.PolicyViolation, Reason: limittext.Fixed(maxResourceBytes, "use shorter values", "the name and the configs have %d bytes", size)}
	case c.GetType() == GroupResource:
		if _, err := groupconfig.Parse(c.GetValues()); err != nil {
			return base.Status{Code: kafka.InvalidConfig, Reason: err.Error()}
		}
	}
	return base.Status{}
}

// setResourceConfig replaces the configs of a resource. They keep counting against the agent group that first configured the resource.
func (s *State) setResourceConfig(c *controlpb.ResourceConfig) base.Status {
	if why := s.checkResourceConfig(c); why.Code != 0 {
		return why
	}
	c = proto.CloneOf(c)
	if old := s.configs.stored(c.GetType(), c.GetAgentGroup(), c.GetName()); old != nil {
		c.AgentGroup = old.GetAgentGroup()
	}
	s.configs.put(c)
	if c.GetType() == BrokerResource {
		s.configs.keepBrokers(c.GetAgentGroup(), s.Brokers(c.GetAgentGroup()))
	}
	return base.Status{}
}

// dropGroup deletes the configs that an agent group has set. It keeps the configs of consumer groups that other agent groups may use.
func (rc *resourceConfigs) dropGroup(agentGroup string, used func(id string) bool) {
	for _, c := range slices.Concat(rc.groups.Values(), rc.owned.Values()) {
		if c.GetAgentGroup() == agentGroup && (c.GetType() != GroupResource || !used(c.GetName())) {
			rc.put(&controlpb.ResourceConfig{Type: c.GetType(), Name: c.GetName(), AgentGroup: agentGroup})
		}
	}
}

// ForgetGroup does nothing. From rules version 10 on, dropGroup deletes a deleted group's configs, unless another group may use them.
func (*resourceConfigs) ForgetGroup(string) {}

// keepBrokers deletes the broker configs of agents that no longer have a node id. So the limit on a group's agents also limits how many
// broker configs it can store.
func (rc *resourceConfigs) keepBrokers(agentGroup string, brokers map[int32]Broker) {
	for _, c := range rc.ownedBy(BrokerResource, agentGroup) {
		id, err := strconv.ParseInt(c.GetName(), 10, 32)
		if _, known := brokers[int32(id)]; c.GetName() != "" && (err != nil || !known) {
			rc.owned.Delete(ownedKey(BrokerResource, agentGroup, c.GetName()))
		}
	}
}

func (rc *resourceConfigs) ownedBy(kind int32, agentGroup string) (all []*controlpb.ResourceConfig) {
	prefix := ownedKey(kind, agentGroup, "")
	rc.owned.Ascend(prefix, func(key string, c *controlpb.ResourceConfig) bool {
		if !strings.HasPrefix(key, prefix) {
			return false
		}
		all = append(all, c)
		return true
	})
	return all
}

// put stores the configs of a resource. They must be valid.
func (rc *resourceConfigs) put(c *controlpb.ResourceConfig) {
	if c.GetType() != GroupResource {
		rc.putOwned(c)
		return
	}
	if old, ok := rc.groups.Delete(c.GetName()); ok {
		rc.groupsOf.Add(old.GetAgentGroup(), -1)
		delete(rc.effective, c.GetName())
	}
	if parsed, err := groupconfig.Parse(c.GetValues()); err == nil && len(c.GetValues()) > 0 {
		rc.groups.Set(c.GetName(), c)
		rc.groupsOf.Add(c.GetAgentGroup(), 1)
		rc.effective[c.GetName()] = parsed
	}
}

func (rc *resourceConfigs) putOwned(c *controlpb.ResourceConfig) {
	key := ownedKey(c.GetType(), c.GetAgentGroup(), c.GetName())
	if rc.owned.Delete(key); len(c.GetValues()) > 0 {
		rc.owned.Set(key, c)
	}
	if c.GetType() != ClientMetricsResource {
		return
	}
	all, sum := &controlpb.MetricsSubscriptions{All: rc.ownedBy(ClientMetricsResource, c.GetAgentGroup())}, fnv.New64a()
	for _, x := range all.GetAll() {
		for _, name := range slices.Sorted(maps.Keys(x.GetValues())) {
			fmt.Fprintf(sum, "%q%q%q", x.GetName(), name, x.GetValues()[name])
		}
	}
	if delete(rc.subscriptions, c.GetAgentGroup()); len(all.GetAll()) > 0 {
		all.Sum = sum.Sum64() | 1
		rc.subscriptions[c.GetAgentGroup()] = all
	}
}

type resourceConfigsSnapshot struct {
	groups, owned *cow.Map[string, *controlpb.ResourceConfig]
}

// Since, Snapshot and Read implement base.Part.
func (*resourceConfigs) Since() uint64 { return 12 }

func (rc *resourceConfigs) Snapshot() func(*base.Encoder) {
	sn := resourceConfigsSnapshot{rc.groups.Copy(), rc.owned.Copy()}
	return sn.write
}

func (sn *resourceConfigsSnapshot) write(e *base.Encoder) {
	base.WriteMessages(e, sn.groups, e.String)
	base.WriteMessages(e, sn.owned, e.String)
}

func (rc *resourceConfigs) Read(d *base.Decoder) {
	for range 2 {
		var stored cow.Map[string, *controlpb.ResourceConfig]
		base.ReadMessages(d, &stored, func() string { return d.String("resource") })
		for _, c := range base.Each(&stored, "") {
			if why := validResourceConfig(c); why.Code != 0 {
				d.Fail("configs of %.100q: %s", c.GetName(), why.Reason)
				return
			}
			rc.put(c)
		}
	}
}
