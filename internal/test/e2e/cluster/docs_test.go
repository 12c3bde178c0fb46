//go:build e2e

package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// tours are the pages that a new user follows from top to bottom. Nothing is prepared for their commands.
var tours = []string{"docs/use/topics.md"}

// apart are the sections that readers follow without the rest of their page, so each gets a cluster of its own.
var apart = []string{
	"Kafka's admin tools", "Consoles for Apache Kafka", "Compacted topics", "Erase records", "Queues", "Invitations", "Query engines",
	"Upgrade", "Networking", "Replace a node", "Without a disk", "Lost quorum", "Lost control plane", "Another region", "Back up and roll back",
	"Missing objects", "Access to tables", "The console", "OpenTelemetry", "Revocation", "Access review", "Audit log", "Rights of people",
	"Access to the console", "ACLs", "Security test", "Faults",
}

// TestCommandsOfTheDocs runs the commands of each page in their order, in a new playground unless the page starts its own cluster.
// A command must succeed, or fail if its comment says "refused" or its output shows an error. Commands that need a cloud, another
// machine or a value from the reader are not run; a test of package root checks their names and flags. go test -v lists both kinds.
func TestCommandsOfTheDocs(t *testing.T) {
	t.Parallel()
	pages, err := docpage.All(os.DirFS(repository))
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range pages {
		own := []string{
			schemasPage, mirrorsPage, "docs/use/from-kafka.md", "docs/use/guests.md", "docs/start/two-accounts.md", "docs/operate/aws.md",
			"docs/operate/failover.md", "docs/operate/failover-mirrors.md", gettingStarted,
		}
		if strings.HasPrefix(page, "examples/") || slices.Contains(own, page) {
			continue // each sets up a cluster of its own, and has its own test
		}
		parts := map[string][]docpage.Command{page: nil}
		for _, c := range docpage.Commands(readPage(t, page)) {
			if page == "README.md" && c.Section == readmeExample {
				continue // TestReadmeSharesATopic runs it
			}
			name := page
			if slices.Contains(apart, c.Section) {
				name += " " + c.Section // the name becomes a part of a bucket's URL, which can't have a #
			}
			parts[name] = append(parts[name], c)
		}
		for name, commands := range parts {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				r := newPageReader(t, slices.Contains(tours, name))
				for _, c := range commands {
					r.follow(c)
				}
				if r.tour && r.followed < 8 {
					t.Errorf("only %d commands were run", r.followed)
				}
			})
		}
	}
}

// pageReader types the commands of a page into a shell. The addresses and folders of the page become free ones.
type pageReader struct {
	t          *testing.T
	tour       bool
	dir        string
	env        []string
	addresses  map[string]string
	playground *docServer
	cluster    bool     // a playground or a control plane runs
	left       []string // contexts of clusters elsewhere
	prepared   []string // prerequisites that were run
	followed   int
}

// docServer is a command that runs until it is stopped.
type docServer struct {
	output lockedBuffer
	stop   func()
}

const (
	usualControl = "127.0.0.1:7400"
	usualKafka   = "127.0.0.1:9092"
)

func newPageReader(t *testing.T, tour bool) *pageReader {
	r := &pageReader{t: t, tour: tour, dir: t.TempDir(), addresses: map[string]string{}}
	if err := os.Symlink(programPath(), filepath.Join(r.dir, "isthmus")); err != nil { // pages also run ./isthmus
		t.Fatal(err)
	}
	r.env = []string{
		"PATH=" + r.dir + ":" + os.Getenv("PATH"), "HOME=" + r.dir, "TMPDIR=" + r.dir,
		"AWS_EC2_METADATA_DISABLED=true", "GCE_METADATA_HOST=127.0.0.1:1",
	}
	return r
}

var (
	loopbackAddress = regexp.MustCompile(`(127\.0\.0\.1|localhost):\d+`)
	throughJQ       = regexp.MustCompile(`\| jq .*`) // which tests don't need
	benchTime       = regexp.MustCompile(`--for \S+`)
	contextUsed     = regexp.MustCompile(`(?:--context|context \w+) (\S+)`)
	aside           = regexp.MustCompile(`(?m)^(waiting|note:).*\n`)
)

