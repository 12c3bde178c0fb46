// Package report is how the process that copies a cluster to its standby tells the leader how far it is. Only buckets connect the two
// regions, so a report is a small JSON object in the active bucket:
//
//	<cluster>/meta/standby/<incarnation>/<a number that counts down>
//
// Objects can't be replaced, and a bucket with versioning keeps a marker for each deleted one, which lists must cross. So the newest
// report has the lowest key, and a list ends before it reaches the markers.
package report

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/hidden"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// Interval is how often a process reports.
const Interval = 5 * time.Second

// Report says what the standby's bucket has. With several processes, a later report may name an earlier position.
type Report struct {
	ClusterID   string `json:"cluster_id"`
	Incarnation uint32 `json:"incarnation"`
	// Standby is the URL of the bucket that is described, as the pair has it. It is empty if the process couldn't read the pair.
	Standby string `json:"standby"`
	// Index is the last entry that a failover would have, and Time the state time after it. Both are 0 if no whole copy is known.
	Index uint64 `json:"index"`
	Time  int64  `json:"time"`
	// Audit is the number of the last audit event at Index.
	Audit uint64 `json:"audit"`
	// NodeWaited is when a control node was last known to wait at the standby's bucket, by that bucket's clock.
	NodeWaited time.Time `json:"node_waited,omitzero"`
	// DeletedUntil is a state time. The copy has no object that the cluster had stopped using by then. It is 0 if that is unknown, and
	// while late records are kept.
	DeletedUntil int64 `json:"deleted_until"`
	// Rules are the newest log rules that the process can apply.
	Rules uint32 `json:"rules"`
	// Faults say why the copy doesn't advance, or what it lacks.
	Faults []string `json:"faults,omitempty"`
	// KeyFails says that one of them would stop a failover, however good the copy is.
	KeyFails bool `json:"key_fails,omitempty"`
	// Refused says that the copy goes on without objects that a bucket refuses, so a failover would lose more than Time says.
	Refused bool `json:"refused,omitempty"`

	// LateKept says that the standby's bucket keeps what a failover has left behind there, or that it has yet to be compared.
	LateKept bool `json:"late_kept"`
	// LateSettled says that nothing of it is needed, so it is about to be deleted.
	LateSettled bool `json:"late_settled,omitempty"`
	// LateTopics have records that only the old incarnation has, and LateChanges are its changes that the failover has undone.
	LateTopics  []LateTopic  `json:"late_topics,omitempty"`
	LateChanges []LateChange `json:"late_changes,omitempty"`
	// LateRepeated has the old audit's numbers of further changes, which the cluster has got again.
	LateRepeated []uint64 `json:"late_repeated,omitempty"`

	// Read sets the following. Number rises with each report of an incarnation, and Written is by the bucket's clock.
	Number  uint64    `json:"-"`
	Written time.Time `json:"-"`
}

// LateTopic is a topic with late records.
type LateTopic struct {
	Name    string `json:"name"`
	Records int64  `json:"records"`
}

// LateChange is a change that may have taken access or records away.
type LateChange struct {
	Time   int64  `json:"time"`
	Change string `json:"change"`
	Group  string `json:"group,omitempty"` // whose access it has changed
}

const (
	// firstKey is the number from which keys count down.
	firstKey = 9_999_999_999_999_999
	// kept is how many earlier reports stay. A list looks beyond its page to tell whether there is more, and a reader needs time for its GET.
	kept = 3
)

func prefix(cluster string, incarnation uint32) string {
	return segment.MetaKey(cluster, fmt.Sprintf("standby/%d/", incarnation))
}

func key(cluster string, incarnation uint32, number uint64) string {
	return fmt.Sprintf("%s%016d", prefix(cluster, incarnation), firstKey-number)
}

// newest returns the number of the newest report, or 0.
func newest(ctx context.Context, store hidden.Store, cluster string, incarnation uint32) (number uint64, written time.Time, err error) {
	below := prefix(cluster, incarnation)
	page, _, err := store.List(ctx, below, "", 1)
	if err != nil || len(page) == 0 {
		return 0, time.Time{}, err
	}
	n, err := strconv.ParseUint(strings.TrimPrefix(page[0].Key, below), 10, 64)
	if err != nil || n == 0 || n >= firstKey {
		return 0, time.Time{}, fmt.Errorf("%s is no report: delete it", page[0].Key)
	}
	return firstKey - n, page[0].Modified, nil
}

// Read returns the newest report about an incarnation, or nil if there is none.
func Read(ctx context.Context, store hidden.Store, cluster string, incarnation uint32) (*Report, error) {
	number, written, err := newest(ctx, store, cluster, incarnation)
	if err != nil {
		return nil, fmt.Errorf("find the standby's report: %w", err)
	}
	if number == 0 {
		return nil, nil
	}
	r, at := &Report{Number: number, Written: written}, key(cluster, incarnation, number)
	raw, err := hidden.Get(ctx, store, at)
	if err == nil {
		err = json.Unmarshal(raw, r)
	}
	if err != nil {
		return nil, fmt.Errorf("read the standby's report %s: %w", at, err)
	}
	return r, nil
}

// Store is the part of a bucket that Write needs.
type Store interface {
	hidden.Store
	objstore.Putter
	Delete(ctx context.Context, key string) error
}

// Write stores a report, and deletes an old one. If another process reports at the same moment, only one report is stored.
func Write(ctx context.Context, store Store, cluster string, r *Report) error {
	raw, err := json.Marshal(r)
	if err != nil {
		return fmt.Errorf("encode the standby's report: %w", err)
	}
	last, _, err := newest(ctx, store, cluster, r.Incarnation)
	if err == nil && last > kept { // first, so that a PUT without an answer leaves nothing behind
		err = store.Delete(ctx, key(cluster, r.Incarnation, last-kept))
	}
	if body := [][]byte{raw}; err == nil {
		err = store.PutNew(ctx, key(cluster, r.Incarnation, last+1), body, objstore.Sum(body))
	}
	if err != nil && !errors.Is(err, objstore.ErrExists) {
		return fmt.Errorf("store the standby's report: %w", err)
	}
	return nil
}
