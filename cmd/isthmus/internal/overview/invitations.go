package overview

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/client"
)

// KindInvitation is the kind of a finding about an invited account that waits for the share's owner.
const KindInvitation = "invitation"

// invitations is a Source that knows invitations.
type invitations interface {
	Invitations(ctx context.Context, name string) ([]client.Invitation, error)
}

// gatherInvitations returns the invitations that are news: their line still works, or something is missing.
func gatherInvitations(ctx context.Context, from Source) ([]client.Invitation, error) {
	source, ok := from.(invitations)
	if !ok {
		return []client.Invitation{}, nil
	}
	all, err := source.Invitations(ctx, "")
	if errors.Is(err, client.ErrOlder) {
		return []client.Invitation{}, nil
	}
	return slices.DeleteFunc(all, func(i client.Invitation) bool {
		return i.Stage == client.StageEnded || (i.Stage == client.StageReady && time.Now().After(i.Expires))
	}), err
}

// joining reports whether an invitation describes the state of a group's agents.
func (r *Report) joining(group string) bool {
	return slices.ContainsFunc(r.Invitations, func(i client.Invitation) bool {
		return i.Binds && i.Grant.Group == group && i.Grant.Access != "table" // which brings no agents
	})
}

// judgeInvitations warns about roles that only the owner can create. A group that is still joining needs no agents yet, unless it had some.
func (r *Report) judgeInvitations() {
	r.empty = slices.DeleteFunc(slices.Clone(r.empty), func(group string) bool {
		_, stopped := r.stopped[group]
		return !stopped && r.joining(group)
	})
	for _, i := range r.Invitations {
		if i.Stage == client.StageNeedsRole {
			text, command := invite.Progress(i)
			r.add(Warning, KindInvitation, "invitation "+i.Name+": "+text, command, i.Name)
		}
	}
}

// maxInvitations is how many invitations the screen shows.
const maxInvitations = 5

// invitationNotes describes the invitations that aren't findings. What an invited account reports must not make the cluster look unhealthy.
func (r *Report) invitationNotes() (notes []string) {
	all := slices.DeleteFunc(slices.Clone(r.Invitations), func(i client.Invitation) bool { return i.Stage == client.StageNeedsRole })
	for _, helps := range []bool{true, false} {
		for _, i := range all {
			text, command := invite.Progress(i)
			if helps {
				text += ": " + command
			}
			if helps == (command != "") {
				notes = append(notes, "invitation "+i.Name+": "+text)
			}
		}
	}
	if more := len(notes) - maxInvitations; more > 0 {
		notes = append(notes[:maxInvitations], words.Count(int64(more))+" more invitations: isthmus invite list")
	}
	return notes
}
