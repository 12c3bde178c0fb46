//go:build e2e

package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/creack/pty"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/term"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// status runs isthmus status, and returns its exit code and report.
func (l *testCluster) status(args ...string) (code int, r statusReport) {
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
	unread := 0
	eventually.Succeeds(t, "a healthy cluster with throughput in both directions", func() error {
		l.produce(producer, texts("events", numbered("event", 50)...)...)
		l.poll(reader, unread+50)
		committed := reader.CommitUncommittedOffsets(l.ctx)
		unread = 3
		l.produce(producer, texts("events", numbered("more", unread)...)...)
		code, r := l.status("--strict")
		switch {
		case r.Throughput == nil || r.Throughput.BytesIn == 0 || r.Throughput.RecordsOut == 0:
			return fmt.Errorf("throughput %+v", r.Throughput)
		case code != 0 || r.State != "ok" || len(r.Findings) > 0 || r.Leader == "":
			return fmt.Errorf("exit code %d, state %s, %+v", code, r.State, r.Findings)
		case len(r.Agents) != 4 || len(r.Groups) != 2 || r.Groups[0].Agents != 2 || r.Groups[1].Throughput.BytesIn == 0:
			return fmt.Errorf("agents %+v in groups %+v", r.Agents, r.Groups)
		case len(r.TopicList) != 1 || r.TopicList[0].StoredBytes == 0 || r.TopicList[0].Throughput.BytesIn == 0 || len(r.Shares) != 1 || r.Shares[0].StoredBytes == 0:
			return fmt.Errorf("topics %+v, shares %+v", r.TopicList, r.Shares)
		case len(r.ConsumerGroups) != 1 || !r.ConsumerGroups[0].Members || r.ConsumerGroups[0].Lag != 3:
			return fmt.Errorf("consumer groups %+v", r.ConsumerGroups)
		}
		return committed
	})
	for _, args := range [][]string{{"status", "--verbose"}, {"top"}, {"top", "--once"}} { // standard output is no terminal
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
	if line := l.operate("health", "--timeout", timeout.String()); !strings.HasPrefix(line, "ok: node ") || strings.Count(line, "\n") != 1 {
		t.Errorf("isthmus health: %q", line)
	}
	if !strings.Contains(l.operate("control", "status"), "incarnation 1") {
		t.Error("isthmus control status has changed")
	}
}

// TestStatusFindsProblems: agents that are gone are a problem, and the exit code says so.
func TestStatusFindsProblems(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	code, r := l.status()
	if code != 1 || r.State != "problem" || len(r.Findings) != 1 || r.Findings[0].Kind != "no_agents" {
		t.Errorf("without agents: exit code %d, %+v", code, r.Findings)
	}
	code, stdout, stderr := command(t, "status", "--control", l.controlAddr())
	if code != 1 || !strings.Contains(stdout, "✗ no agent is connected") || !strings.Contains(stdout, "1 problem") {
		t.Errorf("without agents: exit code %d\n%s%s", code, stdout, stderr)
	}
}

// keylessStore fails all uploads while its key is disabled.
type keylessStore struct {
	objstore.Store
	disabled *atomic.Bool
}

func (s keylessStore) Clock(ctx context.Context) (time.Time, error) {
	return objstore.Clock(ctx, s.Store)
}

func (s keylessStore) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error {
	if s.disabled.Load() {
		return objstore.Invalid("put", key, errors.New("status 400 KMS.DisabledException"))
	}
	return s.Store.PutNew(ctx, key, body, crc32c)
}

// TestStatusQuotesAFailingBucket: uploads that fail are a problem, for agents and for the journal, even after the producer has given up.
// A group that has never started is none.
func TestStatusQuotesAFailingBucket(t *testing.T) {
	t.Parallel()
	var disabled atomic.Bool
	opener := func(ctx context.Context, url string, by open.Access) (objstore.Store, error) {
		store, err := open.With(ctx, url, by)
		return keylessStore{store, &disabled}, err
	}
	l := startControl(t, func(c *controlConfig) { c.deps.Open = opener })
	l.changeDeps = func(_ string, d *agent.Deps) { d.Open = opener }
	for _, group := range []string{"prod", "later"} {
		l.operate("group", "create", group)
		l.operate("grant", "create", "--group", group, "--access", "produce")
	}
	l.addAgent("a", "prod", rolesOf("produce"))
	l.create("events", 1)
	producer := l.client("prod")
	l.produce(producer, texts("events", "before")...)
	if code, _, notes := command(t, "status", "--control", l.controlAddr()); code != 0 || !strings.Contains(notes, "group later has not started an agent yet") {
		t.Errorf("with a group that has never started: exit code %d, %s", code, notes)
	}

	disabled.Store(true)
	created := make(chan struct{}) // once the journal is a second behind, the answer waits until the bucket works again
	go func() {
		defer close(created)
		command(t, "topic", "create", "for-the-journal", "--control", l.controlAddr())
	}()
	defer func() { <-created }()
	producer.Produce(l.ctx, texts("events", "after")[0], nil)
	eventually.True(t, "an upload fails", func() bool { return metric(t, l.named("a"), "isthmus_produce_puts_total", "result", "invalid") > 0 })
	producer.Close()
	eventually.Succeeds(t, "two problems in the store's words", func() error {
		code, screen, _ := command(t, "status", "--control", l.controlAddr())
		if code != 1 || !strings.Contains(screen, "2 problems") || strings.Count(screen, "KMS.DisabledException") != 2 {
			return fmt.Errorf("exit code %d:\n%s", code, screen)
		}
		return nil
	})
	disabled.Store(false)
	eventually.True(t, "the problems end", func() bool { code, _ := l.status(); return code == 0 })
}

// TestHealthOfAProcess: with --http, health asks an agent or a control node, however its address is written.
func TestHealthOfAProcess(t *testing.T) {
	t.Parallel()
	address := freeport.Of(t)
	l := startControl(t, func(c *controlConfig) { c.HTTP = address })
	http1 := freeport.Of(t)
	l.addAgent("a", "g", rolesOf("fetch"), func(c *agent.Config) { c.HTTP = http1 })
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	for _, written := range []string{address, http1, "http://" + http1, "http://" + address + "/healthz", ":" + port, port, "0.0.0.0:" + port} {
		code, stdout, stderr := command(t, "health", "--http", written, "--timeout", timeout.String())
		if code != 0 || !strings.HasPrefix(stdout, "ok: http://") || strings.Count(stdout, "\n") != 1 {
			t.Errorf("health --http %s: exit code %d, %q %s", written, code, stdout, stderr)
		}
	}
	waiting := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprintln(w, "waiting for \x1b[2J\nmore")
	}))
	t.Cleanup(waiting.Close)
	refusal(t, 1, []string{"health", "--http", waiting.URL, "--timeout", timeout.String()}, "503", `waiting for \x1b[2J`)
	refusal(t, 1, []string{"health", "--http", faultnet.Closed(t)}, "refused")
	for _, wrong := range []string{"localhost", "ftp://a/", "a:b", "http://", "1.2.3.4:99999"} {
		refusal(t, 2, []string{"health", "--http", wrong}, "--http")
	}
}

