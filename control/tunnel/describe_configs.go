package tunnel

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// describeConfigs answers DescribeConfigs.
//
// Topics: every config with its source and, if requested, synonyms (v1+), type and
// documentation (v3+). The documentation says what a config does here.
// Brokers: the cluster's settings. The name is the node id of an agent of the caller's
// group (else 42), or empty for the dynamic defaults. Groups and subscriptions to client
// metrics need not exist. Null or empty config names request all configs. Unknown names
// are left out.
//
// Left out: broker loggers, answered 42.
func (t *Tunnel) describeConfigs(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.DescribeConfigsRequest)
	resp := kmsg.NewPtrDescribeConfigsResponse()
	unconfigured := 0
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		for _, r := range req.Resources {
			out := t.describeResource(s, c, req, r, &unconfigured)
			if len(r.ConfigNames) > 0 {
				out.Configs = namedConfigs(out.Configs, r.ConfigNames, visited)
			}
			resp.Resources = append(resp.Resources, out)
			visited(describedConfigs)
		}
	})
	return resp, err
}

func namedConfigs(all []describedConfig, names []string, visited func(int)) (named []describedConfig) {
	for _, cf := range all {
		if slices.Contains(names, cf.Name) {
			named = append(named, cf)
		}
		visited(len(names) / 100) // a comparison is that much faster than a visit
	}
	return named
}

// maxUnconfigured limits the groups and subscriptions in one request that don't exist. Every name gets all defaults, so nothing else does.
const maxUnconfigured = 1000

// describedConfigs is about how many configs a resource has. Describing one takes as long as visiting an entry of the state.
const describedConfigs = 30

func (t *Tunnel) describeResource(s *control.State, c *call, req *kmsg.DescribeConfigsRequest, r kmsg.DescribeConfigsRequestResource, unconfigured *int) kmsg.DescribeConfigsResponseResource {
	out := kmsg.NewDescribeConfigsResponseResource()
	out.ResourceType, out.ResourceName = r.ResourceType, r.ResourceName
	var f *fault
	if r.ResourceType == kmsg.ConfigResourceTypeTopic {
		out.Configs, f = t.describeTopic(s, c, req, r.ResourceName)
	} else if f = t.authorizeResource(s, c, r.ResourceType, r.ResourceName); f == nil {
		set := s.ResourceConfig(int32(r.ResourceType), c.who.Group, r.ResourceName)
		exists := len(set) > 0 || (r.ResourceType == kmsg.ConfigResourceTypeGroupConfig && (hasGroup(s, r.ResourceName) || s.IsShareGroup(r.ResourceName)))
		switch {
		case r.ResourceType == kmsg.ConfigResourceTypeBroker:
			out.Configs = t.describeBroker(s, c, req, r.ResourceName)
		case !exists && *unconfigured == maxUnconfigured:
			f = &fault{kafka.PolicyViolation, limittext.Fixed(maxUnconfigured, "send several requests", "the request names too many resources that don't exist")}
		default:
			if !exists {
				*unconfigured++
			}
			if r.ResourceType == kmsg.ConfigResourceTypeGroupConfig {
				out.Configs = describeGroupConfigs(req, set)
			} else {
				out.Configs = describeSubscription(req, set)
			}
		}
	}
	if f != nil {
		out.ErrorCode, out.ErrorMessage = f.code, f.message()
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
	out := make([]describedConfig, 0, len(configKeys))
	for _, v := range append(topicConfigs(tp), tableConfigs(s.TableOf(tp.ID))...) {
		cf := describe(req, v.key.Name, v.value, v.source, kmsg.ConfigType(v.key.Type), v.key.Doc)
		cf.ReadOnly = v.key.ReadOnly
		if req.IncludeSynonyms {
			if v.source != kmsg.ConfigSourceDefaultConfig {
				addSynonym(&cf, v.key.Name, v.value, v.source)
			}
			byDefault := cmp.Or(v.key.Broker, v.key.Name)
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
