// Command simulate runs seeds of internal/test/sim against the unmodified code, and then against each of its mutants, every one of
// which must be caught. It is what make sim runs.
//
//	go run ./internal/test/sim/simulate -seeds 300
//	go run ./internal/test/sim/simulate -seeds 1 -first 17 -all        one seed, with the full trace if it fails
//	go run ./internal/test/sim/simulate -mutant "drop a hole" -first 3 -seeds 1
//
// It rebuilds itself with an overlay that includes all mutants, each switched off, and runs that program. Mutants are global to a
// process, so they run one after another.
//
// It exits with 0 if no seed found a violation and every mutant was caught, with 1 otherwise, and with 2 if it could not run.
package main

import (
	"flag"
	"fmt"
	"os"

	"github.com/isthmusdata/isthmus/internal/test/sim"
)

// options holds the command-line flags.
type options struct {
	seeds     int
	first     uint64
	mutant    string // run only this one
	mutants   bool
	saveHints bool
	trace     int
	all       bool
	workers   int
	play      bool // this is the program with the mutants in it
	progress  bool
	coverage  bool
	list      bool   // the mutants, as a table for docs
	digest    string // a file to write the digest of the seeds to, and nothing else
	same      string // the digest that the first seeds must have
}

func main() {
	var o options
	flag.IntVar(&o.seeds, "seeds", 300, "number of seeds to run")
	flag.Uint64Var(&o.first, "first", 0, "the first seed")
	flag.StringVar(&o.mutant, "mutant", "", "run only the seeds, with this mutant switched on")
	flag.BoolVar(&o.mutants, "mutants", true, "run the mutants after the seeds")
	flag.BoolVar(&o.saveHints, "save-hints", false, "save which seed caught each mutant, so that later runs try it first")
	flag.IntVar(&o.trace, "trace", 40, "number of trace lines to show before a violation")
	flag.BoolVar(&o.all, "all", false, "show the full trace before a violation")
	flag.IntVar(&o.workers, "workers", 0, "number of seeds to run at once; 0 means one per processor")
	flag.BoolVar(&o.progress, "progress", true, "print progress periodically")
	flag.BoolVar(&o.coverage, "coverage", true, "report how much of the protocol the seeds cover")
	flag.BoolVar(&o.list, "list", false, "print the mutants as a table, and run nothing")
	flag.StringVar(&o.digest, "digest", "", "used by simulate itself: run the seeds and write their digest to this file")
	flag.StringVar(&o.same, "same", "", "used by simulate itself: the digest of the first seeds without mutants")
	flag.BoolVar(&o.play, "play", false, "used by simulate itself: the mutants are built in, so run the seeds")
	flag.Parse()

	ok, err := true, error(nil)
	switch {
	case o.list:
		fmt.Fprint(os.Stdout, sim.MutantTable())
	case o.play:
		ok, err = runner{options: o, out: os.Stdout}.run()
	default:
		ok, err = build(o, os.Args[1:])
	}
	switch {
	case err != nil:
		fmt.Fprintln(os.Stderr, "simulate:", err)
		os.Exit(2)
	case !ok:
		os.Exit(1)
	}
}
