//go:build e2e

package cluster

import (
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/isthmusdata/isthmus/internal/kafka"
)

// TestMissingGrantIsNamed runs the command that the client's error names, and produces again.
func TestMissingGrantIsNamed(t *testing.T) {
	t.Parallel()
	c := startControl(t)
	c.operate("share", "create", "orders", "--bucket", bucketURL(t.TempDir(), ""))
	c.operate("topic", "create", "events", "--share", "orders")
	c.addAgent("prod-1", "prod", rolesOf("produce"))

	client := c.client("prod", kgo.MaxVersions(kversion.V3_0_0()))
	r := kmsg.NewPtrProduceRequest()
	r.Version, r.Acks, r.TimeoutMillis = 9, -1, 1000
	r.Topics = []kmsg.ProduceRequestTopic{{Topic: "events", Partitions: []kmsg.ProduceRequestTopicPartition{{}}}}
	answer, err := r.RequestWith(c.ctx, client)
	c.must(err)
	p := answer.Topics[0].Partitions[0]
	if p.ErrorCode != kafka.TopicAuthorizationFailed || p.ErrorMessage == nil {
		t.Fatalf("error %d without a reason", p.ErrorCode)
	}
	named := regexp.MustCompile(`^group "prod" has no grant to produce to topic "events" of share "orders" \(.*: isthmus (.*)\)$`).FindStringSubmatch(*p.ErrorMessage)
	if named == nil {
		t.Fatalf("the error names no command: %s", *p.ErrorMessage)
	}
	c.operate(strings.Fields(named[1])...)
	c.produce(c.client("prod", kgo.RecordRetries(1000)), texts("events", "a")...)
}

// TestANewGrantWorksAtOnce: agents learn of a share from a heartbeat, and don't wait for the next regular one.
func TestANewGrantWorksAtOnce(t *testing.T) {
	t.Parallel()
	l := startControl(t, func(c *controlConfig) {
		c.Raft.Limits.Heartbeat, c.Raft.Limits.Lease, c.Raft.Limits.GapPatience = 2*timeout, 3*timeout, 4*timeout
	})
	l.operate("grant", "create", "--group", "other", "--access", "fetch")
	l.operate("topic", "create", "events")
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	l.operate("grant", "create", "--group", "prod", "--access", "produce")
	l.operate("grant", "create", "--group", "analytics", "--access", "fetch")
	if code, _, stderr := l.produceLines("prod", "a\n", "events"); code != 0 {
		t.Fatal(stderr)
	}
	if got := l.consume("events"); got != "a\n" {
		t.Errorf("read %q", got)
	}
}
