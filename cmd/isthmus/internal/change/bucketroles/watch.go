package bucketroles

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func init() { cli.NewWatcher = func(o *cli.Operator) cli.Watcher { return &watch{o: o} } }

// watch compares access before and after a command. Every command that changes access thus says how, and sets the roles at the
// bucket, without code of its own.
type watch struct {
	o          *cli.Operator
	keeper     *Keeper    // nil: the command has not used it yet
	before     *reach.Map // nil: the command has changed nothing yet, or unread says why it is unknown
	unread     error
	foreseen   *cluster // as the last request leaves it, if that may have locked the caller out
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
		w.foresee(request)
		return w.checkGuarded(request)
	}
	o.Life = client.BeforeAccessChange(o.Life, begin)
	err := work(client.BeforeAccessChange(ctx, begin))
	if err != nil {
		w.quiet = w.quiet || w.foreseen != nil // nobody knows which part of that request has been done
	}
	err = errors.Join(err, w.matchRoles()) // also after an error, because a part may have been done
	if w.before != nil && o.Life.Err() == nil {
		err = errors.Join(err, play.FollowBindings(o.Life))
	}
	if w.before != nil && !w.quiet {
		w.noteChanges()
	}
	if o.Client.SawUnenforced() {
		o.Note("every group can read and write all topics of the share default, whatever grants say, until all control nodes are upgraded")
	}
	return err
}

func (w *watch) matchRoles() error {
	if w.keepsRoles || w.o.Life.Err() != nil || errors.Is(w.unread, client.ErrDenied) {
		return nil //nolint:nilerr // an interrupted command does no more, and who may not see grants can't change any
	}
	var unknown error
	if w.unread != nil {
		unknown = fmt.Errorf("cannot tell whose roles at the bucket must change (isthmus share role --group GROUP sets those of a group): %w", w.unread)
	}
	namesGroups := w.keeper != nil && len(w.keeper.named) > 0
	if !namesGroups && w.before == nil { // so a wrong command line is refused without the control plane
		return unknown
	}
	if w.foreseen != nil {
		groups := Of(w.o).unfinished(w.foreseen, index(w.before))
		if len(groups) == 0 {
			return nil
		}
		if _, err := w.readAccess(); err != nil {
			w.quiet = true
			// Not wrapped, because a login that has timed out would pass for a control plane that doesn't answer.
			return errors.New("the bindings have changed, but the roles at the bucket are not set, because you can no longer log in: " +
				err.Error() + "\n" + advice(groups))
		}
		w.foreseen = nil
	}
	return errors.Join(unknown, Of(w.o).finish())
}

// foresee reads the cluster before a request after which the caller may be unable to. It can then tell whether any role is left to set.
func (w *watch) foresee(request any) {
	w.foreseen = nil
	r, changes := request.(*controlpb.ChangeRequest)
	if !changes || w.before == nil || !mayLockOut(w.before.AccessConfig, r) {
		return
	}
	if c, err := Of(w.o).read(r); err == nil { // otherwise the reading after the command reports its error
		w.foreseen = c
	}
}

// mayLockOut reports whether a request puts the first binding, or changes one of an admin.
func mayLockOut(w client.AccessConfig, r *controlpb.ChangeRequest) bool {
	admins := map[string]bool{}
	for _, b := range w.Bindings {
		admins[b.Name] = b.Admin
	}
	return slices.ContainsFunc(append([]*controlpb.WallChange{r.GetChange()}, r.GetMore()...), func(c *controlpb.WallChange) bool {
		return admins[c.GetRemoveBinding()] || admins[c.GetPutBinding().GetName()] || (w.Open && c.GetPutBinding() != nil)
	})
}

func (w *watch) noteChanges() {
	o := w.o
	now, err := w.accessAfterwards()
	if err != nil {
		if o.Life.Err() == nil {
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

func (w *watch) accessAfterwards() (*reach.Map, error) {
	if w.foreseen != nil {
		return w.foreseen.Map, nil
	}
	return w.readAccess()
}

func (w *watch) readAccess() (*reach.Map, error) {
	ctx, cancel := context.WithTimeout(w.o.Life, cli.Timeout/3)
	defer cancel()
	c, err := reading.Of(ctx, w.o.Client, reading.Reach)
	if err != nil {
		return nil, err
	}
	return c.Reach, nil
}
