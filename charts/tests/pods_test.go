//go:build e2e && linux

package tests

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/charts/tests/pods"
)

// accessConfig lets the agents of ci/produce-and-fetch.yaml in.
const accessConfig = `
groups:
  - {name: prod, roles: [produce]}
  - {name: analytics, roles: [fetch]}
  - {name: maintenance, roles: [jobs]}
grants:
  - {name: prod, group: prod, share: default, access: produce, create: true}
  - {name: analytics, group: analytics, share: default, access: fetch}
  - {name: maintenance, group: maintenance, share: "*", access: jobs}
bindings:
  - {name: operators, match: {method: mtls, uri: "spiffe://lab/operator"}, grant: {admin: true}}
  - {name: prod, match: {method: mtls, uri: "spiffe://lab/prod"}, grant: {group: prod, roles: [produce]}}
  - {name: analytics, match: {method: mtls, uri: "spiffe://lab/analytics"}, grant: {group: analytics, roles: [fetch]}}
  - {name: maintenance, match: {method: mtls, uri: "spiffe://lab/maintenance"}, grant: {group: maintenance, roles: [jobs]}}
`

// admit does what the notes of the chart say, and lets agents in.
func admit(t *testing.T, control *pods.Pod) {
	t.Helper()
	if _, err := control.Exec("", "control", "admin-cert", "--out", "/tmp/admin"); err != nil {
		t.Fatal(err)
	}
	if _, err := control.Exec(accessConfig, "apply", "--file", "-"); err != nil {
		t.Fatal(err)
	}
}

// TestPodsServeClients runs the pods of ci/produce-and-fetch.yaml. A record goes from a client of one group to one of another.
func TestPodsServeClients(t *testing.T) {
	r := renderFile(t, "isthmus", "produce-and-fetch.yaml")
	lab := newAuthority(t)
	c := pods.New(t, map[string]map[string][]byte{
		"isthmus-secrets":   {"key": []byte(strings.Repeat("0123456789", 5))},
		"lab-ca":            {"ca.crt": lab.pem},
		"control-tls":       lab.secret("isthmus-control-0.isthmus-control.default.svc.cluster.local", ""),
		"prod-login":        lab.secret("", "spiffe://lab/prod"),
		"analytics-login":   lab.secret("", "spiffe://lab/analytics"),
		"maintenance-login": lab.secret("", "spiffe://lab/maintenance"),
	})
	c.Apply(r)
	c.Ready("isthmus-control-0")
	admit(t, c.Pod("isthmus-control-0"))
	c.Ready()

	for _, pod := range []string{"isthmus-control-0", "isthmus-agent-prod-0"} {
		if err := c.Get("http://" + c.Pod(pod).IP + ":7482/metrics"); err != nil {
			t.Error(err)
		}
	}

	client := func(group string, options ...kgo.Opt) *kgo.Client {
		t.Helper()
		address := fmt.Sprintf("isthmus-agent-%[1]s-0.isthmus-agent-%[1]s.default.svc.cluster.local:9092", group)
		cl, err := kgo.NewClient(append(options, kgo.SeedBrokers(address), kgo.Dialer(c.Dial))...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(cl.Close)
		return cl
	}
	producer := client("prod", kgo.AllowAutoTopicCreation())
	if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "matches", Value: []byte("hello")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	records := client("analytics", kgo.ConsumeTopics("matches"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())).PollFetches(t.Context())
	if err := records.Err(); err != nil || len(records.Records()) != 1 || string(records.Records()[0].Value) != "hello" {
		t.Fatalf("fetched %v, %v", records.Records(), err)
	}
}

// TestPodsOfTheControlPlaneGrow changes control.replicas from 1 to 3, as an upgrade of the release does. Then one node loses its volume.
func TestPodsOfTheControlPlaneGrow(t *testing.T) {
	const values = `
control:
  enabled: true
  bucket: file:///bucket
  secretsKey: {existingSecret: secrets}
  extraVolumes: [{name: bucket, persistentVolumeClaim: {claimName: bucket}}]
  extraVolumeMounts: [{name: bucket, mountPath: /bucket}]
  replicas: `
	c := pods.New(t, map[string]map[string][]byte{"secrets": {"key": []byte(strings.Repeat("0123456789", 5))}})
	for _, replicas := range []string{"1", "3"} {
		r, err := renderText(t, "isthmus", values+replicas)
		if err != nil {
			t.Fatal(err)
		}
		c.Apply(r)
		c.Ready()
	}
	c.Pod("isthmus-control-1").Lose("/var/lib/isthmus")
	r, err := renderText(t, "isthmus", values+"3")
	if err != nil {
		t.Fatal(err)
	}
	c.Apply(r)
	c.Ready()
	control := c.Pod("isthmus-control-2")
	if _, err := control.Exec("", "control", "admin-cert", "--out", "/tmp/admin"); err != nil {
		t.Fatal(err)
	}
	// A node that has just started gets the log before it votes.
	complete := regexp.MustCompile(`(?m)^node +(isthmus-control-\d) at (isthmus-control-\d)\.isthmus-control\.default\.svc\.cluster\.local:7400(, leads)?$`)
	var status string
	for end := time.Now().Add(time.Minute); len(complete.FindAllString(status, -1)) != 3; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("not all nodes vote:\n%s", status)
		}
		if status, err = control.Exec("", "control", "status"); err != nil {
			t.Fatal(err)
		}
	}
}