// TestTopInATerminal: top draws on a terminal, reads keys, follows the size, and leaves the terminal as it was.
func TestTopInATerminal(t *testing.T) {
	t.Parallel()
	l := startSmallCluster(t)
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
			if code := u.wait(); code != 0 {
				t.Errorf("top exits with code %d: %s", code, u.stderr.String())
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
	*process
	tty, user *os.File
	before    *term.State
	drawn     lockedBuffer
	from      int // what was drawn before the last action does not count
}

// openTerminal opens a terminal of 80x24.
func openTerminal(t *testing.T) *terminalUser {
	t.Helper()
	u := &terminalUser{process: &process{t: t}}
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
	return u
}

// top runs isthmus top in a terminal.
func (l *testCluster) top(t *testing.T, args ...string) *terminalUser {
	t.Helper()
	u := openTerminal(t)
	cmd := isthmus(nil, append([]string{"top", "--control", l.controlAddr()}, args...)...)
	cmd.Stdin, cmd.Stdout = u.tty, u.tty
	u.process = start(t, cmd)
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
		eventually.True(u.t, fmt.Sprintf("the terminal shows %q", word), func() bool {
			drawn := u.drawn.String()[u.from:]
			return strings.Contains(drawn, word) || strings.Contains(strings.Join(strings.Fields(drawn), " "), word) // long notes are wrapped
		})
	}
}
