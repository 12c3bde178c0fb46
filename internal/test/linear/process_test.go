package linear

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/internal/objstore/filestore"
)

// nodeVariable has the nodeSetup of a process that is a control node and runs no tests.
const nodeVariable = "ISTHMUS_LINEAR_NODE"

// nodeSetup is what such a process needs to know.
type nodeSetup struct {
	Config server.Config
	Routes map[string]string // addresses through which it reaches others
}

func TestMain(m *testing.M) {
	if setup := os.Getenv(nodeVariable); setup != "" {
		if err := runNode(setup); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

const started = "started"

// runNode runs a node until its standard input ends, which happens when the test's process is gone.
func runNode(encoded string) error {
	var setup nodeSetup
	if err := json.Unmarshal([]byte(encoded), &setup); err != nil {
		return err
	}
	store, err := filestore.Open(strings.TrimPrefix(setup.Config.BucketURL, "file://"))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	_, err = server.Start(ctx, setup.Config, server.Deps{
		Store: store, Logger: quiet(), Registerer: prometheus.NewRegistry(), Route: func(address string) string {
			if link, ok := setup.Routes[address]; ok {
				return link
			}
			return address
		},
	})
	if err != nil {
		return err
	}
	fmt.Println(started)
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}

// process is a control node in a process of its own.
type process struct {
	cmd   *exec.Cmd
	input io.Closer
}

// startProcess returns when the node has started.
func startProcess(setup nodeSetup) (*process, error) {
	encoded, err := json.Marshal(setup)
	if err != nil {
		return nil, err
	}
	cmd, faults := exec.Command(os.Args[0]), &bytes.Buffer{}
	cmd.Env, cmd.Stderr = append(os.Environ(), nodeVariable+"="+string(encoded)), faults
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &process{cmd, input}
	if line, err := bufio.NewReader(output).ReadString('\n'); err != nil || strings.TrimSpace(line) != started {
		p.kill()
		return nil, fmt.Errorf("%q, %w: %s", line, err, faults)
	}
	return p, nil
}

// kill ends the process as kill -9 does.
func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may have ended by itself
	_ = p.input.Close()
	_ = p.cmd.Wait() // reports the signal
}
