package server

import (
	"context"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// joinBucket is the leader's bucket while a node joins.
type joinBucket struct {
	raft.Claims
	stalls    atomic.Bool  // the journal can't be written
	markFails atomic.Int32 // how many more times the mark of a used token can't be written
	marked    atomic.Bool
}

func (b *joinBucket) PutNew(ctx context.Context, key string, body [][]byte, crc uint32) error {
	mark := strings.HasSuffix(key, "/joined")
	if (b.stalls.Load() && strings.Contains(key, "/journal/")) || (mark && b.markFails.Add(-1) >= 0) {
		return objstore.ErrUnavailable
	}
	err := b.Claims.PutNew(ctx, key, body, crc)
	if mark && err == nil {
		b.marked.Store(true)
	}
	return err
}

// inviteSecond starts node 1, and prepares node 2 with a token.
func inviteSecond(t *testing.T) (*voters, *joinBucket) {
	v := newVoters(t, 0)
	bucket := &joinBucket{Claims: v.store}
	v.add("1", nil)
	v.change = func(d *Deps) { d.Store = bucket }
	v.start("1")
	v.ready("1")
	v.change = nil
	v.add("2", nil)
	c := v.configs["2"]
	c.Raft.Peers, c.Raft.Join = []string{"1=" + v.configs["1"].Listen, "2=" + c.Listen}, true
	var err error
	c.JoinToken, _, err = v.dial("1").InviteNode(t.Context(), "2", c.Listen)
	must(t, err)
	v.configs["2"] = c
	return v, bucket
}

func TestOnlyTheSameNodeMayTryItsTokenAgain(t *testing.T) {
	t.Parallel()
	v, bucket := inviteSecond(t)
	bucket.stalls.Store(true)
	first, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	ended := make(chan error, 1)
	go func() {
		_, err := v.open(first, "2")
		ended <- err
	}()
	eventually.True(t, "the leader has marked the token as used", bucket.marked.Load)
	giveUp()
	if <-ended == nil {
		t.Fatal("the node has joined without the journal")
	}
	bucket.stalls.Store(false)

	own := v.configs["2"]
	other := own
	other.Raft.Dir = filepath.Join(t.TempDir(), "control")
	v.configs["2"] = other
	if _, err := v.open(t.Context(), "2"); err == nil || !strings.Contains(err.Error(), "was used already") {
		t.Fatalf("another data directory gets %v", err)
	}
	v.configs["2"] = own
	v.start("2")
	v.ready("2")
}

func TestAJoiningNodeWaitsForTheLeadersBucket(t *testing.T) {
	t.Parallel()
	v, bucket := inviteSecond(t)
	bucket.markFails.Store(3)
	v.start("2")
	v.ready("2")
}
