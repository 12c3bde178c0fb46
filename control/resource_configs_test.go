package control

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/groupconfig"
)

func resourceConfig(kind int32, owner, name string, values map[string]string) *controlpb.Command_ResourceConfig {
	return &controlpb.Command_ResourceConfig{ResourceConfig: &controlpb.ResourceConfig{Type: kind, AgentGroup: owner, Name: name, Values: values}}
}

// resourceConfig returns a random command, which may be invalid.
func (c *generator) resourceConfig() *controlpb.Command_ResourceConfig {
	values := map[string]string{}
	for range c.n(3) {
		values[c.one("consumer.session.timeout.ms", "share.record.lock.duration.ms", "interval.ms")] = c.one("7000", "60000", "1")
	}
	kinds := []int32{GroupResource, GroupResource, ClientMetricsResource, BrokerResource, 2}
	return resourceConfig(kinds[c.n(len(kinds))], c.one("prod", "analytics", ""), c.one("g1", "g2", "1", ""), values)
}

func TestResourceConfigsHaveBudgets(t *testing.T) {
	s := NewState(testLimits())
	short := map[string]string{"consumer.session.timeout.ms": "7000"}
	set := func(want int16, kind int32, owner, name string, values map[string]string) {
		t.Helper()
		if r := s.Apply(&controlpb.Command{Op: resourceConfig(kind, owner, name, values)}); r.Code != want {
			t.Fatalf("%d %s/%s: code %d, want %d: %s", kind, owner, name, r.Code, want, r.Reason)
		}
	}
	set(kafka.UnsupportedVersion, GroupResource, "a", "0", short)
	s.Apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}})

	for kind, most := range map[int32]int{GroupResource: maxConfiguredGroups, ClientMetricsResource: maxSubscriptions} {
		for i := range most {
			set(0, kind, "a", fmt.Sprint(i), short)
		}
		set(kafka.PolicyViolation, kind, "a", "more", short)
		set(0, kind, "a", "0", short)
		set(0, kind, "b", "other", short)
		set(0, kind, "a", "1", nil)
		set(0, kind, "a", "more", short)
	}
	set(kafka.PolicyViolation, ClientMetricsResource, "b", "long", map[string]string{"metrics": strings.Repeat("x", maxResourceBytes)})
	if got := s.GroupConfig("0").Consumer.SessionTimeout; got != 7*time.Second || s.GroupConfig("1") != groupconfig.Default() {
		t.Errorf("the session timeout is %s, and a deleted config %+v", got, s.GroupConfig("1"))
	}
	if a, b := s.MetricsSubscriptions("a"), s.MetricsSubscriptions("b"); len(a.GetAll()) != maxSubscriptions || len(b.GetAll()) != 1 || a.GetSum() == b.GetSum() {
		t.Errorf("group a has %d subscriptions, and b has %v", len(a.GetAll()), b)
	}

	set(0, BrokerResource, "a", "", short)
	set(0, BrokerResource, "a", "77", short)
	if s.ResourceConfig(BrokerResource, "a", "") == nil || s.ResourceConfig(BrokerResource, "a", "77") != nil {
		t.Error("the default of brokers is gone, or the configs of an unknown broker stay")
	}
}

// TestResourceConfigsSurviveASnapshot includes what is derived from them.
func TestResourceConfigsSurviveASnapshot(t *testing.T) {
	s, c := NewState(testLimits()), newGenerator(1)
	s.Apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}})
	describe := func(x resourceConfigs) string {
		return fmt.Sprint(x.groups.Values(), x.owned.Values(), x.effective, x.groupsOf, x.subscriptions)
	}
	for step := range 200 {
		s.Apply(&controlpb.Command{Op: c.resourceConfig()})
		var written bytes.Buffer
		snapshot := s.Snapshot()
		if _, err := snapshot.WriteTo(&written); err != nil {
			t.Fatal(err)
		}
		snapshot.Release()
		read, err := ReadState(&written, testLimits())
		if err != nil {
			t.Fatal(err)
		}
		if got, want := describe(read.configs), describe(s.configs); got != want {
			t.Fatalf("step %d: read %s, want %s", step, got, want)
		}
	}
}
