package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// checkFolders checks the file systems of shares whose bucket is a folder, if the agent writes there. An unsuitable one could lose
// records, so the agent doesn't start. A folder that can't be checked now only causes a warning, as other buckets do.
func (a *Agent) checkFolders(ctx, _ context.Context) error {
	roles := a.config.bucketRoles()
	i := slices.IndexFunc(roles, func(role string) bool { return role != "fetch" })
	if i < 0 {
		return nil
	}
	bounded, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	var mu sync.Mutex
	var unfit []error
	var running sync.WaitGroup
	for _, share := range a.grant.Shares {
		if spec, err := open.Parse(share.Bucket); err != nil || spec.Scheme != "file" || share.Unasked {
			continue
		}
		running.Go(func() {
			err := a.checkFolder(bounded, share, roles[i])
			mu.Lock()
			defer mu.Unlock()
			if errors.Is(err, errors.ErrUnsupported) {
				unfit = append(unfit, fmt.Errorf("share %s: %w", share.Name, err))
			} else if err != nil && ctx.Err() == nil {
				a.log.Warn("cannot check the folder of a share; the agent serves anyway", "share", share.Name, "error", err)
			}
		})
	}
	running.Wait()
	if len(unfit) == 0 {
		return ctx.Err()
	}
	return a.refuseStart(ctx, errors.Join(unfit...))
}

// checkFolder makes the first write, at which a folder checks its file system.
func (a *Agent) checkFolder(ctx context.Context, share client.Share, role string) error {
	bucket, err := a.Bucket(ctx, share.Name, role)
	if err != nil {
		return err
	}
	_, err = objstore.Clock(ctx, bucket)
	return err
}