func (r *pageReader) follow(c docpage.Command) {
	r.t.Helper()
	text, path := throughJQ.ReplaceAllString(c.Text, ""), ""
	var args []string
	for _, words := range docpage.Programs(text) {
		if words[0] == "isthmus" {
			path, args = commandPath(r.t, words), words
		}
	}
	named := contextUsed.FindStringSubmatch(text)
	inStory := r.tour && (path == "why" || path == "revoke") // other pages don't create the groups that these name
	if (!runsHere(r.t, text) && !inStory) || (named != nil && slices.Contains(r.left, named[1])) {
		if path == "context create" && named != nil {
			r.left = append(r.left, named[1])
		}
		if path != "" {
			r.t.Logf("not run: %s", c.Text)
		}
		return
	}
	r.t.Logf("run: %s", c.Text)
	r.followed++
	text = strings.ReplaceAll(text, "/tmp/", r.dir+"/")
	serves := slices.Contains([]string{"playground", "control", "agent"}, path) && !slices.Contains(args, "--print-config") && !slices.Contains(args, "--help")
	if !r.cluster && !offline.MatchString(path) && (!serves || path == "agent") {
		r.serve("isthmus playground", "playground")
	}
	if !r.tour {
		r.prepare(text)
	}
	if serves {
		r.serve(strings.TrimSuffix(text, "&"), path)
		return
	}
	duration := time.Second // of a benchmark
	check := func() error {
		output, err := r.shell(benchTime.ReplaceAllString(text, fmt.Sprintf("--for %v --warmup 0s", duration))).CombinedOutput()
		switch exit := new(exec.ExitError); {
		case c.Refused() && (!errors.As(err, &exit) || exit.ExitCode() != 1):
			return fmt.Errorf("the page says that it is refused, but its exit code is not 1:\n%s", output)
		case !c.Refused() && err != nil:
			return fmt.Errorf("%w:\n%s", err, output)
		case path == "consume" && c.Shown != "" && !c.Refused() && withoutTimes(aside.ReplaceAllString(string(output), "")) != withoutTimes(c.Shown):
			return fmt.Errorf("it prints\n%s\nand the page shows\n%s", output, c.Shown)
		}
		return nil
	}
	what := fmt.Sprintf("line %d: %s", c.Line, c.Text)
	if slices.Contains([]string{"produce", "consume", "health", "status"}, path) { // agents learn of a grant, and get ready, a moment later
		eventually.Succeeds(r.t, what, check)
		return
	}
	err := check()
	for err != nil && strings.Contains(err.Error(), benchTooShort) && duration < timeout/2 {
		duration *= 2
		err = check()
	}
	if err != nil {
		r.t.Fatalf("%s: %v", what, err)
	}
}

func withoutTimes(output string) string {
	return strings.TrimSpace(regexp.MustCompile(`\d{4}-\S+Z|\d{13}`).ReplaceAllString(output, ""))
}

// prerequisites create what an example outside a tour takes for granted. They fail if it exists, and then the example doesn't.
var prerequisites = []struct {
	in     *regexp.Regexp
	create string
}{
	{regexp.MustCompile(`isthmus (?:share (?:alter|describe|delete)|(?:grant|topic|binding) .*--shares?) (\S+)`), "isthmus share create $1 --bucket file://$$PWD/$1"},
	{regexp.MustCompile(`isthmus (?:topic (?:describe|alter|trim|delete)|access|consume|produce|recover) (\S+)`), "isthmus topic create $1"},
	{regexp.MustCompile(`isthmus topic undelete (\S+)`), "isthmus topic create $1; isthmus topic delete $1"},
	{regexp.MustCompile(`isthmus group alter (\S+)`), "isthmus group create $1"},
	{regexp.MustCompile(`isthmus binding create`), "isthmus binding create reader --uri spiffe://isthmus/admin/reader --admin"},
	{regexp.MustCompile(`isthmus apply .*-(?:f|-file) (bindings\.yaml)`), "echo 'groups: [{name: example}]' > $1"},
	{regexp.MustCompile(`isthmus cost .*--prices (\S+)`), "isthmus cost prices > $1"},
	{regexp.MustCompile(`isthmus agent .*--config (\S+)`), "echo '{group: example, roles: [fetch]}' > $1"},
	{regexp.MustCompile(`isthmus agent .*--source \S+=(\S+\.yaml)`), "echo 'kafka: {brokers: [127.0.0.1:1], topics: [orders]}' > $1"},
}

