package client

import (
	"context"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Proof is what isthmus doctor found when it used the bucket of a share, in one role of a group.
type Proof struct {
	Group  string    `json:"group"`
	Share  string    `json:"share"`
	Role   string    `json:"role"` // produce, fetch or jobs
	OK     bool      `json:"ok"`
	Detail string    `json:"detail,omitempty"` // what it proved, or what failed. The control plane keeps 1,024 bytes
	By     string    `json:"by"`               // set by the control plane
	At     time.Time `json:"at"`               // set by the control plane
}

// ReportProof stores a proof, in place of the last one for its group, share and role. The group needs a grant for that role in
// the share. Its agents and members may report, and admins.
func (c *Client) ReportProof(ctx context.Context, p Proof) error {
	proof := &controlpb.Proof{Group: p.Group, Share: p.Share, Role: p.Role, Ok: p.OK, Detail: toUTF8(p.Detail)}
	_, err := c.changeSharing(ctx, "report what doctor found for share "+p.Share, onceATerm,
		&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Proof{Proof: proof}})
	return err
}

// Review lists who can use a share.
type Review struct {
	Number uint64 `json:"number,omitempty"` // 0: in progress
	Share  string `json:"share"`
	Listing
	Bucket     string         `json:"bucket"`
	Topics     int32          `json:"topics"`
	At         time.Time      `json:"at"` // when it was finished, or read
	By         string         `json:"by,omitempty"`
	Previous   time.Time      `json:"previous,omitzero"` // when the last review before it was finished
	Due        time.Time      `json:"due,omitzero"`      // of this review; once finished, of the next
	Lines      []ReviewLine   `json:"lines"`             // by group, then grant
	Changes    []ReviewChange `json:"changes"`           // since the previous review
	Unenforced bool           `json:"unenforced,omitempty"`
	Mirrors    []ReviewMirror `json:"mirrors,omitempty"`
	OpenRoles  []ShareRole    `json:"open_roles,omitempty"` // the share's bucket roles that were not closed
	// Encryption is nil if the control plane couldn't encrypt.
	Encryption *ShareEncryption `json:"encryption,omitempty"`
}

// ReviewMirror is a mirror that has records of a reviewed share.
type ReviewMirror struct {
	Topic   string   `json:"topic"`
	Share   string   `json:"share"`
	Source  string   `json:"source"`
	Readers []string `json:"readers"` // groups

	Filter *mirrorpb.Filter `json:"filter,omitempty"` // nil: everything passes
	Copier string           `json:"-"`                // the group that copies the mirror. Signed reviews have the hash of the JSON
	// BucketReaders are the readers that have no grant for the mirror itself.
	BucketReaders []string       `json:"-"`
	Older         mirrorpb.Older `json:"-"`
}

// ReviewLine is one grant in a review.
type ReviewLine struct {
	Grant      AccessGrant     `json:"grant"`
	Ended      bool            `json:"ended"`
	Identities []string        `json:"identities"` // with which agents of the group can use the grant
	BucketRole string          `json:"bucket_role,omitempty"`
	Guest      string          `json:"guest,omitempty"`       // the address of a guest; empty: the group is none
	ApprovedBy string          `json:"approved_by,omitempty"` // empty: the grant is older than this record
	ApprovedAt time.Time       `json:"approved_at,omitzero"`
	Origin     string          `json:"origin,omitempty"` // such as request 41
	Contact    string          `json:"contact,omitempty"`
	LastUsed   time.Time       `json:"last_used,omitzero"`
	Proof      *Proof          `json:"proof,omitempty"`
	Decision   *ReviewDecision `json:"decision,omitempty"`
}

// ReviewDecision is an owner's decision on one line of a review.
type ReviewDecision struct {
	Grant  string    `json:"grant"`
	Action string    `json:"action"`         // keep, shorten or end
	Until  time.Time `json:"until,omitzero"` // with shorten
	Note   string    `json:"note,omitempty"`
	By     string    `json:"by"` // set by the control plane
	At     time.Time `json:"at"` // set by the control plane
}

// ReviewChange is a difference from the previous review.
type ReviewChange struct {
	Grant  string `json:"grant"`
	Group  string `json:"group"`
	Kind   string `json:"kind"` // new, changed, ended or removed
	Detail string `json:"detail,omitempty"`
}

