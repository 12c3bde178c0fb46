package soak

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"
)

// mixer is a real producer that sends batches of very different sizes to one partition. It runs the verb mix of a driver in
// internal/test/e2e/clients, which reads one round from each line, and answers it with one line:
//
//	send|renew|commit|abort KEY=BYTES ...
//	{"delivered": {KEY: OFFSET, ...}, "ended": true, "message": ""}
//
// renew is send with a new producer. ended says that the commit or the abort has succeeded. An offset that the client doesn't know is negative.
type mixer struct {
	beliefs
	driver        string
	transactional bool
	started       chan struct{} // closed after the first round, or if there is none
}

func newMixer(name, driver string, transactional bool) *mixer {
	return &mixer{newBeliefs(name), driver, transactional, make(chan struct{})}
}

// roundTimeout is longer than the clients' own timeouts.
const roundTimeout = 5 * time.Minute

// run sends rounds until stop is closed.
func (m *mixer) run(ctx context.Context, c Config, bootstrap string, partition int32, rng *rand.Rand, stop <-chan struct{}) (err error) {
	started := sync.OnceFunc(func() { close(m.started) })
	defer started()
	log, err := os.Create(filepath.Join(c.Dir, m.Name+".log"))
	if err != nil {
		return err
	}
	defer log.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(c.Clients, m.driver, "driver"), "mix",
		"--bootstrap", bootstrap, "--topic", mixedTopic, "--partition", strconv.Itoa(int(partition)), "--tag", m.Name)
	cmd.Stderr = log
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("%w: run scripts/clients/%s.sh", err, m.driver)
	}
	defer func() { err = errors.Join(err, in.Close(), cmd.Wait()) }()
	stuck := time.AfterFunc(roundTimeout, cancel)
	for answers := bufio.NewReader(out); ; stuck.Reset(roundTimeout) {
		if err := m.round(rng, in, answers); err != nil {
			return fmt.Errorf("%s, after %d records: %w: see %s", m.Name, m.Sent, err, log.Name())
		}
		started()
		select {
		case <-stop:
			return nil
		case <-time.After(time.Second): // agents relay only a light load
		}
	}
}

// round sends a record that fills a batch, a small one that doesn't fit beside it, and up to two of any size.
func (m *mixer) round(rng *rand.Rand, to io.Writer, from *bufio.Reader) error {
	actions := []string{"send", "renew", "renew"} // the control plane knows least about a producer's first batches
	if m.transactional {
		actions = []string{"commit", "commit", "commit", "abort"}
	}
	action, sizes := actions[rng.IntN(len(actions))], []int{999_000, 2000}
	for range rng.IntN(3) {
		sizes = append(sizes, 10<<rng.IntN(16))
	}
	line, keys := []string{action}, []string(nil)
	for _, size := range sizes {
		key := m.nextKey()
		line, keys = append(line, fmt.Sprintf("%s=%d", key, size)), append(keys, key)
	}
	if _, err := fmt.Fprintln(to, strings.Join(line, " ")); err != nil {
		return err
	}
	text, err := from.ReadBytes('\n')
	if err != nil {
		return err
	}
	var answer struct {
		Delivered map[string]int64
		Ended     bool
		Message   string
	}
	if err := json.Unmarshal(text, &answer); err != nil || answer.Delivered == nil {
		return fmt.Errorf("the driver printed %q", text)
	}
	if m.FirstError == "" {
		m.FirstError = answer.Message
	}
	for _, key := range keys {
		offset, delivered := answer.Delivered[key]
		switch {
		case action == "abort": // nobody has asked for a commit, even if the abort failed
			m.aborted[key] = true
		case delivered && (answer.Ended || !m.transactional):
			m.stored[key] = offset
		}
	}
	return nil
}
