package tunnel

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
)

// DescribeConfigs, key 32, versions 0 to 4.
//
// Topics: every config with its source and, if requested, synonyms (v1+), type and
// documentation (v3+). The documentation says what a config does here.
// Brokers: the cluster's settings. The name is the node id of an agent of the caller's
// group (else 42), or empty for the dynamic defaults. Groups and subscriptions to client
// metrics need not exist. Null or empty config names request all configs. Unknown names
// are left out.
//
// Left out: broker loggers, answered 42.
func describeConfigsAPI() api {
	return api{key: 32, min: 0, max: 4, serve: (*Tunnel).describeConfigs}
}

func (t *Tunnel) describeConfigs(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.DescribeConfigsRequest)
	resp := kmsg.NewPtrDescribeConfigsResponse()
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		for _, r := range req.Resources {
			resp.Resources = append(resp.Resources, t.describeResource(s, c, req, r))
			visited(describedConfigs)
		}
	})
	return resp, err
}

// describedConfigs is about how many configs a resource has. Describing one takes as long as visiting an entry of the state.
const describedConfigs = 30

func (t *Tunnel) describeResource(s *control.State, c *call, req *kmsg.DescribeConfigsRequest, r kmsg.DescribeConfigsRequestResource) kmsg.DescribeConfigsResponseResource {
	out := kmsg.NewDescribeConfigsResponseResource()
	out.ResourceType, out.ResourceName = r.ResourceType, r.ResourceName
	var configs []kmsg.DescribeConfigsResponseResourceConfig
	var f *fault
	if r.ResourceType == kmsg.ConfigResourceTypeTopic {
		configs, f = t.describeTopic(s, c, req, r.ResourceName)
	} else if f = t.authorizeResource(s, c, r.ResourceType, r.ResourceName); f == nil {
		switch set := s.ResourceConfig(int32(r.ResourceType), c.who.Group, r.ResourceName); r.ResourceType {
		case kmsg.ConfigResourceTypeGroupConfig:
			configs = describeGroupConfigs(req, set)
		case kmsg.ConfigResourceTypeClientMetrics:
			configs = describeSubscription(req, set)
		default:
			configs = t.describeBroker(s, c, req, r.ResourceName)
		}
	}
	if f != nil {
		out.ErrorCode, out.ErrorMessage = f.code, f.message()
		return out
	}
	for _, cf := range configs {
		if len(r.ConfigNames) == 0 || slices.Contains(r.ConfigNames, cf.Name) {
			out.Configs = append(out.Configs, cf)
		}
	}
	return out
}

func (t *Tunnel) describeTopic(s *control.State, c *call, req *kmsg.DescribeConfigsRequest, name string) ([]kmsg.DescribeConfigsResponseResourceConfig, *fault) {
	if f := checkTopicName(name); f != nil {
		return nil, f
	}
	tp, f := t.findTopic(s, c, name)
	if f != nil {
		return nil, f
	}
	var out []kmsg.DescribeConfigsResponseResourceConfig
	for _, v := range append(topicConfigs(tp), tableConfigs(s.TableOf(tp.ID))...) {
		cf := describe(req, v.key.Name, v.value, v.source, kmsg.ConfigType(v.key.Type), v.key.Doc)
		cf.ReadOnly = v.key.ReadOnly
		if req.IncludeSynonyms {
			if v.source != kmsg.ConfigSourceDefaultConfig {
				addSynonym(&cf, v.key.Name, v.value, v.source)
			}
			byDefault := v.key.Broker
			if byDefault == "" {
				byDefault = v.key.Name
			}
			addSynonym(&cf, byDefault, v.key.Default, kmsg.ConfigSourceDefaultConfig)
		}
		out = append(out, cf)
	}
	return out, nil
}

func describe(req *kmsg.DescribeConfigsRequest, name, value string, source kmsg.ConfigSource, kind kmsg.ConfigType, doc string) kmsg.DescribeConfigsResponseResourceConfig {
	cf := kmsg.NewDescribeConfigsResponseResourceConfig()
	cf.Name, cf.Value, cf.Source, cf.ConfigType = name, &value, source, kind
	cf.IsDefault = source == kmsg.ConfigSourceDefaultConfig
	if req.IncludeDocumentation {
		cf.Documentation = &doc
	}
	return cf
}

func addSynonym(cf *kmsg.DescribeConfigsResponseResourceConfig, name, value string, source kmsg.ConfigSource) {
	s := kmsg.NewDescribeConfigsResponseResourceConfigConfigSynonym()
	s.Name, s.Value, s.Source = name, &value, source
	cf.ConfigSynonyms = append(cf.ConfigSynonyms, s)
}
