package tests

import (
	"strconv"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/charts/tests/render"
)

func named(t *testing.T, r render.Release, kind, name string) render.Object {
	t.Helper()
	for _, o := range of(r, kind) {
		if o.Name() == name {
			return o
		}
	}
	t.Fatalf("there is no %s %s", kind, name)
	return nil
}

// stopTimes returns the seconds that a stopping pod has before SIGTERM, and after it.
func stopTimes(w render.Object) (before, after int) {
	pod := w.Map("spec", "template", "spec")
	before, _ = strconv.Atoi(pod.List("containers")[0].Text("lifecycle", "preStop", "sleep", "seconds"))
	total, _ := strconv.Atoi(pod.Text("terminationGracePeriodSeconds"))
	return before, total - before
}

// TestAgentsCanDrain: a draining agent isn't ready. It must keep its own address, and leave those that it shares.
func TestAgentsCanDrain(t *testing.T) {
	eachFile(t, func(t *testing.T, r render.Release) {
		for _, w := range of(r, "StatefulSet") {
			if !strings.Contains(w.Name(), "-agent-") {
				continue
			}
			if _, after := stopTimes(w); after < 90 {
				t.Errorf("%s is killed %d seconds after SIGTERM", w.Name(), after)
			}
			for _, s := range of(r, "Service") {
				shared := strings.Contains(s.Name(), "-kafka-") || strings.Contains(s.Name(), "-one-")
				keeps := s.Text("spec", "publishNotReadyAddresses") == "true"
				if selects(s.Map("spec", "selector"), w.Map("spec", "template", "metadata", "labels")) && keeps == shared {
					t.Errorf("service %s has publishNotReadyAddresses: %v", s.Name(), keeps)
				}
			}
		}
	})
}

func TestOneAddress(t *testing.T) {
	r := renderFile(t, "isthmus", "one-address.yaml")
	for group, want := range map[string]string{"analytics": "isthmus-kafka-analytics.default.svc.cluster.local:9092", "partners": "kafka.example.com:9092"} {
		w := named(t, r, "StatefulSet", "isthmus-agent-"+group)
		if option(w, "advertise") != want || option(w, "zone") != "" {
			t.Errorf("%s advertises %s in zone %q, want %s in none", group, option(w, "advertise"), option(w, "zone"), want)
		}
		if !strings.Contains(r.Notes, group+" (fetch): "+want+"\n") {
			t.Errorf("the notes don't have %s:\n%s", want, r.Notes)
		}
	}
	if got := option(named(t, r, "StatefulSet", "isthmus-agent-partners"), "listener"); !strings.Contains(got, "advertise=isthmus-kafka-partners-inside.") {
		t.Errorf("--listener=%s, want the name of its own service", got)
	}
	if n := strings.Count(r.YAML, "type: LoadBalancer"); n != 1 {
		t.Errorf("%d load balancers, want one", n)
	}
	s := named(t, r, "Service", "isthmus-one-partners")
	if s.Text("spec", "loadBalancerSourceRanges") != "[203.0.113.0/24]" || s.Text("spec", "externalTrafficPolicy") != "Local" ||
		s.Text("metadata", "annotations", "external-dns.alpha.kubernetes.io/hostname") != "kafka.example.com" {
		t.Errorf("the load balancer is %v", s)
	}
	for _, rule := range named(t, r, "NetworkPolicy", "isthmus-agent-partners").List("spec", "ingress") {
		if port := rule.List("ports")[0].Text("port"); strings.Contains(rule.Text("from"), "203.0.113.0/24") != (port == "kafka") {
			t.Errorf("port %s admits %s", port, rule.Text("from"))
		}
	}
}

const oneAddress = `controlPlane: {addresses: [c:7400]}
agentDefaults: {roles: [fetch], kafka: {insecure: true, logins: [none], reach: one-address, sourceRanges: [10.0.0.0/8]}}
agents: `

func TestAgentsWaitOnlyForASharedLoadBalancer(t *testing.T) {
	for agents, want := range map[string]int{
		"{a: {kafka: {host: k.example}}}":                           150,
		"{a: {kafka: {host: k.example, deregistrationSeconds: 0}}}": 0,
		"{a: {kafka: {host: k.example}, replicas: 1}}":              0,
		"{a: {}}": 0,
	} {
		r, err := renderText(t, "isthmus", oneAddress+agents)
		if err != nil {
			t.Fatal(err)
		}
		if before, after := stopTimes(of(r, "StatefulSet")[0]); before != want || after != 90 {
			t.Errorf("%s: %d seconds before SIGTERM and %d after, want %d and 90", agents, before, after, want)
		}
	}
}

func TestWrongUsesOfOneAddressGetAReason(t *testing.T) {
	for _, c := range [][2]string{
		{"{a: {roles: [produce, fetch]}}", "agents.a.kafka.reach: one-address is not for groups with the role produce"},
		{"{a: {}, b: {group: a, roles: [produce], kafka: {reach: names}}}", "produce, which agents.b has"},
		{"{a: {roles: [produce], kafka: {reach: names}, listeners: {out: {port: 9093, reach: one-address}}}}", "agents.a.listeners.out.reach"},
		{"{a: {kafka: {host: k.example, sourceRanges: [], logins: [scram]}}}", "may be public"},
		{"{a: {kafka: {host: k.example, sourceRanges: [], tls: {existingSecret: k}}}}", "may be public"},
		{"{a: {kafka: {host: k.example}}, b: {kafka: {host: k.example}}}", "choose another name"},
		{`{a: {kafka: {host: "k.example:9092"}}}`, "/agents/a/kafka/host"},
	} {
		if _, err := renderText(t, "isthmus", oneAddress+c[0]); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s\n%v\nwant a message with %q", c[0], err, c[1])
		}
	}
}

// TestAReplayAddsAgents uses the slower replay of docs/evidence/autoscaling.md. An autoscaler ignores a tenth above its target.
func TestAReplayAddsAgents(t *testing.T) {
	const replayMillicores = 135
	defaults := readYAML(t, "values.yaml").Map("agentDefaults")
	target, _ := defaults.Get("autoscaling", "targetCPU").(float64)
	if request := defaults.Text("resources", "requests", "cpu"); request != "500m" || target == 0 || 1.1*target/100*500 >= replayMillicores {
		t.Errorf("the target is %v%% of %s", target, request)
	}
}
