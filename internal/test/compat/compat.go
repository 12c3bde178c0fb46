package compat

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
)

// Config says what is recorded or checked.
type Config struct {
	Binary   string // the isthmus program
	Source   string // root of the source that it was built from
	Releases string // folder with a folder for each release, and exceptions.txt beside it
	Progress io.Writer
}

func (c Config) program() program { return program{path: c.Binary} }

func (c Config) say(format string, args ...any) {
	fmt.Fprintf(c.Progress, "compat: "+format+"\n", args...)
}

// surface asks the program and the source for everything that is compared line by line.
func (c Config) surface(ctx context.Context) (s Surface, err error) {
	s = Surface{}
	if err := recordMetricNames(c.Source, s); err != nil {
		return nil, err
	}
	if err := recordTerraform(c.Source, s); err != nil {
		return nil, err
	}
	c.say("running every command in a cluster")
	dir, err := os.MkdirTemp("", "isthmus-compat-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	cluster, err := startCluster(ctx, c.program(), dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, cluster.stop()) }()
	if err := cluster.load(ctx); err != nil {
		return nil, err
	}
	if err := cluster.recordPages(ctx, s); err != nil {
		return nil, err
	}
	if err := cluster.recordOutputs(ctx, s); err != nil {
		return nil, err
	}
	c.say("running the demo")
	return s, c.program().recordDemo(ctx, s)
}

// Record writes down what a release promises.
func (c Config) Record(ctx context.Context, release string) error {
	dir := filepath.Join(c.Releases, release)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	s, err := c.surface(ctx)
	if err != nil {
		return err
	}
	again, err := c.surface(ctx)
	if err != nil {
		return err
	}
	maps.DeleteFunc(s, func(line string, _ bool) bool { return !again[line] }) // what only some runs show is no promise
	if err := c.program().recordCommands(ctx, s, "isthmus"); err != nil {
		return err
	}
	if err := s.write(filepath.Join(dir, "surface.txt")); err != nil {
		return err
	}
	if err := recordSource(c.Source, filepath.Join(dir, "api")); err != nil {
		return err
	}
	c.say("storing a cluster")
	return c.program().store(ctx, filepath.Join(dir, "cluster.tar.gz"))
}

// Check returns what this version breaks, and how many promises it was held to.
func (c Config) Check(ctx context.Context) (breaks []Break, promises int, err error) {
	entries, err := os.ReadDir(c.Releases)
	if err != nil {
		return nil, 0, err
	}
	exceptions, err := readExceptions(filepath.Join(c.Releases, "..", "exceptions.txt"))
	if err != nil {
		return nil, 0, err
	}
	present, err := c.surface(ctx)
	if err != nil {
		return nil, 0, err
	}
	for _, entry := range entries {
		found, count, err := c.checkRelease(ctx, entry.Name(), &present)
		if err != nil {
			return nil, 0, fmt.Errorf("release %s: %w", entry.Name(), err)
		}
		breaks, promises = append(breaks, found...), promises+count
	}
	breaks = excuse(breaks, exceptions)
	for _, e := range exceptions {
		if !e.used {
			breaks = append(breaks, Break{Line: e.line, Found: "isn't broken: remove it from exceptions.txt"})
		}
	}
	return breaks, promises, nil
}

func (c Config) checkRelease(ctx context.Context, release string, present *Surface) ([]Break, int, error) {
	dir := filepath.Join(c.Releases, release)
	released, err := readSurface(filepath.Join(dir, "surface.txt"))
	if err != nil {
		return nil, 0, err
	}
	c.say("release %s: commands and options", release)
	breaks, err := c.program().checkCommands(ctx, released)
	if err != nil {
		return nil, 0, err
	}
	lines := differences(released, *present)
	if len(lines) > 0 { // on a busy machine a run may end before something shows; it must show once in two runs
		again, err := c.surface(ctx)
		if err != nil {
			return nil, 0, err
		}
		maps.Copy(*present, again)
		lines = differences(released, *present)
	}
	breaks = append(breaks, lines...)
	c.say("release %s: Go names and the gRPC API", release)
	found, err := c.checkSource(ctx, filepath.Join(dir, "api"))
	if err != nil {
		return nil, 0, err
	}
	breaks = append(breaks, found...)
	c.say("release %s: its stored cluster", release)
	found, err = c.program().open(ctx, filepath.Join(dir, "cluster.tar.gz"))
	if err != nil {
		return nil, 0, err
	}
	breaks = append(breaks, found...)
	for i := range breaks {
		breaks[i].Release = release
	}
	return breaks, len(released), nil
}

// differences compares everything but commands and options, which are tried instead.
func differences(released, present Surface) []Break {
	breaks := demanded(released, present)
	for _, kind := range []string{"json", "exit", "http", "metric", "named", "input", "output"} {
		breaks = append(breaks, absent(released, present, kind)...)
	}
	return breaks
}
