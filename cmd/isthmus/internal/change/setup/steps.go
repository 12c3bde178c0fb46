package setup

import (
	"crypto/rand"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Step is one change of a plan. Planning again after any step leaves out the steps that are done.
type Step struct {
	Text     string               // a line for each part
	Commands []*controlpb.Command // as the leader would write them, for a rehearsal. A step at a cloud has none
	Run      func() error
}

// Run makes the steps in order, up to the first that fails.
func Run(o *cli.Operator, steps []Step) error {
	for i, s := range steps {
		if o.Verbose {
			fmt.Fprintf(o.Err, "step %d of %d: %s\n", i+1, len(steps), printable.Line(strings.ReplaceAll(s.Text, "\n", "; ")))
		}
		if err := s.Run(); err != nil {
			if i > 0 {
				o.Note("%d of %d steps were made, and the same command continues from there", i, len(steps))
			}
			return err
		}
	}
	return nil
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
