package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// ratioCases each compare two pieces of work that should cost about the same. Both are measured in one run, so the ratio depends little
// on the machine.
func ratioCases() []Case {
	return slices.Concat(partnersRatios(), parquetCases(), tablesRatios(), recordsRatios(), bulkRatios())
}

// spent is what a command took.
type spent struct{ clock, cpu time.Duration }

// timed runs a command of isthmus. The arguments must name the cluster. in and out may be nil.
func (c *Cluster) timed(ctx context.Context, in io.Reader, out io.Writer, args ...string) (spent, error) {
	var notes bytes.Buffer
	cmd := exec.CommandContext(ctx, c.env.Binary, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, &notes
	began := time.Now()
	if err := cmd.Run(); err != nil {
		return spent{}, fmt.Errorf("isthmus %.200s: %w: %s", strings.Join(args, " "), err, &notes)
	}
	return spent{time.Since(began), cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}, nil
}

// orders returns n lines of JSON, of about 215 bytes each.
func orders(n int) (lines []byte) {
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range n {
		customer := 100_000 + rng.IntN(900_000)
		lines = fmt.Appendf(lines, `{"id":%d,"tenant":"t%d","total":%.2f,"customer":{"id":%d,"email":"user%[4]d@example.com"},"region":"eu",`+
			`"ref":"%016x","note":"note about order %[1]d which was placed","paid":true}`+"\n", i, i%100, rng.Float64()*1000, customer, rng.Uint64())
	}
	return lines
}
