// Command main of package compat compares this version with the released ones. make compat calls it.
//
// Exit codes: 0 every promise is kept; 1 one is broken, or the comparison could not be made; 2 the command line is wrong.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/isthmusdata/isthmus/internal/test/compat"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	config := compat.Config{Progress: stderr}
	f := flag.NewFlagSet("compat", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.StringVar(&config.Binary, "binary", "isthmus", "the program")
	f.StringVar(&config.Source, "source", ".", "root of its source")
	f.StringVar(&config.Releases, "releases", "internal/test/compat/testdata", "folder of the recorded releases")
	f.BoolVar(&config.Cluster, "cluster", true, "with -record: also store clusters, which takes ten minutes")
	release := f.String("record", "", "record the program as this release instead of checking it")
	if err := f.Parse(args); err != nil {
		return 2
	}
	err := absolute(&config.Binary, &config.Source, &config.Releases)
	if err == nil && *release != "" {
		err = config.Record(ctx, *release)
	} else if err == nil {
		var breaks []compat.Break
		var promises int
		if breaks, promises, err = config.Check(ctx); err == nil {
			return report(stdout, breaks, promises)
		}
	}
	if err != nil {
		fmt.Fprintf(stderr, "compat: %v\n", err)
		return 1
	}
	return 0
}

// absolute makes paths absolute, because the program runs in other folders.
func absolute(paths ...*string) (err error) {
	for _, path := range paths {
		if *path, err = filepath.Abs(*path); err != nil {
			return err
		}
	}
	return nil
}

func report(w io.Writer, breaks []compat.Break, promises int) int {
	for _, b := range breaks {
		fmt.Fprintf(w, "FAIL %s\n     %s", b.Line, b.Found)
		if b.Release != "" {
			fmt.Fprintf(w, " (promised by %s)", b.Release)
		}
		fmt.Fprintln(w)
	}
	if len(breaks) > 0 {
		fmt.Fprint(w, "\nKeep what the last release documented working. If a break is deliberate, give it an upgrade step in CHANGELOG.md, and add it\n"+
			"to internal/test/compat/exceptions.txt as \"LINE # REASON\", with LINE as printed after FAIL.\n")
	}
	fmt.Fprintf(w, "compat: %d promises, %d broken\n", promises, len(breaks))
	return min(len(breaks), 1)
}
