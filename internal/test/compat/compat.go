package compat

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sync/errgroup"
)

// The parts of a release's record.
const (
	surfaceFile  = "surface.txt"
	apiFolder    = "api"
	clusterFile  = "cluster.tar.gz"
	backupFile   = "backup.tar.gz"
	disklessFile = "diskless.tar.gz"
)

// Config describes what is recorded or checked.
type Config struct {
	Binary   string    // the isthmus program
	Source   string    // root of the source that it was built from
	Releases string    // folder with a folder for each release, and exceptions.txt beside it
	Cluster  bool      // whether Record also stores clusters, which takes ten minutes
	Progress io.Writer // must be safe for concurrent use
}

func (c Config) program() program { return program{path: c.Binary} }

func (c Config) say(format string, args ...any) {
	fmt.Fprintf(c.Progress, "compat: "+format+"\n", args...)
}

// surface asks the program and the source for everything that is compared line by line.
func (c Config) surface(ctx context.Context) (Surface, error) {
	s, demo := Surface{}, Surface{}
	if err := errors.Join(recordMetricNames(c.Source, s), recordTerraform(c.Source, s)); err != nil {
		return nil, err
	}
	c.say("running the demo, and every command in a cluster")
	var both errgroup.Group
	both.Go(func() error { return c.program().recordCluster(ctx, s) })
	both.Go(func() error { return c.program().recordDemo(ctx, demo) })
	if err := both.Wait(); err != nil {
		return nil, err
	}
	maps.Copy(s, demo)
	return s, nil
}

