package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/creack/pty"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/term"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/overview"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// status runs isthmus status, and returns its exit code and report.
func (l *testCluster) status(args ...string) (code int, r overview.Report) {
	l.t.Helper()
	code, stdout, stderr := command(l.t, append([]string{"status", "--control", l.controlAddr(), "--output", "json"}, args...)...)
	if err := json.Unmarshal([]byte(stdout), &r); err != nil {
		l.t.Fatalf("isthmus status: exit code %d, %v\n%s%s", code, err, stdout, stderr)
	}
	return code, r
}

// TestStatusOfACluster: a cluster in use is all right, and status, health and top agree on what it does.
func TestStatusOfACluster(t *testing.T) {
	t.Parallel()
	l := startTestCluster(t)
	l.create("events", 2)
	producer := l.client("prod")
	reader := l.client("analytics", kgo.ConsumeTopics("events"), kgo.ConsumerGroup("dash\x1b[31mboard"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	eventually.Succeeds(t, "throughput in both directions", func() error {
		l.produce(producer, texts("events", numbered("event", 50)...)...)
		l.poll(reader, 50)
		if err := reader.CommitUncommittedOffsets(l.ctx); err != nil {
			return err
		}
		_, r := l.status()
		if r.Throughput == nil || r.Throughput.BytesIn == 0 || r.Throughput.RecordsOut == 0 {
			return fmt.Errorf("throughput %+v", r.Throughput)
		}
		return nil
	})
	l.produce(producer, texts("events", numbered("more", 3)...)...)

	code, r := l.status("--strict")
	if code != 0 || r.State != overview.OK || len(r.Findings) > 0 || r.Leader == "" {
		t.Errorf("a healthy cluster: exit code %d, state %s, %+v", code, r.State, r.Findings)
	}
	if len(r.Agents) != 4 || len(r.Groups) != 2 || r.Groups[0].Agents != 2 || r.Groups[1].Throughput.BytesIn == 0 {
		t.Errorf("agents %+v in groups %+v", r.Agents, r.Groups)
	}
	if len(r.TopicList) != 1 || r.TopicList[0].StoredBytes == 0 || r.TopicList[0].Throughput.BytesIn == 0 || len(r.Shares) != 1 || r.Shares[0].StoredBytes == 0 {
		t.Errorf("topics %+v, shares %+v", r.TopicList, r.Shares)
	}
	if len(r.ConsumerGroups) != 1 || !r.ConsumerGroups[0].Members || r.ConsumerGroups[0].Lag != 3 {
		t.Errorf("consumer groups %+v", r.ConsumerGroups)
	}
	for _, args := range [][]string{{"status"}, {"top"}, {"top", "--once"}} { // standard output is no terminal
		screen := l.operate(args...)
		for _, want := range []string{"prod", "analytics", `dash\x1b[31mboard`, "events", "/s in"} {
			if !strings.Contains(screen, want) {
				t.Errorf("isthmus %v lacks %q:\n%s", args, want, screen)
			}
		}
	}
	if moves := l.operate("top", "--output", "json"); !strings.Contains(moves, `"consumer_groups":[{"name":"dash`) || strings.Contains(moves, `"findings"`) {
		t.Errorf("isthmus top --output json: %s", moves)
	}
	if line := l.operate("health"); !strings.HasPrefix(line, "ok: node ") || strings.Count(line, "\n") != 1 {
		t.Errorf("isthmus health: %q", line)
	}
	if !strings.Contains(l.operate("control", "status"), "incarnation 1") {
		t.Error("isthmus control status has changed")
	}
}

// TestStatusFindsProblems: agents that are gone are a problem, and the exit code says so.
func TestStatusFindsProblems(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	l := startControlAlone(t, dir, "file://"+filepath.Join(dir, "bucket"))
	code, r := l.status()
	if code != 1 || r.State != overview.Problem || len(r.Findings) != 1 || r.Findings[0].Kind != overview.KindNoAgents {
		t.Errorf("without agents: exit code %d, %+v", code, r.Findings)
	}
	code, stdout, stderr := command(t, "status", "--control", l.controlAddr())
	if code != 1 || !strings.Contains(stdout, "PROBLEM  no agent runs") || !strings.Contains(stderr, "1 problem") {
		t.Errorf("without agents: exit code %d\n%s%s", code, stdout, stderr)
	}
}

// TestStatusWithoutControlPlane: the commands fail within seconds, and say what they tried.
func TestStatusWithoutControlPlane(t *testing.T) {
	t.Parallel()
	closed := faultnet.Closed(t)
	silent, err := net.Listen("tcp", freeport.Of(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = silent.Close() })
	for _, name := range []string{"status", "health", "top"} {
		refusal(t, 1, []string{name, "--control", closed}, closed, "is it running?")
	}
	refusal(t, 1, []string{"health", "--control", silent.Addr().String(), "--timeout", "500ms"}, "did not answer within 500ms")
	refusal(t, 2, []string{"top", "--control", closed, "--interval", "1ms"}, "at least 500ms")
	refusal(t, 2, []string{"health", "--timeout", "0s"}, "--timeout")
}

// TestHealthOfAProcess: with --http, health asks an agent or a control node, however its address is written.
func TestHealthOfAProcess(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	address := freeport.Of(t)
	l := startControlAlone(t, dir, "file://"+filepath.Join(dir, "bucket"), func(c *controlConfig) { c.HTTP = address })
	http1 := freeport.Of(t)
	l.addAgent("a", "g", rolesOf("fetch"), func(c *agent.Config) { c.HTTP = http1 })
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	for _, written := range []string{address, http1, "http://" + http1, "http://" + address + "/healthz", ":" + port, port, "0.0.0.0:" + port} {
		code, stdout, stderr := command(t, "health", "--http", written)
		if code != 0 || !strings.HasPrefix(stdout, "ok: http://") || strings.Count(stdout, "\n") != 1 {
			t.Errorf("health --http %s: exit code %d, %q %s", written, code, stdout, stderr)
		}
	}
	code, stdout, stderr := command(t, calledAs([]string{"/usr/local/bin/healthcheck", "http://" + address + "/readyz"})...)
	if code != 0 {
		t.Errorf("healthcheck: exit code %d, %s%s", code, stdout, stderr)
	}
	waiting := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprintln(w, "waiting for \x1b[2J\nmore")
	}))
	t.Cleanup(waiting.Close)
	refusal(t, 1, []string{"health", "--http", waiting.URL}, "503", `waiting for \x1b[2J`)
	refusal(t, 1, []string{"health", "--http", faultnet.Closed(t)}, "refused")
	for _, wrong := range []string{"localhost", "ftp://a/", "a:b", "http://", "1.2.3.4:99999"} {
		refusal(t, 2, []string{"health", "--http", wrong}, "--http")
	}
}

