//go:build e2e

package e2e

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/testcache"
)

// driver is a client library, with the command line that all drivers in internal/test/e2e/clients have:
//
//	driver version
//	driver produce --bootstrap B --topic T --count N --codec C --size BYTES --tag TAG ...
//	driver consume --bootstrap B --topic T --count N [--group G] [--stay true] ...
//	driver seek    --bootstrap B --topic T --count N --timestamp MS
//
// A driver prints a JSON line for each event. Its exit code is 0 even if the client got errors.
type driver struct {
	path             string
	library, version string
}

// line is one line of a driver's standard output: an event, or a record that was read.
type line struct {
	Event   string
	Code    int
	Name    string
	Message string

	Partitions []int32

	Partition int32
	Offset    int64
	Key       string
	Value     string // without its padding
	Size      int
	Timestamp int64

	Acked, Failed, Read int
}

func (l line) String() string {
	if l.Event == "error" {
		return fmt.Sprintf("error %d %s: %s", l.Code, l.Name, l.Message)
	}
	text, err := json.Marshal(l)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// openDriver opens the driver of a library and gets the library's version.
func openDriver(t *testing.T, name string) driver {
	t.Helper()
	installOnDemand(t, name)
	path := testcache.Path("clients", name, "driver")
	out, err := exec.Command(path, "version").Output()
	if err != nil {
		t.Fatalf("%s version: %v: run scripts/clients/%s.sh", path, err, name)
	}
	library, version, ok := strings.Cut(strings.TrimSpace(string(out)), " ")
	if !ok || strings.ContainsAny(version, " \n") {
		t.Fatalf("%s version printed %q, want a name and a version", path, out)
	}
	return driver{path: path, library: library, version: version}
}

// environment is that of scripts/e2e.sh, before any test has changed it.
var environment = os.Environ()

// installOnDemand installs a program that scripts/e2e.sh has left out. Its script takes a lock, and does nothing the second time.
func installOnDemand(t *testing.T, name string) {
	t.Helper()
	if !slices.Contains(strings.Fields(os.Getenv("ISTHMUS_E2E_ON_DEMAND")), name) {
		return
	}
	script := exec.Command("nice", "-n", "19", "scripts/clients/"+name+".sh") // other tests are running
	script.Dir, script.Env = root, environment
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("scripts/clients/%s.sh: %v:\n%s", name, err, tail(string(out), 60))
	}
}

// driverRun is one run of a driver.
type driverRun struct {
	t    *testing.T
	args []string
	cmd  *exec.Cmd
	in   io.Writer     // its standard input
	log  string        // its standard error
	done chan struct{} // closed when the driver has ended

	mu    sync.Mutex
	lines []line
	err   error
}

// start runs a driver. If it is still running at the end of the test, it is killed.
func (d driver) start(t *testing.T, args ...string) *driverRun {
	t.Helper()
	c := &driverRun{t: t, args: args, log: filepath.Join(t.TempDir(), "driver.log"), done: make(chan struct{})}
	log, err := os.Create(c.log)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	c.cmd = exec.Command(d.path, args...)
	c.cmd.Stderr = log
	c.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // to signal both a wrapper and its program
	out, err := c.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if c.in, err = c.cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	if err := c.cmd.Start(); err != nil {
		t.Fatalf("start %s: %v", d.path, err)
	}
	go c.listen(out)
	t.Cleanup(func() {
		select {
		case <-c.done:
		default:
			syscall.Kill(-c.cmd.Process.Pid, syscall.SIGKILL)
			<-c.done
		}
		if t.Failed() {
			c.show()
		}
	})
	return c
}

func (c *driverRun) listen(out io.Reader) {
	defer close(c.done)
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var l line
		err := json.Unmarshal(lines.Bytes(), &l)
		c.mu.Lock()
		if err != nil && c.err == nil {
			c.err = fmt.Errorf("the driver printed %q: %w", lines.Text(), err)
		}
		c.lines = append(c.lines, l)
		c.mu.Unlock()
	}
	err := c.cmd.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err == nil && lines.Err() != nil {
		c.err = fmt.Errorf("read the driver's lines: %w", lines.Err())
	}
	if c.err == nil && err != nil {
		c.err = fmt.Errorf("the driver ended with %w", err)
	}
}

// show prints the end of a driver's output.
func (c *driverRun) show() {
	log, err := os.ReadFile(c.log)
	if err != nil {
		log = []byte(err.Error())
	}
	var said strings.Builder
	all := c.said()
	for _, l := range all[max(0, len(all)-15):] {
		fmt.Fprintln(&said, l)
	}
	c.t.Logf("driver %s\nits last lines of %d:\n%sits log:\n%s", strings.Join(c.args, " "), len(all), said.String(), tail(string(log), 40))
}

// said returns all lines so far.
func (c *driverRun) said() []line {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.lines)
}

// wait waits until the driver has ended by itself.
func (c *driverRun) wait() []line {
	c.t.Helper()
	select {
	case <-c.done:
	case <-time.After(2 * timeout):
		c.t.Fatalf("driver %s has not ended after %s", strings.Join(c.args, " "), 2*timeout)
	}
	if c.err != nil {
		c.t.Fatalf("driver %s: %v", strings.Join(c.args, " "), c.err)
	}
	return c.said()
}

// terminate sends SIGTERM to the driver, as an orchestrator does, and waits until it has ended.
func (c *driverRun) terminate() []line {
	c.t.Helper()
	if err := syscall.Kill(-c.cmd.Process.Pid, syscall.SIGTERM); err != nil {
		c.t.Fatalf("terminate driver %s: %v", strings.Join(c.args, " "), err)
	}
	return c.wait()
}

// run runs a driver until it ends.
func (d driver) run(t *testing.T, args ...string) []line {
	t.Helper()
	return d.start(t, args...).wait()
}

// events returns the lines with one type of event; "" means records.
func events(lines []line, kind string) []line {
	var found []line
	for _, l := range lines {
		if l.Event == kind {
			found = append(found, l)
		}
	}
	return found
}

// unsupported returns the driver's message that its library doesn't have a feature, or "".
func unsupported(lines []line) string {
	for _, l := range events(lines, "unsupported") {
		return l.Message
	}
	return ""
}

// held returns the partitions that a member of a consumer group has, from its events.
func held(lines []line) []int32 {
	has := make(map[int32]bool)
	for _, l := range lines {
		for _, p := range l.Partitions {
			switch l.Event {
			case "assigned":
				has[p] = true
			case "revoked":
				delete(has, p)
			}
		}
	}
	var all []int32
	for p := range has {
		all = append(all, p)
	}
	slices.Sort(all)
	return all
}

func numbered(name string, number int) string { return name + "-" + strconv.Itoa(number) }
