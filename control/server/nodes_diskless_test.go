package server

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc/test/bufconn"

	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

// doubtful is a bucket that fails the first check of the turns after a leader has stored its first entry.
type doubtful struct {
	raft.Claims
	leads, failed atomic.Bool
}

func (d *doubtful) PutNew(ctx context.Context, key string, body [][]byte, crc uint32) error {
	if strings.HasSuffix(key, "log/0000000000000002") { // the first one is the fence
		d.leads.Store(true)
	}
	return d.Claims.PutNew(ctx, key, body, crc)
}

func (d *doubtful) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	if strings.Contains(key, "/turns/") && d.leads.Load() && d.failed.CompareAndSwap(false, true) {
		return nil, &objstore.Error{Op: "get", Name: key, Class: objstore.ErrInvalid}
	}
	return d.Claims.GetRange(ctx, key, position, length)
}

// TestDisklessLeaderServesAfterAFailedCheck: its term continues, so no standby would take over.
func TestDisklessLeaderServesAfterAFailedCheck(t *testing.T) {
	b := newBed(t)
	bucket := &doubtful{Claims: b.deps.Store}
	same := func(_ context.Context, _ string, b []byte) ([]byte, error) { return b, nil }
	b.config.Raft.Diskless, b.config.AgentAddresses = true, []string{inProcess}
	b.deps.Store, b.deps.Seal, b.deps.Unseal = bucket, same, same
	b.deps.Listener, b.deps.Registerer = bufconn.Listen(1<<20), prometheus.NewRegistry()
	var err error
	if b.node, err = Start(t.Context(), b.config, b.deps); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := b.node.WaitReady(ctx); err != nil || !bucket.failed.Load() {
		t.Errorf("%v; a check has failed: %v", err, bucket.failed.Load())
	}
}
