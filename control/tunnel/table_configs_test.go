package tunnel

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// describedTable returns the configs of a topic's table that differ from their defaults.
func (f *fixture) describedTable(t *testing.T, name string) (configs []string) {
	r := get[*kmsg.DescribeConfigsResponse](t, f, request(f, kmsg.NewPtrDescribeConfigsRequest(), func(r *kmsg.DescribeConfigsRequest) {
		r.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name}}
	}))
	for _, c := range r.Resources[0].Configs {
		if key, ok := strings.CutPrefix(c.Name, "isthmus.table."); ok && c.Source == kmsg.ConfigSourceDynamicTopicConfig {
			configs = append(configs, key+"="+*c.Value)
		}
	}
	return configs
}

func TestTopicConfigsManageATable(t *testing.T) {
	f := newFixture(t)
	f.m.must(t, &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: control.Rules}}})
	create := func(name, format string) int16 {
		return get[*kmsg.CreateTopicsResponse](t, f, request(f, kmsg.NewPtrCreateTopicsRequest(), func(r *kmsg.CreateTopicsRequest) {
			r.Topics = []kmsg.CreateTopicsRequestTopic{{
				Topic: name, NumPartitions: 1, ReplicationFactor: 1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: tableFormat, Value: &format}},
			}}
		})).Topics[0].ErrorCode
	}
	// A refused table leaves no topic behind.
	if got := []int16{create("orders", "xml"), create(".hidden", "raw"), create("orders", " JSON")}; got[0] != kafka.InvalidConfig || got[1] != kafka.InvalidTopicException || got[2] != 0 {
		t.Fatalf("codes %v", got)
	}
	for _, step := range []struct{ change, fault, want string }{
		{"freshness.ms=1h", "", "[format=json freshness.ms=3600000]"},
		{"freshness.ms=1000", "a minute to a day", "[format=json freshness.ms=3600000]"},
		{"retention.ms=86400000", "", "[format=json freshness.ms=3600000 retention.ms=86400000]"},
		{"retention.ms=-1", "", "[format=json freshness.ms=3600000 retention.ms=-1]"},
		{"format", "", "[format=json freshness.ms=3600000 retention.ms=-1]"}, // deletes the config
		{"format=None", "", "[]"},
		{"retention.ms=7d", "has no table", "[]"},
		{"format=avro", "", "[format=registry]"},
	} {
		key, value, set := strings.Cut(step.change, "=")
		config := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: "isthmus.table." + key, Value: &value}
		if !set {
			config.Op = kmsg.IncrementalAlterConfigOpDelete
		}
		got := get[*kmsg.IncrementalAlterConfigsResponse](t, f, request(f, kmsg.NewPtrIncrementalAlterConfigsRequest(), func(r *kmsg.IncrementalAlterConfigsRequest) {
			r.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders", Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{config},
			}}
		})).Resources[0]
		if (got.ErrorCode != 0) != (step.fault != "") || !strings.Contains(text(got.ErrorMessage), step.fault) {
			t.Errorf("%s: code %d, %s", step.change, got.ErrorCode, text(got.ErrorMessage))
		}
		if described := fmt.Sprint(f.describedTable(t, "orders")); described != step.want {
			t.Errorf("after %s: %s", step.change, described)
		}
	}
}

func TestAnUpgradeGivesATableNoOverride(t *testing.T) {
	for layout, want := range map[string]kmsg.ConfigSource{"": kmsg.ConfigSourceDefaultConfig, "classic": kmsg.ConfigSourceDynamicTopicConfig} {
		configs := tableConfigs(&controlpb.Table{Settings: &controlpb.TableSettings{Layout: layout}})
		if c := configs[slices.IndexFunc(configs, func(c configValue) bool { return c.key.Name == tableLayout })]; c.value != "classic" || c.source != want {
			t.Errorf("layout %q: %+v", layout, c)
		}
	}
}

func TestAGrantDoesNotAllowATable(t *testing.T) {
	f := newFixture(t)
	f.m.must(t, &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: control.Rules}}})
	f.m.Peek(func(s *control.State) {
		partner, orders := access.Caller{Group: "lab", Identity: "agent", Binding: "lab"}, topic.Topic{Name: "orders", Share: topic.DefaultShare}
		if change, refused := tableChange(s, partner, orders, map[string]string{tableFormat: "raw"}); change != nil || refused.code != kafka.PolicyViolation {
			t.Errorf("%v, %v", change, refused)
		}
	})
}
