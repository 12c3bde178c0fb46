package overview

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/sharingtext"
	"github.com/isthmusdata/isthmus/control/client"
)

// Kinds of findings about sharing.
const (
	KindGrantEnds    = sharingtext.GrantEnds    // within 14 days
	KindReviewMissed = sharingtext.ReviewMissed // of the access to a share
)

// gatherReminders treats a control plane that knows no reminders as one that has none.
func gatherReminders(ctx context.Context, from Source) (client.Reminders, error) {
	r, err := from.Reminders(ctx)
	if errors.Is(err, client.ErrOlder) {
		err = nil
	}
	return r, err
}

// judgeReminders turns ends and missed reviews into warnings.
func (r *Report) judgeReminders() {
	for _, x := range sharingtext.Reminders(r.Reminders, time.Now()) {
		if isWarning(x) {
			r.add(Warning, x.Kind, x.Text, x.Command, x.About...)
		}
	}
}

// Notes returns what is worth knowing, but is no finding. A partner who asks for access must not make the cluster look unhealthy.
func (r *Report) Notes() (notes []string) {
	for _, x := range sharingtext.Reminders(r.Reminders, time.Now()) {
		if !isWarning(x) {
			notes = append(notes, x.Text+": "+x.Command)
		}
	}
	if r.offers > 0 {
		notes = append(notes, fmt.Sprintf("grants that wait until their groups accept them: %d (isthmus grant list)", r.offers))
	}
	return slices.Concat(notes, r.invitationNotes(), r.unstartedNotes(), r.heldNotes())
}

func isWarning(x sharingtext.Reminder) bool {
	return x.Kind == KindGrantEnds || x.Kind == KindReviewMissed
}
