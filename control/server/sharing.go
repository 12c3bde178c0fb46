package server

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// sharingService serves controlpb.SharingService.
type sharingService struct {
	controlpb.UnimplementedSharingServiceServer
	*service

	changeRates limiters // by person, or by the group of an agent
}

// viewer checks that this node leads and that the caller has any right. With agents, it also admits agents.
func (s *sharingService) viewer(ctx context.Context, agents bool) (*access.Viewer, error) {
	kind := access.CallPerson
	if agents {
		kind = access.CallStatus
	}
	who, rights, err := s.authorizeRights(ctx, kind)
	if err != nil {
		return nil, err
	}
	return &access.Viewer{Rights: rights, Caller: who, Agents: who.Group, Now: s.node.Now()}, nil
}

// answerFor reads the state for a person. Uses reach the state once per audit interval, so it adds those that are only counted so far.
func answerFor[Q, A any](ctx context.Context, s *sharingService, q Q, read func(*control.State, *access.Viewer, Q, func(int)) A) (answer A, err error) {
	v, err := s.viewer(ctx, false)
	if err != nil {
		return answer, err
	}
	uses := s.tally.Uses()
	err = s.readFor(ctx, func(st *control.State, visited func(int)) {
		v.InUse = st.GrantsInUse(uses, visited)
		answer = read(st, v, q, visited)
	})
	return answer, err
}

// Find searches the listings.
func (s *sharingService) Find(ctx context.Context, r *controlpb.FindRequest) (answer *controlpb.FindResponse, err error) {
	v, err := s.viewer(ctx, false)
	if err != nil {
		return nil, err
	}
	if err := access.CheckFind(r); err != nil {
		return nil, fmt.Errorf("%w: %w", errInvalid, err)
	}
	if group := r.GetGroup(); group != "" && !v.SeesGroup(group) && len(v.Own) == 0 {
		return nil, errNoRight(v.Rights, fmt.Sprintf("admin, view, own, or member %.80s", group))
	}
	err = s.readFor(ctx, func(st *control.State, visited func(int)) { answer = st.Find(v, r, visited) })
	return answer, err
}

// ListRequests lists requests for access.
func (s *sharingService) ListRequests(ctx context.Context, r *controlpb.ListRequestsRequest) (*controlpb.ListRequestsResponse, error) {
	return answerFor(ctx, s, r, (*control.State).ListRequests)
}

// Reviews returns access reviews.
func (s *sharingService) Reviews(ctx context.Context, r *controlpb.ReviewsRequest) (*controlpb.ReviewsResponse, error) {
	answer, err := answerFor(ctx, s, r, (*control.State).Reviews)
	for i, review := range answer.GetReviews() {
		if review.GetEncryption() != nil && s.issuesTokensFor(access.BucketKind(review.GetBucket())) {
			answer.Reviews[i] = proto.CloneOf(review) // a finished one belongs to the state
			answer.Reviews[i].Encryption.IssuesTokens = true
		}
	}
	return answer, err
}

// Reminders lists what needs the caller's attention.
func (s *sharingService) Reminders(ctx context.Context, _ *controlpb.RemindersRequest) (answer *controlpb.RemindersResponse, err error) {
	v, err := s.viewer(ctx, true)
	if err != nil {
		return nil, err
	}
	err = s.readFor(ctx, func(st *control.State, visited func(int)) { answer = st.Reminders(v, visited) })
	return answer, err
}

// Each change is written to the log. So callers other than admins may make changeBurst at once, and then changesASecond.
const changeBurst, changesASecond = 300, 5

// ChangeSharing changes the listings, a request or a review.
func (s *sharingService) ChangeSharing(ctx context.Context, r *controlpb.ChangeSharingRequest) (*controlpb.ChangeSharingResponse, error) {
	v, err := s.viewer(ctx, r.GetProof() != nil)
	if err != nil {
		return nil, err
	}
	var d access.Decision
	s.node.Peek(func(st *control.State) { d = st.AllowSharing(v, r) })
	switch {
	case d.Code == kafka.ClusterAuthorizationFailed:
		return nil, errNoRight(v.Rights, d.Reason)
	case !d.Allowed:
		return &controlpb.ChangeSharingResponse{Error: int32(d.Code), Reason: d.Reason}, nil
	case !s.mayChangeNow(v):
		return &controlpb.ChangeSharingResponse{
			Error: int32(kafka.ThrottlingQuotaExceeded), Reason: fmt.Sprintf("more than %d changes a second: wait a moment and try again", changesASecond),
		}, nil
	}
	command := &controlpb.SharingCommand{Change: r, Identity: v.Name}
	if err := s.prepareChange(ctx, command); err != nil {
		return nil, err
	}
	results, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_Sharing{Sharing: command}})
	if err != nil {
		return nil, fmt.Errorf("change a listing, a request or a review: %w", err)
	}
	return &controlpb.ChangeSharingResponse{Error: int32(results[0].Code), Reason: results[0].Reason, Number: results[0].Number}, nil
}

func (s *sharingService) mayChangeNow(v *access.Viewer) bool {
	name, now := "person "+v.Name, time.Now()
	if v.Agents != "" {
		name = "group " + v.Agents
	}
	return v.Admin || s.changeRates.get(now, name, changesASecond, changeBurst).AllowN(now, 1)
}

// prepareChange provides what the state can't: an id for a new topic, and the latest uses for a review. Those must come first,
// because a grant that has ended gets no more.
func (s *sharingService) prepareChange(ctx context.Context, c *controlpb.SharingCommand) error {
	if c.GetChange().GetDecide() != nil {
		// Once the counts are taken, they must not be lost because the caller stops waiting.
		return s.writeAudit(s.termContext(ctx))
	}
	if c.GetChange().GetApprove() != nil {
		c.TopicId = make([]byte, len(topic.ID{}))
		if _, err := rand.Read(c.TopicId); err != nil {
			return fmt.Errorf("create the id of a topic: %w", err)
		}
	}
	return nil
}

// termContext returns the context of the current term, or otherwise if this node doesn't lead.
func (s *sharingService) termContext(otherwise context.Context) context.Context {
	if t := s.term.Load(); t != nil {
		return t.ctx
	}
	return otherwise
}
