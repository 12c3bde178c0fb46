package setup

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Step is one change of a plan. Planning again after any step leaves out the steps that are done.
type Step struct {
	Text     string               // a line for each part
	Commands []*controlpb.Command // as the leader would write them, for a rehearsal. A step at a cloud has none
	Run      func() error
	Part     *Part // in place of Run
}

// Part is a step that needn't wait for its neighbours of the same batch. They work as the items of a bulk.Job.
type Part struct {
	Batch *Batch
	Run   func(context.Context) error
	Done  func() // called in the order of the steps, if Run has succeeded; may be nil
}

// Batch makes up to bulk.AtOnce parts in one go.
type Batch struct {
	// Around calls run, and may do what all parts need before or afterwards. Both return how many were made. It may be nil.
	Around func(run func() (made int, _ error)) (made int, _ error)
}

// Run makes the steps in order. It begins none after one has failed.
func Run(o *cli.Operator, steps []Step) error {
	task := progress.Begin(o.Life, "")
	defer task.End()
	for done := 0; done < len(steps); {
		next := steps[done:min(done+bulk.AtOnce, len(steps))]
		alone := func(s Step) bool { return s.Part == nil || next[0].Part == nil || s.Part.Batch != next[0].Part.Batch }
		if at := slices.IndexFunc(next, alone); at >= 0 {
			next = next[:max(at, 1)]
		}
		text := func(i int) string {
			return fmt.Sprintf("step %d of %d: %s", done+i+1, len(steps), printable.Line(strings.ReplaceAll(next[i].Text, "\n", "; ")))
		}
		task.Set("%s", text(0))
		for i := 0; i < len(next) && o.Verbose; i++ {
			fmt.Fprintln(o.Err, text(i))
		}
		made, err := runTogether(o, next)
		if done += made; err != nil {
			if unsure := len(next) - made; cli.Unanswered(err) && len(next) > 1 && unsure > 0 {
				o.Note("%d of %d steps were made, and perhaps up to %d more. The same command continues from there", done, len(steps), unsure)
			} else if done > 0 {
				o.Note("%d of %d steps were made, and the same command continues from there", done, len(steps))
			}
			return err
		}
	}
	return nil
}

func runTogether(o *cli.Operator, steps []Step) (made int, _ error) {
	if steps[0].Part == nil {
		if err := steps[0].Run(); err != nil {
			return 0, err
		}
		return 1, nil
	}
	run := func() (made int, _ error) {
		results, err := bulk.Job{Items: len(steps)}.Run(o.Life, func(ctx context.Context, i int) error {
			ctx, cancel := context.WithTimeout(ctx, cli.Timeout)
			defer cancel()
			return steps[i].Part.Run(ctx)
		})
		for i, failure := range results {
			if failure != nil {
				continue
			}
			if made++; steps[i].Part.Done != nil {
				steps[i].Part.Done()
			}
		}
		return made, cmp.Or(cli.Faults(results), err)
	}
	if around := steps[0].Part.Batch.Around; around != nil {
		return around(run)
	}
	return run()
}

// ChangesAccess returns the commands of changes of the access config.
func ChangesAccess(changes ...*controlpb.WallChange) (all []*controlpb.Command) {
	for _, c := range changes {
		all = append(all, &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: c}}})
	}
	return all
}

// ChangesMirror returns the command of a change of a mirror.
func ChangesMirror(r *controlpb.ChangeMirrorRequest) []*controlpb.Command {
	id := make([]byte, len(topic.ID{}))
	rand.Read(id) // never fails
	return []*controlpb.Command{{Op: &controlpb.Command_Mirrors{Mirrors: &controlpb.MirrorsCommand{Change: r, NewId: id}}}}
}