// ReviewQuery selects reviews. The zero value selects the review in progress of each share that the caller may review.
type ReviewQuery struct {
	Share    string
	Finished bool   // finished reviews instead, newest first, without lines and changes
	Number   uint64 // one finished review instead
}

// Reviews reads reviews. It needs admin, view, or own for the share.
func (c *Client) Reviews(ctx context.Context, q ReviewQuery) ([]Review, error) {
	all := []Review{}
	for ask := (&controlpb.ReviewsRequest{Share: q.Share, Finished: q.Finished, Number: q.Number}); ; {
		got, err := controlpb.NewSharingServiceClient(c.conn(always)).Reviews(ctx, ask)
		if err != nil {
			return nil, fmt.Errorf("read access reviews: %w", err)
		}
		for _, r := range got.GetReviews() {
			all = append(all, reviewOf(r))
		}
		if ask.After = got.GetNext(); ask.GetAfter() == "" {
			return all, nil
		}
	}
}

func reviewOf(r *controlpb.Review) Review {
	review := Review{
		Number: r.GetNumber(), Share: r.GetShare(), Listing: listingOf(r.GetListing()), Bucket: r.GetBucket(), Topics: r.GetTopics(),
		At: timeOrZero(r.GetAt()), By: r.GetBy(), Previous: timeOrZero(r.GetPrevious()), Due: timeOrZero(r.GetDue()),
		Lines: []ReviewLine{}, Changes: []ReviewChange{}, Unenforced: r.GetUnenforced(),
		OpenRoles: shareOf(&controlpb.Share{Roles: r.GetOpenRoles()}).Roles,
	}
	if e := r.GetEncryption(); e != nil {
		review.Encryption = new(shareEncryptionOf(e))
	}
	for _, l := range r.GetLines() {
		record := l.GetRecord()
		line := ReviewLine{
			Grant: accessGrantOf(l.GetGrant()), Ended: l.GetEnded(), Identities: append([]string{}, l.GetIdentities()...), BucketRole: l.GetBucketRole(),
			ApprovedBy: record.GetApprovedBy(), ApprovedAt: timeOrZero(record.GetApprovedAt()), Origin: record.GetOrigin(),
			Contact: record.GetContact(), LastUsed: timeOrZero(record.GetLastUsed()), Guest: l.GetGuest(),
		}
		if p := l.GetProof(); p != nil {
			line.Proof = &Proof{p.GetGroup(), p.GetShare(), p.GetRole(), p.GetOk(), p.GetDetail(), p.GetBy(), timeOrZero(p.GetAt())}
		}
		if d := record.GetDecision(); d != nil {
			line.Decision = &ReviewDecision{d.GetGrant(), d.GetAction(), timeOrZero(d.GetUntil()), d.GetNote(), d.GetBy(), timeOrZero(d.GetAt())}
		}
		review.Lines = append(review.Lines, line)
	}
	for _, m := range r.GetMirrors() {
		review.Mirrors = append(review.Mirrors, ReviewMirror{
			m.GetTopic(), m.GetShare(), m.GetMirror().GetSource().GetTopic(), append([]string{}, m.GetReaders()...), m.GetMirror().GetSettings().GetFilter(),
			m.GetMirror().GetSettings().GetGroup(), m.GetBucketReaders(), m.GetOlder(),
		})
	}
	for _, c := range r.GetChanges() {
		review.Changes = append(review.Changes, ReviewChange{c.GetGrant(), c.GetGroup(), c.GetKind(), c.GetDetail()})
	}
	return review
}

// Decide keeps, shortens or ends grants of a share, at once. It applies all decisions or none. With finish it stores the review and
// returns its number; every grant that has not ended then needs a decision. It needs admin, or own for the share.
func (c *Client) Decide(ctx context.Context, share string, decisions []ReviewDecision, finish bool) (uint64, error) {
	decide := &controlpb.Decide{Share: share, Finish: finish}
	for _, d := range decisions {
		decide.Decisions = append(decide.Decisions, &controlpb.ReviewDecision{Grant: d.Grant, Action: d.Action, Until: millisOrZero(d.Until), Note: toUTF8(d.Note)})
	}
	return c.changeSharing(ctx, "review share "+share, onlyIfRefused, &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Decide{Decide: decide}})
}
