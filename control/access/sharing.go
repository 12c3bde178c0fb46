package access

import (
	"strings"
	"time"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// sharingTable holds the listings, requests for access and reviews. They are stored apart from shares, topics and grants, so a tool that
// is unaware of them can replace a share, topic or grant without losing them. All messages are immutable; a change replaces them.
type sharingTable struct {
	shareListings cow.Map[string, *controlpb.Listing] // by share name
	topicListings cow.Map[string, *controlpb.Listing] // by topic id; kept until the topic is purged

	requests    cow.Map[uint64, *controlpb.GrantRequest]
	lastRequest uint64

	records cow.Map[string, *controlpb.GrantRecord] // each grant's approval, last use and review decision, by grant name
	proofs  cow.Map[string, *controlpb.Proof]       // the last access test by isthmus doctor, per group, share and role
	// keptOffsets has the time until which a group's committed offsets in a share don't expire. Its key is base.UseKey(group, share).
	keptOffsets cow.Map[string, int64]

	reviews    cow.Map[uint64, *controlpb.Review] // finished reviews, by number
	lastReview uint64
	reviewDue  cow.Map[string, int64] // when each share's next review is due

	// The following indexes are derived from the requests, reviews and grants. Snapshots don't store them.
	requestsOf map[string][]uint64     // each group's request numbers, oldest first
	reviewsOf  map[string][]uint64     // each share's review numbers, oldest first
	ends       cow.Map[string, *grant] // grants that have an end and have not expired, by endKey
	ended      cow.Map[string, string] // the names of expired grants that were not unasked, by endKey
}

func newSharingTable() sharingTable {
	return sharingTable{requestsOf: map[string][]uint64{}, reviewsOf: map[string][]uint64{}}
}

// DefaultAccessDays is how long a grant from an invitation or a request lasts, unless somebody chooses another end.
const DefaultAccessDays = 90

const oneDay = int64(24 * time.Hour / time.Millisecond)

// Limits of texts, in bytes.
const (
	maxShortText = 256  // for the owner and the contact in a listing or request
	maxLongText  = 1024 // for descriptions, reasons, answers, notes, and the findings of isthmus doctor
)

// ChangeSharing executes an allowed change, such as to a listing, a request for access or a review. If the change creates a request or
// finishes a review, it returns the number of that request or review.
func (s *State) ChangeSharing(c *controlpb.SharingCommand) (number uint64, why base.Status) {
	by := c.GetIdentity()
	why = base.Refuse(kafka.InvalidRequest, "this control plane does not know this kind of change")
	if s.rules() < base.SharingRules {
		return 0, sharingNeedsUpgrade()
	}
	switch change := c.GetChange().GetChange().(type) {
	case *controlpb.ChangeSharingRequest_SetListing:
		why = s.setListing(change.SetListing, by)
	case *controlpb.ChangeSharingRequest_Ask:
		number, why = s.askForAccess(change.Ask, by)
	case *controlpb.ChangeSharingRequest_Approve:
		why = s.approveRequest(change.Approve, c.GetTopicId(), by)
	case *controlpb.ChangeSharingRequest_Refuse:
		why = s.closeRequest(change.Refuse, RequestRefused, by)
	case *controlpb.ChangeSharingRequest_Withdraw:
		why = s.closeRequest(change.Withdraw, RequestWithdrawn, by)
	case *controlpb.ChangeSharingRequest_Proof:
		why = s.putProof(change.Proof, by)
	case *controlpb.ChangeSharingRequest_Decide:
		number, why = s.decideReview(change.Decide, by)
	case *controlpb.ChangeSharingRequest_Accept:
		why = s.acceptGrant(change.Accept, by)
	case nil:
		if c.GetNoticeSent() != nil {
			why = s.noteNotice(c.GetNoticeSent())
		}
	}
	return number, why
}

func sharingNeedsUpgrade() base.Status {
	return base.Refuse(kafka.UnsupportedVersion, "this change %s", base.NeedsUpgrade)
}

// recordSharing adds a change to the audit.
func (s *State) recordSharing(e *controlpb.AuditEvent) {
	e.Kind, e.Detail = AuditChange, clipText(e.GetDetail(), maxAuditText)
	s.Record(e)
}

// clipText shortens a text to at most n bytes, without splitting a character.
func clipText(text string, n int) string {
	if len(text) <= n {
		return text
	}
	for n > 0 && !utf8.RuneStart(text[n]) {
		n--
	}
	return text[:n]
}

// limitedText is a text that a person has typed, with its maximum length in bytes.
type limitedText struct {
	what, text string
	most       int
}

func checkTexts(texts ...limitedText) base.Status {
	for _, t := range texts {
		if n := len(strings.TrimSpace(t.text)); n > t.most {
			return base.Refuse(kafka.InvalidRequest, "the %s has %d bytes, at most %d: shorten it", t.what, n, t.most)
		}
	}
	return base.Status{}
}

// withReason appends a person's reason, if there is any, to the text of an audit event.
func withReason(text, reason string) string {
	if reason == "" {
		return text
	}
	return text + ": " + reason
}

// forgetShare deletes a removed share's listing and review date, and refuses its waiting requests. Past reviews and requests stay.
func (s *State) forgetShare(name string) {
	s.sharing.shareListings.Delete(name)
	s.sharing.reviewDue.Delete(name)
	for _, r := range s.sharing.requests.Values() {
		if r.GetAsk().GetShare() == name && r.GetState() == RequestAsked {
			s.setDecision(r, RequestRefused, "the share was removed", "")
		}
	}
}

// ForgetTopic removes the listing of a topic that is purged.
func (s *State) ForgetTopic(id topic.ID) { s.sharing.topicListings.Delete(string(id[:])) }

// ForgetGroup does nothing: a deleted group's requests for access stay as history. From the log rules ConsentRules on,
// endGroup notes in each request that its group was deleted.
func (*sharingTable) ForgetGroup(string) {}