// TestTopInATerminal: top draws on a terminal, reads keys, follows the size, and leaves the terminal as it was.
func TestTopInATerminal(t *testing.T) {
	t.Parallel()
	l := startTestCluster(t)
	l.create("events", 1)
	for name, end := range map[string]func(user *terminalUser){
		"q":         func(u *terminalUser) { u.press("q") },
		"ctrl-c":    func(u *terminalUser) { u.press("\x03") },
		"interrupt": func(u *terminalUser) { u.interrupt() },
	} {
		t.Run(name, func(t *testing.T) {
			u := l.top(t, "--interval", "500ms")
			u.sees("TOPIC", "events", "AGENT", "q quit")
			u.press("t")
			u.sees("TOPIC")
			u.resize(40, 10)
			u.sees("o out, n n…")
			end(u)
			if err := <-u.ended; err != nil {
				t.Errorf("top ends with %v", err)
			}
			u.sees("\x1b[?1049l")
			if after, err := term.GetState(int(u.tty.Fd())); err != nil || fmt.Sprint(*after) != fmt.Sprint(*u.before) {
				t.Errorf("the terminal is not as before: %v, %v, %v", *after, *u.before, err)
			}
		})
	}
}

// terminalUser runs a command in a terminal, and sees what it draws.
type terminalUser struct {
	t         *testing.T
	tty, user *os.File
	before    *term.State
	interrupt context.CancelFunc
	ended     chan error
	drawn     lockedBuffer
	from      int // what was drawn before the last action does not count
}

// top runs isthmus top in a terminal of 80x24.
func (l *testCluster) top(t *testing.T, args ...string) *terminalUser {
	t.Helper()
	u := &terminalUser{t: t, ended: make(chan error, 1)}
	var err error
	if u.user, u.tty, err = pty.Open(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = u.user.Close() // ends the reads of both sides
		_ = u.tty.Close()
	})
	u.resize(80, 24)
	if u.before, err = term.GetState(int(u.tty.Fd())); err != nil {
		t.Fatal(err)
	}
	go func() { _, _ = io.Copy(&u.drawn, u.user) }() // ends with an error when the terminal is closed
	var ctx context.Context
	ctx, u.interrupt = context.WithCancel(l.ctx)
	t.Cleanup(u.interrupt)
	root := newRoot()
	root.SetArgs(append([]string{"top", "--control", l.controlAddr()}, args...))
	root.SetIn(u.tty)
	root.SetOut(u.tty)
	root.SetErr(io.Discard)
	go func() { u.ended <- root.ExecuteContext(ctx) }()
	return u
}

func (u *terminalUser) press(key string) {
	u.t.Helper()
	u.from = len(u.drawn.String())
	if _, err := u.user.WriteString(key); err != nil {
		u.t.Fatal(err)
	}
}

func (u *terminalUser) resize(columns, rows uint16) {
	u.t.Helper()
	u.from = len(u.drawn.String())
	if err := pty.Setsize(u.user, &pty.Winsize{Cols: columns, Rows: rows}); err != nil {
		u.t.Fatal(err)
	}
}

// sees waits until all of the words were drawn since the last action.
func (u *terminalUser) sees(words ...string) {
	u.t.Helper()
	for _, word := range words {
		eventually.True(u.t, fmt.Sprintf("the terminal shows %q", word), func() bool { return strings.Contains(u.drawn.String()[u.from:], word) })
	}
}
