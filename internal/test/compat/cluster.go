package compat

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

const (
	waitLimit    = 2 * time.Minute // bounds every wait; no check depends on how long something took
	pollInterval = 50 * time.Millisecond
)

// cluster is a control plane, a produce-only and a fetch-only agent, each a separate process on loopback.
// All its files are in one folder. The bucket's URL leads through the working directory, so that the folder can be moved.
type cluster struct {
	program
	dir                string
	address            string // of the control plane
	produce, fetch     string // addresses for Kafka clients
	control, prod, ana *proc.Process
	running            []*proc.Process
}

const (
	bucketURL = "file:///proc/self/cwd/bucket"
	producing = "prod"
	consuming = "analytics"
)

// keyFile is the secrets key of the clusters that have one.
const keyFile = "key"

// The options that say where a control node keeps its state.
var (
	onDisk        = []string{"--data-dir", "control"}
	onDiskWithKey = []string{"--data-dir", "control", "--secrets-key", keyFile}
	diskless      = []string{"--diskless", "--secrets-key", keyFile}
)

// startCluster starts a cluster in a folder. If the folder already has one, it continues with that.
func startCluster(ctx context.Context, p program, dir string, storage []string, suspended ...string) (_ *cluster, err error) {
	c := &cluster{program: p, dir: dir}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.stop())
		}
	}()
	if err := os.MkdirAll(filepath.Join(dir, "bucket"), 0o755); err != nil {
		return nil, err
	}
	ports, err := freeport.Addresses(7)
	if err != nil {
		return nil, err
	}
	c.address, c.produce, c.fetch = ports[0], ports[1], ports[2]
	args := append([]string{"control", "--bucket", bucketURL, "--listen", c.address}, storage...)
	if c.control, err = c.start(ctx, "control", ports[3], args...); err != nil {
		return nil, err
	}
	if len(suspended) > 0 {
		if _, err := c.operator(ctx, "control resume --yes "+strings.Join(suspended, " ")); err != nil {
			return nil, err
		}
	}
	if c.prod, err = c.start(ctx, producing, ports[4], "agent", "--control", c.address, "--group", producing, "--roles", "produce",
		"--kafka", c.produce, "--gossip", ports[5]); err != nil {
		return nil, err
	}
	if c.ana, err = c.start(ctx, consuming, "", "agent", "--control", c.address, "--group", consuming, "--roles", "fetch",
		"--kafka", c.fetch, "--gossip", ports[6]); err != nil {
		return nil, err
	}
	return c, nil
}

// keepOffsets keeps the offsets in stored clusters, which are older than the default of 7 days. Versions without the option ignore it.
const keepOffsets = "ISTHMUS_OFFSETS_RETENTION=876000h"

// start starts a process and waits until it is ready. It finds an address for HTTP if none is given.
func (c *cluster) start(ctx context.Context, name, http string, args ...string) (*proc.Process, error) {
	if http == "" {
		free, err := freeport.Addresses(1)
		if err != nil {
			return nil, err
		}
		http = free[0]
	}
	p := &proc.Process{Name: name, HTTP: http, Log: filepath.Join(c.dir, name+".log")}
	cmd := exec.Command(c.path, append(args, "--http", http)...)
	cmd.Dir, cmd.Env = c.dir, environment(keepOffsets)
	if err := p.Start(cmd); err != nil {
		return nil, err
	}
	c.running = append(c.running, p)
	return p, p.Ready(ctx, waitLimit)
}

// stop stops the agents, then the control plane, and waits for each.
func (c *cluster) stop() error {
	var faults []error
	for _, p := range slices.Backward(c.running) {
		if err := p.Stop(waitLimit); err != nil {
			faults = append(faults, fmt.Errorf("%w\n%s", err, p.Tail(2000)))
		}
	}
	c.running = nil
	return errors.Join(faults...)
}

// page is an HTTP response.
type page struct {
	status int
	kind   string // its content type, without parameters
	body   string
}

func get(ctx context.Context, address, path string) (page, error) {
	return ask(ctx, http.MethodGet, address, path)
}

func ask(ctx context.Context, method, address, path string) (page, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+address+path, nil)
	if err != nil {
		return page{}, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return page{}, err
	}
	defer response.Body.Close()
	kind, _, _ := strings.Cut(response.Header.Get("Content-Type"), ";")
	if kind == "text/event-stream" { // it may never end
		return page{status: response.StatusCode, kind: kind, body: events(response.Body)}, nil
	}
	body, err := io.ReadAll(response.Body)
	return page{status: response.StatusCode, kind: kind, body: string(body)}, err
}

// events returns the data of a stream's first events.
func events(stream io.Reader) string {
	var data strings.Builder
	lines := bufio.NewScanner(stream)
	for n := 0; n < 8 && lines.Scan(); {
		if event, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
			data.WriteString(event + "\n")
			n++
		}
	}
	return data.String()
}
