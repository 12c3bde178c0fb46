package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
)

// coverSeeds returns how many of the seeds run a second time to measure coverage. More than 200 add little.
func coverSeeds(seeds int) int { return min(seeds, max(50, seeds/8), 200) }

// protocol lists the files whose coverage is reported: the code that decides where a batch is placed.
var protocol = []string{
	"control/apply_schedule.go", "control/apply.go", "control/commit.go", "control/commit_sequence.go", "control/producers_ids.go", "control/sessions_nodes.go", "control/commit_place.go", "control/producers.go",
	"control/sessions.go", "control/statetime/clock.go", "control/access/allow.go",
	"internal/objstore/hedge/hedge.go",
	"produce/abandon.go", "produce/commit.go", "produce/seal.go",
	"produce/segment_state.go", "produce/session.go", "produce/share.go", "produce/upload.go", "produce/writer.go",
}

// block is a basic block of a file.
type block struct {
	file        string
	first, last int // lines
	statements  int
	reached     bool
}

// coverage runs seeds against the code without mutants, and prints their coverage of the protocol. It returns the digest of the runs,
// which the program with the mutants must reproduce.
func (b *builder) coverage(seeds int, first uint64) (digest string, err error) {
	program, data := filepath.Join(b.dir, "covered"), filepath.Join(b.dir, "coverage")
	packages := map[string]bool{"./internal/test/sim/simulate": true} // a program writes no coverage data unless its main package is covered
	for _, file := range protocol {
		packages["./"+filepath.ToSlash(filepath.Dir(file))] = true
	}
	list := slices.Sorted(maps.Keys(packages))
	if err := b.run(nil, "go", "build", "-cover", "-covermode=set", "-coverpkg="+strings.Join(list, ","), "-o", program, "./internal/test/sim/simulate"); err != nil {
		return "", fmt.Errorf("build the simulation for coverage: %w", err)
	}
	if err := os.Mkdir(data, 0o755); err != nil {
		return "", fmt.Errorf("create a folder for coverage: %w", err)
	}
	told := filepath.Join(b.dir, "digest")
	cmd := exec.Command(program, "-play", "-digest", told, "-seeds", fmt.Sprint(seeds), "-first", fmt.Sprint(first))
	cmd.Dir, cmd.Stderr, cmd.Env = b.root, os.Stderr, append(os.Environ(), "GOCOVERDIR="+data)
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("run %d seeds for coverage: %w", seeds, err)
	}
	profile := filepath.Join(b.dir, "profile")
	if err := b.run(nil, "go", "tool", "covdata", "textfmt", "-i="+data, "-o="+profile); err != nil {
		return "", fmt.Errorf("read coverage: %w", err)
	}
	blocks, err := readProfile(profile)
	if err != nil {
		return "", err
	}
	b.table(os.Stdout, blocks, seeds)
	text, err := os.ReadFile(told)
	return string(text), err
}

// readProfile parses lines of the form "module/file.go:line.column,line.column statements count".
func readProfile(path string) ([]block, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read coverage: %w", err)
	}
	defer f.Close()
	at := map[string]int{}
	var blocks []block
	for lines := bufio.NewScanner(f); lines.Scan(); {
		place, numbers, ok := strings.Cut(lines.Text(), ".go:")
		if !ok {
			continue // the mode
		}
		var b block
		var column, count int
		if _, err := fmt.Sscanf(numbers, "%d.%d,%d.%d %d %d", &b.first, &column, &b.last, &column, &b.statements, &count); err != nil {
			return nil, fmt.Errorf("read coverage line %q: %w", lines.Text(), err)
		}
		b.file, b.reached = strings.TrimPrefix(place, module)+".go", count > 0
		key := fmt.Sprint(b.file, numbers[:strings.IndexByte(numbers, ' ')])
		if i, twice := at[key]; twice {
			blocks[i].reached = blocks[i].reached || b.reached
			continue
		}
		at[key] = len(blocks)
		blocks = append(blocks, b)
	}
	return blocks, nil
}

// module is the prefix of the file names in a profile.
const module = "github.com/isthmusdata/isthmus/"

// table prints each file's coverage and its unreached blocks.
func (b *builder) table(out io.Writer, blocks []block, seeds int) {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "reached by %d seeds\tstatements\tnever reached (line: code)\n", seeds)
	for _, file := range protocol {
		var all, reached int
		var never []block
		for _, one := range blocks {
			if one.file != file {
				continue
			}
			all += one.statements
			if one.reached {
				reached += one.statements
			} else {
				never = append(never, one)
			}
		}
		slices.SortFunc(never, func(x, y block) int { return cmp.Compare(x.first, y.first) })
		fmt.Fprintf(table, "%s\t%.0f %%\t%s\n", file, 100*float64(reached)/float64(max(all, 1)), b.first(file, never, 0))
		for i := 1; i < len(never); i++ {
			fmt.Fprintf(table, "\t\t%s\n", b.first(file, never, i))
		}
	}
	_ = table.Flush() // the terminal may be gone
}

// first is the first line of text inside the i-th block.
func (b *builder) first(file string, never []block, i int) string {
	if i >= len(never) {
		return ""
	}
	text, err := os.ReadFile(filepath.Join(b.root, filepath.FromSlash(file)))
	if err != nil {
		return fmt.Sprintf("%d", never[i].first)
	}
	lines := strings.Split(string(text), "\n")
	at := min(never[i].first, len(lines)-1) // the line after the one that opens it, which is what runs
	if never[i].first == never[i].last {
		at--
	}
	return fmt.Sprintf("%d: %s", at+1, strings.TrimSpace(lines[at]))
}

// errMutantLeaks means that a mutant changes behaviour while it is switched off.
var errMutantLeaks = errors.New("the mutants change what happens while they are switched off: New must then do what Old does")
