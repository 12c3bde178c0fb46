package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
)

func operatorWritingTo(t *testing.T, both *strings.Builder) *Operator {
	return &Operator{Out: both, Err: both, Life: t.Context(), cmd: &cobra.Command{}}
}

func TestForEachPrintsInOrderAndAccountsForEveryName(t *testing.T) {
	var names []string
	for i := range 70 {
		names = append(names, fmt.Sprint("n", i))
	}
	for _, c := range []struct {
		broken []string
		tried  int
		want   string
	}{
		{nil, 70, "<nil>"},
		{[]string{"n0"}, 1, "n0 is broken; not tried: " + strings.Join(names[1:], ", ")},
		{[]string{"n1", "n9"}, 65, "n1 is broken\nn9 is broken\n63 of 70 are done; failed: n1, n9; not tried: n65, n66, n67, n68, n69"},
		{[]string{"n69"}, 70, "n69 is broken\n69 of 70 are done; failed: n69"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var got, want strings.Builder
			err := operatorWritingTo(t, &got).ForEach(t.Context(), names, nil, func(ctx context.Context, o *Operator, name string) error {
				fmt.Fprintln(o.Err, "begins", name)
				if bulk.Pause(ctx, time.Duration(100-slices.Index(names, name))*time.Millisecond); slices.Contains(c.broken, name) {
					return errors.New(name + " is broken")
				}
				fmt.Fprintln(o.Out, "done", name)
				return nil
			})
			for _, name := range names[:c.tried] {
				if fmt.Fprintln(&want, "begins", name); !slices.Contains(c.broken, name) {
					fmt.Fprintln(&want, "done", name)
				}
			}
			if fmt.Sprint(err) != c.want || got.String() != want.String() {
				t.Errorf("with %v broken: %v\n%s", c.broken, err, &got)
			}
		})
	}
}

func TestForEachKeepsANameAloneAndShowsItsQuestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var shown strings.Builder
		running := 0
		o := operatorWritingTo(t, &shown)
		o.cmd.SetIn(strings.NewReader("y\n"))
		err := o.ForEach(t.Context(), strings.Fields("a b asks alone c d"), func(name string) bool { return name == "alone" }, func(ctx context.Context, o *Operator, name string) error {
			running++
			defer func() { running-- }()
			if name == "asks" {
				if err := Confirm(ctx, o.In(), o.Err, "go on"); err != nil || !strings.Contains(shown.String(), "go on?") {
					t.Errorf("got %v after %q", err, &shown)
				}
			}
			before := running
			if bulk.Pause(ctx, time.Second); name == "alone" && max(before, running) > 1 {
				t.Error("the name was not alone")
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	})
}
