package watch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

const (
	leastInterval = 500 * time.Millisecond
	// sizeInterval is how often the terminal size is polled. Not every system signals a resize.
	sizeInterval = 200 * time.Millisecond
	// rowsOnce is how many rows each table of isthmus top --once has.
	rowsOnce = 20
)

// Keys that quit isthmus top, besides q. A terminal in raw mode sends no signals for them.
const ctrlC, ctrlD = 3, 4

func newTop() *cobra.Command {
	timeout, interval, once := statusTimeout, 2*time.Second, false
	cmd := &cobra.Command{
		Use: "top", Short: "Show the busiest agents, groups and topics, and the lag of consumer groups, live",
		Long: `top shows live traffic in the cluster. Rates are averages over the last 10 seconds. Consumer groups are sorted by
lag. If standard output is not a terminal, top prints the tables once. It also names producers that their own settings hold back,
with the settings that help.

Keys: q quits. b, i, o and n sort by bytes in both directions, bytes in, bytes out, or name. g, a, t, c and p show only groups, agents,
topics, consumer groups or such producers, and the same key again shows all.`,
		Example: "  isthmus top\n  isthmus top --interval 5s\n  isthmus top --once",
	}
	units.DurationVar(cmd.Flags(), &interval, "interval", interval, "time between refreshes")
	cmd.Flags().BoolVar(&once, "once", false, "print the tables once and exit")
	return cli.AsOperatorWithin(cmd, &timeout, func(ctx context.Context, o *cli.Operator, _ []string) error {
		if interval < leastInterval {
			return usage.Error{Err: fmt.Errorf("--interval %v: at least %v", interval, leastInterval)}
		}
		r, err := overview.GatherLive(ctx, o.Client, maxShown)
		if err != nil {
			return err
		}
		if o.JSON {
			return o.Print(r.Moves(), "", nil)
		}
		progress.Stop(ctx)
		view := overview.View{Sort: overview.SortTotal}
		if !once {
			s, ok, err := openScreen(cmd.InOrStdin(), o.Out)
			if err != nil {
				return err
			}
			if ok {
				return errors.Join(watchScreen(o, s, r, view, interval), s.Close())
			}
		}
		_, err = io.WriteString(o.Out, r.Tables(view, overview.ScreenWidth, rowsOnce))
		return err
	})
}

// watchScreen shows reports until the user quits, the terminal is gone, or the control plane refuses the operator. While the control plane
// doesn't answer, it shows the last report, its age and the error.
func watchScreen(o *cli.Operator, s *screen, r *overview.Report, view overview.View, interval time.Duration) error {
	type answer struct {
		report *overview.Report
		err    error
	}
	ctx, cancel := context.WithCancel(o.Life)
	defer cancel()
	answers := make(chan answer, 1) // one request at a time
	ask := func() {
		within, done := context.WithTimeout(ctx, statusTimeout)
		defer done()
		r, err := overview.GatherLive(within, o.Client, maxShown)
		answers <- answer{r, err}
	}
	next := time.NewTimer(interval)
	defer next.Stop()
	sizes := time.NewTicker(sizeInterval)
	defer sizes.Stop()
	var fault error
	answered := time.Now()
	for width, height := s.Size(); ; {
		var notice error
		age := time.Since(answered).Truncate(time.Second)
		if fault != nil {
			notice = fmt.Errorf("%s OLD, because the control plane does not answer: %w", overview.Duration(age), fault)
		}
		if err := s.Draw(r.Live(view, notice, width, height)); err != nil {
			return err
		}
		for draw := false; !draw; {
			select {
			case <-ctx.Done():
				return nil
			case key, ok := <-s.Keys():
				if !ok || key == 'q' || key == 'Q' || key == ctrlC || key == ctrlD {
					return nil
				}
				draw = view.Press(key)
			case <-sizes.C:
				w, h := s.Size()
				aged := fault != nil && time.Since(answered) >= age+time.Second
				draw = aged || w != width || h != height
				width, height = w, h
			case <-next.C:
				go ask()
			case a := <-answers:
				if errors.Is(a.err, client.ErrDenied) {
					return a.err
				}
				if fault = a.err; fault == nil {
					r, answered = a.report, time.Now()
				}
				next.Reset(interval)
				draw = true
			}
		}
	}
}
