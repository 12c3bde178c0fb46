package agent

import (
	"context"
	"errors"
	"fmt"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/jobs"
)

// The roles use these methods only if they find them.
var (
	_ jobs.Checker   = taskSource{}
	_ fetch.Reporter = index{}
)

func (s taskSource) Unchecked(ctx context.Context, skip []string) ([]segment.Check, error) {
	checks, err := s.client.Unchecked(ctx, skip)
	return checks, unsupported(err)
}

func (s taskSource) Checked(ctx context.Context, share string, checks []segment.Check) error {
	return unsupported(s.client.Checked(ctx, share, checks))
}

func (s taskSource) ReportMissing(ctx context.Context, share string, missing []segment.Location) error {
	return unsupported(s.client.ReportMissing(ctx, share, missing))
}

// unsupported marks the error of a control plane that is too old for a call.
func unsupported(err error) error {
	if errors.Is(err, client.ErrInvalid) {
		return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
	}
	return err
}
