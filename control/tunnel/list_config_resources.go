package tunnel

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

var resourceTypes = []kmsg.ConfigResourceType{
	kmsg.ConfigResourceTypeGroupConfig, kmsg.ConfigResourceTypeClientMetrics, kmsg.ConfigResourceTypeBrokerLogger,
	kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeTopic,
}

// listConfigResources answers ListConfigResources.
//
// Lists what the caller's group is granted: topics, groups that have configs, its own agents and its own subscriptions to client
// metrics. Version 0 lists only the subscriptions. There are no broker loggers. An unknown type gets UNSUPPORTED_VERSION (35).
func (t *Tunnel) listConfigResources(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.ListConfigResourcesRequest)
	resp := kmsg.NewPtrListConfigResourcesResponse()
	if req.Version == 0 {
		req.ResourceTypes = []int8{int8(kmsg.ConfigResourceTypeClientMetrics)}
	}
	unknown := slices.ContainsFunc(req.ResourceTypes, func(kind int8) bool { return !slices.Contains(resourceTypes, kmsg.ConfigResourceType(kind)) })
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		if f := t.authorizeCluster(s, c); f != nil {
			resp.ErrorCode = f.code
			return
		}
		if unknown {
			resp.ErrorCode = kafka.UnsupportedVersion
			return
		}
		for _, kind := range resourceTypes {
			if len(req.ResourceTypes) > 0 && !slices.Contains(req.ResourceTypes, int8(kind)) {
				continue
			}
			for _, name := range t.resourcesOf(s, c, kind, visited) {
				resp.ConfigResources = append(resp.ConfigResources, kmsg.ListConfigResourcesResponseConfigResource{Name: name, Type: int8(kind)})
			}
		}
	})
	return resp, err
}

func (t *Tunnel) resourcesOf(s *control.State, c *call, kind kmsg.ConfigResourceType, visited func(int)) (names []string) {
	switch kind {
	case kmsg.ConfigResourceTypeGroupConfig:
		for name := range s.ConfiguredGroups() {
			if visited(1); t.decide(s, c, aboutGroup(name)).Allowed {
				names = append(names, name)
			}
		}
	case kmsg.ConfigResourceTypeClientMetrics:
		for _, x := range s.MetricsSubscriptions(c.who.Group).GetAll() {
			names = append(names, x.GetName())
		}
	case kmsg.ConfigResourceTypeBroker:
		for _, id := range slices.Sorted(maps.Keys(s.Brokers(c.who.Group))) {
			names = append(names, strconv.Itoa(int(id)))
		}
	case kmsg.ConfigResourceTypeTopic:
		for tp := range s.Topics() {
			if visited(1); t.mayDescribe(s, c, tp) {
				names = append(names, tp.Name)
			}
		}
	}
	return names
}
