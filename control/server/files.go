package server

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/table"
)

// filesService serves controlpb.FilesService.
type filesService struct {
	controlpb.UnimplementedFilesServiceServer
	*service
}

// FileFacts returns the labels, ids and listings that the caller sees.
func (s *filesService) FileFacts(ctx context.Context, _ *controlpb.FileFactsRequest) (answer *controlpb.FileFactsResponse, err error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	if !rights.SeesAll() && len(rights.Own) == 0 {
		return nil, errNoRight(rights, "admin, view or own")
	}
	if err := s.readFor(ctx, func(st *control.State, visited func(int)) { answer = st.FileFacts(rights, visited) }); err != nil {
		return nil, err
	}
	answer.MinTableFreshnessMs = cmp.Or(s.config.MinTableFreshness, table.MinFreshness).Milliseconds()
	return answer, nil
}

// How many changes an owner may have checked: per second, and at once. That is enough for a few runs of diff before apply.
const checksOfOwner, checkBurst = 100, 5 * changesOfOwner

// CheckChanges says why changes would be refused before they reach the log. The caller learns no more than by making them.
func (s *filesService) CheckChanges(ctx context.Context, r *controlpb.CheckChangesRequest) (*controlpb.CheckChangesResponse, error) {
	_, rights, err := s.authorizeRights(ctx, access.CallDecide)
	switch now, n := time.Now(), len(r.GetAccess()); {
	case err != nil:
		return nil, err
	case rights.Admin:
	case len(r.GetLogins())+len(r.GetIssuers()) > 0:
		return nil, errNoRight(rights, "admin")
	case n > changesOfOwner:
		return nil, errTooManyChanges(n)
	case !s.loginRates.get(now, "checks of "+rights.Name, checksOfOwner, checkBurst).AllowN(now, n):
		return nil, fmt.Errorf("%w: %s checks more than %d changes a second: try again later", errBudget, rights.Name, checksOfOwner)
	}
	answer := &controlpb.CheckChangesResponse{Reasons: make([]string, len(r.GetAccess()))}
	for i, change := range r.GetAccess() {
		check := func(st *control.State) {
			if !rights.Admin {
				answer.Reasons[i] = st.CheckOwner(rights.Own, change)
			}
			answer.Reasons[i] = cmp.Or(answer.Reasons[i], st.CheckAgainstAccessFile(change))
		}
		if err := s.turn(ctx, i == 0, check); err != nil {
			return nil, err
		}
	}
	now := s.clock()
	if lack := float64(len(r.GetAccess())) - max(0, s.changesOf(rights, now).TokensAt(now)); lack > 0 && !rights.Admin && answer.Reasons[0] == "" {
		answer.Reasons[0] = fmt.Sprintf("an owner may make %d changes at once, and then %d a second: try again in %.0f seconds", changesOfOwner, changesASecond, lack/changesASecond+1)
	}
	add := func(_ any, why error) {
		if answer.Reasons = append(answer.Reasons, ""); why != nil {
			answer.Reasons[len(answer.Reasons)-1] = why.Error()
		}
	}
	for _, change := range r.GetLogins() {
		add(s.prepareUsersChange(&controlpb.ChangeUsersRequest{Change: change}))
	}
	for _, issuer := range r.GetIssuers() {
		add(s.issuers.authenticator(issuer, s.clock))
	}
	return answer, nil
}

// SetLabels notes which files have created objects.
func (s *filesService) SetLabels(ctx context.Context, r *controlpb.SetLabelsRequest) (*controlpb.SetLabelsResponse, error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	switch n := len(r.GetLabels().GetLabels()); {
	case !rights.Decides(r.GetLabels().GetShare()):
		return nil, errNoRight(rights, "admin, or own for the share")
	case n == 0:
		return &controlpb.SetLabelsResponse{}, nil
	case n > controlpb.LabelsAtOnce:
		return nil, fmt.Errorf("%w: %d labels at once, at most %d are allowed", errInvalid, n, controlpb.LabelsAtOnce)
	}
	if now := time.Now(); !rights.Admin && !s.loginRates.get(now, "labels of "+rights.Name, changesASecond, changeBurst).AllowN(now, 1) {
		return nil, fmt.Errorf("%w: %s sets labels more than %d times a second: try again later", errBudget, rights.Name, changesASecond)
	}
	results, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_Labels{Labels: r.GetLabels()}})
	if err != nil {
		return nil, fmt.Errorf("set labels: %w", err)
	}
	return &controlpb.SetLabelsResponse{Error: int32(results[0].Code), Reason: results[0].Reason}, nil
}