// TestPodsRestoreALostVolume loses the volume of the only control node.
func TestPodsRestoreALostVolume(t *testing.T) {
	values := `
control:
  enabled: true
  bucket: file:///bucket
  secretsKey: {existingSecret: secrets}
  extraVolumes: [{name: bucket, persistentVolumeClaim: {claimName: bucket}}]
  extraVolumeMounts: [{name: bucket, mountPath: /bucket}]
  options: {journal: sync}
  restore: `
	c := pods.New(t, map[string]map[string][]byte{"secrets": {"key": []byte(strings.Repeat("0123456789", 5))}})
	var control *pods.Pod
	isthmus := func(args ...string) string {
		t.Helper()
		out, err := control.Exec("", args...)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	for _, restore := range []string{"false", "true", "false"} {
		r, err := renderText(t, "isthmus", values+restore)
		if err != nil {
			t.Fatal(err)
		}
		if restore == "true" {
			control.Lose("/var/lib/isthmus")
		}
		c.Apply(r)
		c.Ready()
		first := control == nil
		control = c.Pod("isthmus-control-0")
		isthmus("control", "admin-cert", "--out", "/tmp/admin")
		if first {
			isthmus("topic", "create", "matches", "--partitions", "1")
		}
		if topics := isthmus("topic", "list"); !strings.Contains(topics, "matches") {
			t.Errorf("with control.restore=%s, the topic is gone:\n%s", restore, topics)
		}
	}
}

// TestPodsWithoutVolumes replaces diskless pods: one at a time, as an upgrade does, and then both at once.
func TestPodsWithoutVolumes(t *testing.T) {
	const values = `
control:
  enabled: true
  diskless: true
  replicas: 2
  bucket: file:///bucket
  secretsKey: {existingSecret: secrets}
  extraVolumes: [{name: bucket, persistentVolumeClaim: {claimName: bucket}}]
  extraVolumeMounts: [{name: bucket, mountPath: /bucket}]
  options: {log-level: %s}`
	c := pods.New(t, map[string]map[string][]byte{"secrets": {"key": []byte(strings.Repeat("0123456789", 5))}})
	names := []string{"isthmus-control-0", "isthmus-control-1"}
	for step, level := range []string{"info", "debug", "debug"} {
		r, err := renderText(t, "isthmus", fmt.Sprintf(values, level))
		if err != nil {
			t.Fatal(err)
		}
		if step == 2 {
			if err := errors.Join(c.Pod(names[0]).Stop(), c.Pod(names[1]).Stop()); err != nil {
				t.Fatal(err)
			}
		}
		c.Apply(r)
		c.Ready()
		isthmus := func(args ...string) string {
			t.Helper()
			out, err := c.Pod(names[step%2]).Exec("", args...)
			if err != nil {
				t.Fatal(err)
			}
			return out
		}
		isthmus("control", "admin-cert", "--out", "/tmp/admin")
		isthmus("topic", "create", fmt.Sprint("step-", step), "--partitions", "1")
		if topics := isthmus("topic", "list"); strings.Count(topics, "step-") != step+1 {
			t.Errorf("in step %d, a topic is gone:\n%s", step, topics)
		}
	}
}

// TestPodsOfThePlayground connects to a release without values as its notes say.
func TestPodsOfThePlayground(t *testing.T) {
	c := pods.New(t, nil)
	c.Apply(renderFile(t, "isthmus", "playground.yaml"))
	client, err := kgo.NewClient(kgo.SeedBrokers("127.0.0.1:9092"), kgo.Dialer(c.Pod("isthmus-playground-0").Forward), kgo.AllowAutoTopicCreation())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "greetings", Value: []byte("hello")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
}
