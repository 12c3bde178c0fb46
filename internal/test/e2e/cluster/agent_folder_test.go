//go:build e2e

package cluster

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/obs"
)

// checkedFolder is a bucket in a folder whose first write ends with err.
type checkedFolder struct {
	objstore.Store
	err error
}

func (f checkedFolder) Clock(context.Context) (time.Time, error) { return time.Time{}, f.err }

// TestStartChecksFolders: an agent that writes to a folder on an unfit file system does not start. If the file system doesn't answer, or
// the agent only reads, it does.
func TestStartChecksFolders(t *testing.T) {
	t.Parallel()
	l := startControlOn(t, t.TempDir(), "file://"+filepath.Join(t.TempDir(), "bucket"))
	unfit := &objstore.Error{Op: "clock", Class: objstore.ErrInvalid, Cause: errors.Join(errors.ErrUnsupported, errors.New("no hard links"))}
	for _, c := range []struct {
		role         string
		err          error
		fails, warns bool
	}{
		{"produce", unfit, true, false},
		{"fetch", unfit, false, false},
		{"produce", &objstore.Error{Op: "clock", Class: objstore.ErrUnavailable}, false, true},
	} {
		config := loopbackAgent("prod", rolesOf(c.role))
		config.Login.Addresses = []string{l.controlAddr()}
		l.must(config.Validate())
		var log lockedBuffer
		a, err := agent.Start(l.ctx, config, agent.Deps{
			Log: slog.New(slog.NewTextHandler(&log, nil)), Registry: obs.NewRegistry(),
			Open: func(ctx context.Context, url string, by open.Access) (objstore.Store, error) {
				bucket, err := open.With(ctx, url, by)
				return checkedFolder{bucket, c.err}, err
			},
		})
		if err == nil {
			l.must(a.Stop(l.ctx))
		}
		if (err != nil) != c.fails || (c.fails && (!strings.Contains(err.Error(), "share default") || !strings.Contains(err.Error(), "no hard links"))) {
			t.Errorf("%s, %v: the start ends with %v", c.role, c.err, err)
		}
		if warned := strings.Contains(log.String(), "cannot check the folder"); warned != c.warns {
			t.Errorf("%s, %v: warned %v\n%s", c.role, c.err, warned, log.String())
		}
	}
}
