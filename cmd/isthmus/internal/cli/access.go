package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// RoleKeeper makes the bucket roles of groups match their grants.
type RoleKeeper interface {
	// Finish does that for the groups that a command has named or changed.
	Finish() error
}

// NewRoleKeeper is set by package bucketroles, which needs this package itself.
var NewRoleKeeper func(*Operator) RoleKeeper

// accessWatch compares access before and after a command. Every command that changes access thus says how, and sets the roles at the
// bucket, without code of its own.
type accessWatch struct {
	before     *reach.Facts // nil: the command has changed nothing yet, or unread says why it is unknown
	unread     error
	quiet      bool
	keepsRoles bool
}

// watching runs a command's work, matches the bucket roles to the grants, and then says how all that has changed access.
func (o *Operator) watching(ctx context.Context, args []string, work func(context.Context, *Operator, []string) error) error {
	w := &o.access
	begin := func(request any) error {
		if w.before == nil && w.unread == nil && !(w.quiet && w.keepsRoles) {
			w.before, w.unread = o.readAccess() // an error stops nothing, because ending access must not depend on this
		}
		return w.checkGuarded(request)
	}
	o.Life = client.BeforeAccessChange(o.Life, begin)
	err := work(client.BeforeAccessChange(ctx, begin), o, args)
	err = errors.Join(err, o.matchRoles()) // also after an error, because a part may have been done
	if w.before != nil && !w.quiet {
		o.noteChanges()
	}
	if o.Client.SawUnenforced() {
		o.Note("every group can read and write all topics of the share default, whatever grants say, until all control nodes are upgraded")
	}
	return printable.Error(err)
}

func (o *Operator) matchRoles() error {
	w := &o.access
	if w.keepsRoles || o.Life.Err() != nil {
		return nil
	}
	if o.Roles == nil && w.before != nil && NewRoleKeeper != nil {
		o.Roles = NewRoleKeeper(o)
	}
	var unknown error
	if w.unread != nil && !errors.Is(w.unread, client.ErrDenied) {
		unknown = fmt.Errorf("cannot tell whose roles at the bucket must change (isthmus share role --group GROUP sets those of a group): %w", w.unread)
	}
	if o.Roles == nil {
		return unknown
	}
	return errors.Join(unknown, o.Roles.Finish())
}

func (o *Operator) noteChanges() {
	now, err := o.readAccess()
	if err != nil {
		if !errors.Is(err, client.ErrDenied) && o.Life.Err() == nil { // a new binding may have locked the caller out
			o.Note("cannot tell how this changes who can read: %v", err)
		}
		return
	}
	before, after := o.access.before.Map(), now.Map()
	changes := reach.BriefChanges
	if o.Verbose {
		changes = reach.Changes
	}
	var notes []string
	for _, c := range changes(before, after) {
		notes = append(notes, c.String())
	}
	o.NoteTexts(notes)
}

// ShowsAccessItself keeps a command that has printed its changes of access from repeating them.
func (o *Operator) ShowsAccessItself() { o.access.quiet = true }

// ClosesRolesItself is for the revocation of a whole group, which must work when little else does.
func (o *Operator) ClosesRolesItself() { o.access.keepsRoles = true }

// AccessBefore returns the facts from before the command's first change, or nil.
func (o *Operator) AccessBefore() *reach.Facts { return o.access.before }

func (o *Operator) readAccess() (*reach.Facts, error) {
	ctx, cancel := context.WithTimeout(o.Life, Timeout/3)
	defer cancel()
	f, err := reach.Read(ctx, o.Client)
	if err != nil {
		return nil, err
	}
	return &f, nil
}
