package agent

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

func TestStoresFollowTheNewestIncarnation(t *testing.T) {
	eu, us := client.Share{Name: "default", Bucket: "file://" + t.TempDir()}, client.Share{Name: "default", Bucket: "file://" + t.TempDir()}
	s := agentWith(t, eu).stores
	s.Denied = func(string, string, error) {}
	old, err := s.store(t.Context(), "default", "produce")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.jobsStoreIn(t.Context(), 2, "default"); !errors.Is(err, objstore.ErrUnavailable) {
		t.Errorf("a task of the next incarnation gets the old bucket: %v", err)
	}
	s.follow(2, s.beginSession, []client.Share{us})
	s.follow(1, s.setShares, []client.Share{eu}) // a late heartbeat
	now, err := s.store(t.Context(), "default", "produce")
	if err != nil || now.settings.bucket != us.Bucket || !old.watched.retired {
		t.Errorf("segments go to %+v, or the old bucket is still watched: %v", now.settings, err)
	}
	if _, err := s.jobsStoreIn(t.Context(), 2, "default"); err != nil {
		t.Error(err)
	}
}

func TestALostBucketThatAShareHasLeftIsNoOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var notified []bool
		bucket := &scriptedStore{silent: true}
		s := watchBucket(t.Context(), bucket, func(f func()) { go f() }, func(cut bool) { notified = append(notified, cut) })
		s.check()
		time.Sleep(time.Minute)
		s.retire()
		time.Sleep(time.Minute)
		synctest.Wait()
		if fmt.Sprint(notified) != "[true false]" {
			t.Errorf("notified %v", notified)
		}
	})
}
