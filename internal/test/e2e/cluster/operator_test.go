//go:build e2e

package cluster

import (
	"encoding/json"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/control/client"
)

// TestTextStaysText: what agents and clients call themselves neither acts on an operator's terminal nor forges a line or a column.
func TestTextStaysText(t *testing.T) {
	t.Parallel()
	const chosen, shown = "x\x1b[2J\u009b\u202e\t\nforged", `x\x1b[2J\u009b\u202e\t\nforged`
	l := startControl(t, func(c *controlConfig) {
		c.Raft.Limits.Lease, c.Raft.Limits.GapPatience = lifetime, 2*lifetime // one session sends no heartbeats
	})
	l.addAgent("both", "prod", rolesOf("produce", "fetch"))
	l.create("news", 1)

	config := client.Default()
	config.Addrs = []string{l.controlAddr()}
	c, err := client.Dial(config, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	offsets := kadm.Offsets{}
	offsets.AddOffset("news", 0, 0, -1)
	if err := l.admin("prod").CommitAllOffsets(l.ctx, chosen, offsets); err != nil {
		t.Fatal(err)
	}
	if _, _, err := l.client("prod", kgo.TransactionalID(chosen)).ProducerID(l.ctx); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Login(l.ctx, client.LoginRequest{Agent: chosen, Group: "odd", Roles: []string{"produce"}, Zone: chosen, KafkaAddress: chosen, Version: chosen}); err != nil {
		t.Fatal(err)
	}
	var agents []client.Agent
	if err := json.Unmarshal([]byte(l.operate("session", "list", "--group", "odd", "--output", "json")), &agents); err != nil || len(agents) != 1 || agents[0].Zone != chosen {
		t.Errorf("in JSON: %+v, %v", agents, err)
	}

	for _, args := range [][]string{
		{"session", "list"}, {"control", "status"}, {"status"}, {"top"}, {"audit"}, {"consumer-group", "list"}, {"transaction", "list"},
		{"transaction", "describe", chosen}, {"transaction", "describe", "\x1b[2J"},
	} {
		for _, format := range []string{"table", "json"} {
			_, stdout, stderr := command(t, slices.Concat(args, []string{"--control", l.controlAddr(), "--output", format})...)
			all := stdout + stderr
			if strings.ContainsFunc(all, func(r rune) bool { return r != '\n' && !strconv.IsPrint(r) }) || strings.Contains(all, "\nforged") {
				t.Errorf("%q as %s prints %q", args, format, all)
			}
			if format == "table" && slices.Contains(args, "list") && !strings.Contains(stdout, shown) {
				t.Errorf("%q does not show the name: %q", args, all)
			}
		}
	}
}
