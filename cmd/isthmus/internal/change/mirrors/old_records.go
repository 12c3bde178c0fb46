package mirrors

import (
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// copyTimeOfGiB is about how long one processor takes to filter and store a GiB of a source.
const copyTimeOfGiB = 17 * time.Second

// OldRecords says what a change of a mirror's filter does to the records that it has.
type OldRecords struct {
	Copied   bool     // again, through the new filter
	ShowMore bool     // they may then tell readers more than now
	Losses   []string // the tables and mirrors that lose records for good, such as "table orders"

	topic   string
	takes   time.Duration
	empty   bool
	widened bool
}

// PlanOldRecords decides whether a change copies a mirror's source again, and sets the consents in the change that this needs. So before it
// sends the change, the caller must get a yes for ShowMore and for Losses. history asks to copy again in any case.
func PlanOldRecords(s *mirrorpb.Status, change *controlpb.AlterMirror, history bool) (OldRecords, error) {
	was, next, recopy := change.GetWas().GetFilter(), change.GetSettings().GetFilter(), s.GetRecopy()
	old := OldRecords{topic: s.GetTopic(), empty: recopy.GetNothingPassed(), widened: recopy.GetWidened()}
	if change.GetTrim() || (!history && proto.Equal(was, next)) {
		return old, nil
	}
	if s.GetMirror().GetState() == mirrorpb.State_STATE_STOPPED {
		return old, fmt.Errorf("mirror %s has stopped, so its records can't be copied again: isthmus mirror alter %[1]s --trim deletes them", s.GetTopic())
	}
	hides, widens := filter.Compare(was, next)
	if hides = hides || (history && s.GetOlder() != mirrorpb.Older_OLDER_UNSPECIFIED); hides {
		old.Losses = recopy.GetLosses()
	}
	old.Copied = hides || history || old.empty || s.GetCopiesAgain()
	old.ShowMore = old.Copied && (widens != nil || recopy.GetWidened())
	old.takes = time.Duration(float64(copyTimeOfGiB) * float64(recopy.GetBytes()) / (1 << 30))
	change.History, change.DeleteRows = old.Copied, len(old.Losses) > 0
	return old, nil
}

// Sentences say what happens to the records, for a question.
func (old OldRecords) Sentences() []string {
	switch {
	case !old.Copied:
		return []string{fmt.Sprintf("The new filter applies from now on. For the old records too, run this afterwards: isthmus mirror alter %s --history", old.topic)}
	case old.empty && len(old.Losses) == 0:
		return []string{"No record has passed so far, so the new filter gets the old records too."}
	}
	takes := "a few seconds"
	if old.takes > 10*time.Second {
		takes = "about " + words.Span(old.takes)
	}
	all := []string{
		fmt.Sprintf("The old records are copied again with the new filter, which takes %s. New records wait until then.", takes),
		"Readers keep their offsets and what they have read, and get no deletes for keys that no longer pass.",
	}
	switch {
	case old.ShowMore && old.widened:
		all = append(all, "The filter was widened after some were copied, so the old records may then show more than they do now.")
	case old.ShowMore:
		all = append(all, "The old records may then show more than they do now.")
	}
	if len(old.Losses) > 0 {
		all = append(all, "This deletes records that can't be copied again, in "+old.Lost()+".")
	}
	return all
}

// Lost names what loses records for good.
func (old OldRecords) Lost() string { return strings.Join(old.Losses, ", ") }
