package bucketroles

import (
	"context"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
)

func init() { cli.NewWatcher = func(o *cli.Operator) cli.Watcher { return &watch{o: o} } }

// watch compares access before and after a command. Every command that changes access thus says how, and sets the roles at the
// bucket, without code of its own.
type watch struct {
	o          *cli.Operator
	keeper     *Keeper    // nil: the command has not used it yet
	before     *reach.Map // nil: the command has changed nothing yet, or unread says why it is unknown
	unread     error
	quiet      bool
	keepsRoles bool
}

func watchOf(o *cli.Operator) *watch { return o.Watcher.(*watch) }

// Watch runs a command's work, matches the bucket roles to the grants, and then says how all that has changed access.
func (w *watch) Watch(ctx context.Context, work func(context.Context) error) error {
	o := w.o
	begin := func(request any) error {
		if w.before == nil && w.unread == nil && !(w.quiet && w.keepsRoles) {
			w.before, w.unread = w.readAccess() // an error stops nothing, because ending access must not depend on this
		}
		return w.checkGuarded(request)
	}
	o.Life = client.BeforeAccessChange(o.Life, begin)
	err := work(client.BeforeAccessChange(ctx, begin))
	err = errors.Join(err, w.matchRoles()) // also after an error, because a part may have been done
	if w.before != nil && !w.quiet {
		w.noteChanges()
	}
	if o.Client.SawUnenforced() {
		o.Note("every group can read and write all topics of the share default, whatever grants say, until all control nodes are upgraded")
	}
	return err
}

func (w *watch) matchRoles() error {
	if w.keepsRoles || w.o.Life.Err() != nil {
		return nil
	}
	var unknown error
	if w.unread != nil && !errors.Is(w.unread, client.ErrDenied) {
		unknown = fmt.Errorf("cannot tell whose roles at the bucket must change (isthmus share role --group GROUP sets those of a group): %w", w.unread)
	}
	namesGroups := w.keeper != nil && len(w.keeper.named) > 0
	if !namesGroups && w.before == nil { // so a wrong command line is refused without the control plane
		return unknown
	}
	return errors.Join(unknown, Of(w.o).finish())
}

func (w *watch) noteChanges() {
	o := w.o
	now, err := w.readAccess()
	if err != nil {
		if !errors.Is(err, client.ErrDenied) && o.Life.Err() == nil { // a new binding may have locked the caller out
			o.Note("cannot tell how this changes who can read: %v", err)
		}
		return
	}
	changes := reach.BriefChanges
	if o.Verbose {
		changes = reach.Changes
	}
	var notes []string
	for _, c := range changes(w.before, now) {
		notes = append(notes, c.String())
	}
	o.NoteTexts(notes)
}

// ShowsAccessItself keeps a command that has printed its changes of access from repeating them.
func ShowsAccessItself(o *cli.Operator) { watchOf(o).quiet = true }

// ClosesRolesItself is for the revocation of a whole group, which must work when little else does.
func ClosesRolesItself(o *cli.Operator) { watchOf(o).keepsRoles = true }

func (w *watch) readAccess() (*reach.Map, error) {
	ctx, cancel := context.WithTimeout(w.o.Life, cli.Timeout/3)
	defer cancel()
	c, err := reading.Of(ctx, w.o.Client, reading.Reach)
	if err != nil {
		return nil, err
	}
	return c.Reach, nil
}