// recordCluster adds the pages of a running cluster and the output of the commands that use it.
func (p program) recordCluster(ctx context.Context, s Surface) (err error) {
	dir, err := os.MkdirTemp("", "isthmus-compat-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	cluster, err := startCluster(ctx, p, dir, onDisk)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.stop()) }()
	if err := cluster.load(ctx); err != nil {
		return err
	}
	if err := cluster.recordPages(ctx, s); err != nil {
		return err
	}
	return cluster.recordOutputs(ctx, s)
}

// Record writes the promises of a release. They replace those of earlier releases, of which only the stored data stays.
func (c Config) Record(ctx context.Context, release string) error {
	s, err := c.promises(ctx)
	if err != nil {
		return err
	}
	earlier, err := os.ReadDir(c.Releases)
	if err != nil {
		return err
	}
	dir := filepath.Join(c.Releases, release)
	if err := os.Mkdir(dir, 0o755); err != nil { // a release is recorded once
		return err
	}
	if err := errors.Join(s.write(filepath.Join(dir, surfaceFile)), recordRPC(c.Source, filepath.Join(dir, apiFolder))); err != nil {
		return err
	}
	if c.Cluster {
		c.say("storing clusters")
		p := c.program()
		if err := errors.Join(p.storeBackup(ctx, dir), p.storeDiskless(ctx, dir), p.storeCluster(ctx, dir)); err != nil {
			return err
		}
	}
	for _, entry := range earlier {
		for _, part := range []string{surfaceFile, apiFolder} {
			if err := os.RemoveAll(filepath.Join(c.Releases, entry.Name(), part)); err != nil {
				return err
			}
		}
	}
	return nil
}

// promises returns the content of a release's surface.txt.
func (c Config) promises(ctx context.Context) (Surface, error) {
	s, err := c.surface(ctx)
	if err != nil {
		return nil, err
	}
	again, err := c.surface(ctx)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(s, func(line string, _ bool) bool { return !again[line] }) // a line that only one run shows is not a promise
	return s, c.program().recordCommands(ctx, s, "isthmus")
}

// release is the record of one release.
type release struct {
	name, dir string
	surface   Surface // only the newest release has one
}

func readReleases(folder string) ([]release, error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	all := make([]release, len(entries))
	for i, entry := range entries {
		all[i] = release{name: entry.Name(), dir: filepath.Join(folder, entry.Name())}
		all[i].surface, err = readSurface(filepath.Join(all[i].dir, surfaceFile))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return all, nil
}

// Check returns the promises that this version breaks, and the number of promises that it checked.
func (c Config) Check(ctx context.Context) (breaks []Break, promises int, err error) {
	releases, err := readReleases(c.Releases)
	if err != nil {
		return nil, 0, err
	}
	exceptions, err := readExceptions(filepath.Join(c.Releases, "..", "exceptions.txt"))
	if err != nil {
		return nil, 0, err
	}
	// Checks that mostly wait run together. Those that compute follow, because they would slow down the demo, whose time is limited.
	for _, checks := range [][]check{{c.checkSurfaces, c.checkClusters}, {c.checkCommandLines, c.checkAPIs, c.checkRecoveries}} {
		found := make([][]Break, len(checks))
		var running errgroup.Group
		for i, run := range checks {
			running.Go(func() (err error) {
				found[i], err = run(ctx, releases)
				return err
			})
		}
		if err := running.Wait(); err != nil {
			return nil, 0, err
		}
		breaks = append(breaks, slices.Concat(found...)...)
	}
	breaks = excuse(breaks, exceptions)
	for _, e := range exceptions {
		if !e.used {
			breaks = append(breaks, Break{Line: e.line, Found: "isn't broken: remove it from exceptions.txt"})
		}
	}
	for _, r := range releases {
		promises += len(r.surface)
	}
	return breaks, promises, nil
}

// check compares this version with one kind of promise of all releases.
type check func(context.Context, []release) ([]Break, error)

// each collects the breaks of the releases whose record has a certain part. It checks them concurrently.
func each(releases []release, part string, find func(r release, path string) ([]Break, error)) ([]Break, error) {
	found := make([][]Break, len(releases))
	var running errgroup.Group
	for i, r := range releases {
		path := filepath.Join(r.dir, part)
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		running.Go(func() (err error) {
			if found[i], err = find(r, path); err != nil {
				return fmt.Errorf("record %s: %w", r.name, err)
			}
			for j := range found[i] {
				found[i][j].Release = r.name
			}
			return nil
		})
	}
	err := running.Wait()
	return slices.Concat(found...), err
}

func (c Config) checkSurfaces(ctx context.Context, releases []release) (breaks []Break, err error) {
	present := Surface{}
	for range 2 { // on a busy machine, a run may end before a line appears, so one run of two is enough
		s, err := c.surface(ctx)
		if err != nil {
			return nil, err
		}
		maps.Copy(present, s)
		breaks, err = each(releases, surfaceFile, func(r release, _ string) ([]Break, error) { return differences(r.surface, present), nil })
		if err != nil || len(breaks) == 0 {
			return nil, err
		}
		c.say("%d lines are missing, such as: %s", len(breaks), breaks[0].Line)
	}
	return breaks, nil
}

func (c Config) checkClusters(ctx context.Context, releases []release) ([]Break, error) {
	return each(releases, clusterFile, func(r release, archive string) ([]Break, error) {
		c.say("record %s: stored cluster", r.name)
		return c.program().open(ctx, archive, opening{name: "stored cluster", storage: onDisk})
	})
}

func (c Config) checkRecoveries(ctx context.Context, releases []release) ([]Break, error) {
	found := make([][]Break, len(recoveries))
	var running errgroup.Group
	for i, o := range recoveries {
		running.Go(func() (err error) {
			found[i], err = each(releases, o.archive, func(r release, archive string) ([]Break, error) {
				if o.archive == clusterFile && slices.Contains(withoutJournal, r.name) {
					return nil, nil
				}
				c.say("record %s: %s", r.name, o.name)
				return c.program().open(ctx, archive, o)
			})
			return err
		})
	}
	err := running.Wait()
	return slices.Concat(found...), err
}

func (c Config) checkCommandLines(ctx context.Context, releases []release) ([]Break, error) {
	return each(releases, surfaceFile, func(r release, _ string) ([]Break, error) {
		c.say("record %s: commands and options", r.name)
		return c.program().checkCommands(ctx, r.surface)
	})
}

func (c Config) checkAPIs(ctx context.Context, releases []release) ([]Break, error) {
	return each(releases, apiFolder, func(r release, recorded string) ([]Break, error) {
		c.say("record %s: the gRPC API", r.name)
		return c.checkRPC(ctx, recorded)
	})
}

// differences compares everything but commands and options, which are tried instead.
func differences(released, present Surface) []Break {
	breaks := demanded(released, present)
	for _, kind := range []string{"json", "exit", "http", "metric", "named", "input", "output"} {
		breaks = append(breaks, absent(released, present, kind)...)
	}
	return breaks
}
