package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/sched"
)

// profile takes a CPU profile of each process of a cluster during a load, if Profiles is set. It does so only in the
// first round, because a profile takes some processor time. Each profile has its own file, and next to it the output
// of pprof -top. wait returns when all profiles are written.
func (e *Env) profile(ctx context.Context, c *Cluster, name string, after, length time.Duration) (wait func()) {
	if e.Profiles == "" || c == nil || e.round > 1 {
		return func() {}
	}
	var all sync.WaitGroup
	for _, p := range c.Processes() {
		all.Go(func() {
			if !sched.Pause(ctx, after) {
				return
			}
			file := filepath.Join(e.Profiles, name+"-"+p.Name+".pb.gz")
			if err := download(ctx, fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%d", p.HTTP, max(1, int(length.Seconds()))), file); err != nil {
				e.warn("profile of %s: %v", p.Name, err)
				return
			}
			if err := top(ctx, file); err != nil {
				e.warn("profile of %s: %v", p.Name, err)
			}
		})
	}
	return all.Wait
}

// top writes the output of pprof -top next to a profile.
func top(ctx context.Context, file string) error {
	text, err := exec.CommandContext(ctx, "go", "tool", "pprof", "-top", "-nodecount=40", file).Output()
	if err != nil {
		return fmt.Errorf("go tool pprof -top %s: %w", file, err)
	}
	return os.WriteFile(strings.TrimSuffix(file, ".pb.gz")+".txt", text, 0o644)
}

func download(ctx context.Context, url, file string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", url, response.Status)
	}
	out, err := os.Create(file)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, response.Body)
	if closed := out.Close(); err == nil {
		err = closed
	}
	return err
}
