package compat

import (
	"bufio"
	"context"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// recordPages adds the HTTP routes of each role, and the metrics that it serves.
func (c *cluster) recordPages(ctx context.Context, s Surface) error {
	processes := []*proc.Process{c.control, c.prod, c.ana}
	found := make([]Surface, len(processes))
	var all errgroup.Group // each profile takes a second
	for i, p := range processes {
		found[i] = Surface{}
		all.Go(func() error { return recordPagesOf(ctx, p, found[i]) })
	}
	err := all.Wait()
	for _, lines := range found {
		maps.Copy(s, lines)
	}
	return err
}

func recordPagesOf(ctx context.Context, p *proc.Process, s Surface) error {
	for _, path := range []string{"/metrics", "/healthz", "/readyz", "/debug/pprof/", "/debug/pprof/heap", "/debug/pprof/cmdline", "/debug/pprof/symbol", "/debug/pprof/profile?seconds=1", "/debug/pprof/trace?seconds=1"} {
		answer, err := get(ctx, p.HTTP, path)
		if err != nil {
			return err
		}
		s.add("http %s GET %s: %d %s", p.Name, path, answer.status, answer.kind)
		if path == "/metrics" {
			s.addMetrics(p.Name, answer.body)
		}
	}
	return nil
}

// addMetrics adds every metric that has a value, with its type and its labels.
func (s Surface) addMetrics(role, text string) {
	types := map[string]string{}
	labels := map[string][]string{}
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if strings.HasPrefix(line, "# TYPE isthmus_") {
			types[fields[2]] = fields[3]
			continue
		}
		name, rest, _ := strings.Cut(fields[0], "{")
		for _, end := range []string{"_bucket", "_sum", "_count"} {
			if base := strings.TrimSuffix(name, end); types[base] == "histogram" {
				name = base
			}
		}
		for _, m := range label.FindAllStringSubmatch(rest, -1) {
			if m[1] != "le" && !slices.Contains(labels[name], m[1]) {
				labels[name] = append(labels[name], m[1])
			}
		}
	}
	for name, kind := range types {
		if name == "isthmus_control_client_retries_total" { // it has a value only in some runs; recordMetricNames has it
			continue
		}
		slices.Sort(labels[name])
		s.add("metric %s %s{%s} %s", role, name, strings.Join(labels[name], ","), kind)
	}
}

var (
	label      = regexp.MustCompile(`(\w+)="`)
	documented = regexp.MustCompile(`^//\s+(isthmus_[a-z0-9_]+(?:\{[a-z0-9_, ]*\})?)(?:\s|$)`)
)

// recordMetricNames adds the metrics that the packages' docs list. A test keeps these lists equal to what the program
// registers, so they include metrics that get no value in a short run.
func recordMetricNames(source string, s Surface) error {
	return filepath.WalkDir(source, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && path != source && (strings.HasPrefix(entry.Name(), ".") || entry.Name() == "testdata"):
			return filepath.SkipDir
		case entry.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		lines := bufio.NewScanner(file)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			if m := documented.FindStringSubmatch(lines.Text()); m != nil {
				s.add("named %s", strings.ReplaceAll(m[1], " ", ""))
			}
		}
		return lines.Err()
	})
}

// recordDemo adds the pages of isthmus demo, and what it prints at its end.
func (p program) recordDemo(ctx context.Context, s Surface) error {
	free, err := freeport.Addresses(1)
	if err != nil {
		return err
	}
	type end struct {
		answer
		err error
	}
	ended := make(chan end, 1)
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	go func() {
		a, err := p.run(ctx, "", nil, "demo", "--for", "10s", "--open=false", "--output", "json", "--http", free[0])
		ended <- end{a, err}
	}()
	for { // the page is served before the demo starts
		if _, err := get(ctx, free[0], "/"); err == nil || ctx.Err() != nil {
			break
		}
		time.Sleep(pollInterval)
	}
	for _, request := range []string{"GET /", "GET /events", "POST /analytics/revoke", "POST /analytics/restore", "POST /agents/prod-1/kill", "POST /agents/prod-1/return"} {
		method, path, _ := strings.Cut(request, " ")
		answer, err := ask(ctx, method, free[0], path)
		if err != nil {
			return err
		}
		s.add("http demo %s: %d %s", request, answer.status, answer.kind)
		if answer.kind == "text/event-stream" {
			s.addJSON("json demo "+request+":", answer.body)
		}
	}
	e := <-ended
	if e.err != nil {
		return e.err
	}
	s.add("exit demo: %d", e.code)
	s.addJSON("json demo:", e.stdout)
	return nil
}