func (r *pageReader) prepare(text string) {
	r.t.Helper()
	if strings.Contains(text, "isthmus binding") && !slices.Contains(r.env, "ISTHMUS_LOGIN=mtls") {
		// The first binding ends the access of callers without an identity.
		admin := filepath.Join(r.dir, "admin")
		succeeds(r.t, "control", "admin-cert", "--data-dir", filepath.Join(r.dir, "data", "control"), "--out", admin, "--name", "reader")
		r.env = append(r.env, "ISTHMUS_LOGIN=mtls", "ISTHMUS_CONTROL_CA="+admin+"/ca.crt", "ISTHMUS_LOGIN_CERT="+admin+"/admin.crt", "ISTHMUS_LOGIN_KEY="+admin+"/admin.key")
	}
	for _, p := range prerequisites {
		if found := p.in.FindStringSubmatchIndex(text); found != nil {
			line := string(p.in.ExpandString(nil, p.create, text, found))
			if slices.Contains(r.prepared, line) && !strings.Contains(line, "delete") {
				continue
			}
			r.prepared = append(r.prepared, line)
			if output, err := r.shell(line).CombinedOutput(); err != nil {
				r.t.Logf("before it, %s: %v: %s", line, err, output)
			}
		}
	}
}

// address returns the address that stands for one of the page.
func (r *pageReader) address(written string) string {
	written = strings.Replace(written, "localhost", "127.0.0.1", 1)
	if r.addresses[written] == "" {
		r.addresses[written] = freeport.Of(r.t)
	}
	return r.addresses[written]
}

func (r *pageReader) shell(line string) *exec.Cmd {
	// Not the test's context, which ends before the servers are stopped.
	ctx, cancel := context.WithTimeout(context.Background(), lifetime)
	r.t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, "sh", "-c", loopbackAddress.ReplaceAllStringFunc(line, r.address))
	cmd.Dir, cmd.WaitDelay = r.dir, time.Second
	cmd.Env = append(slices.Clone(r.env), "ISTHMUS_CONTROL="+r.address(usualControl), "ISTHMUS_BROKERS="+r.address(usualKafka))
	return cmd
}

// serve starts a playground, a control node or an agent, and waits until it is ready.
func (r *pageReader) serve(line, kind string) {
	r.t.Helper()
	if kind != "agent" && r.playground != nil {
		r.playground.stop()
		r.playground, r.addresses = nil, map[string]string{}
	}
	r.cluster = true
	server := map[string]struct {
		ready    string
		defaults []string
	}{
		"playground": {"Ctrl-C stops it", []string{"--kafka", "--dir data"}},
		"control":    {"control node is up", []string{"--listen " + usualControl, "--http"}},
		"agent":      {"agent serves", []string{"--kafka " + usualKafka, "--gossip", "--http"}},
	}[kind]
	r.addresses["127.0.0.1:0"] = "127.0.0.1:0"
	for _, option := range server.defaults {
		flag, _, valued := strings.Cut(option, " ")
		if !valued || (kind == "agent" && r.playground != nil) { // a playground has the usual port
			option = flag + " 127.0.0.1:0"
		}
		if !strings.Contains(line, flag) {
			line += " " + option
		}
	}
	s, cmd, ended := &docServer{}, r.shell("exec "+line), make(chan struct{})
	cmd.Stdout, cmd.Stderr = &s.output, &s.output
	if err := cmd.Start(); err != nil {
		r.t.Fatal(err)
	}
	var result error
	go func() {
		result = cmd.Wait()
		close(ended)
	}()
	s.stop = func() {
		if err := cmd.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
			r.t.Error(err)
		}
		<-ended
	}
	r.t.Cleanup(s.stop)
	eventually.True(r.t, line+" is ready", func() bool {
		select {
		case <-ended:
			r.t.Fatalf("%s: %v\n%s", line, result, s.output.String())
		default:
		}
		return strings.Contains(s.output.String(), server.ready)
	})
	if kind == "playground" {
		r.playground = s
		r.learnAddresses(s.output.String())
	}
}

// learnAddresses reads from a playground's greeting where its control plane and its agents are.
func (r *pageReader) learnAddresses(greeting string) {
	r.addresses[usualControl] = regexp.MustCompile(`control plane +(\S+)`).FindStringSubmatch(greeting)[1]
	for i, agent := range regexp.MustCompile(`(?m)^(?:bootstrap\.servers=|  \S+ +)(127\.0\.0\.1:\d+)$`).FindAllStringSubmatch(greeting, -1) {
		r.addresses["127.0.0.1:"+strconv.Itoa(9092+i)] = agent[1]
	}
	for _, actual := range loopbackAddress.FindAllString(greeting, -1) {
		r.addresses[actual] = actual // for the commands of the greeting itself
	}
}
