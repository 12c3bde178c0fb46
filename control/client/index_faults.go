package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The calls of this file fail with ErrInvalid at a control plane that is too old for them.

// The control plane accepts at most this many objects in a report, and this many entries in a skip request.
const checksAtOnce, skipsAtOnce = 20_000, 4096

func indexEntry(l *segment.Location) *controlpb.IndexEntry {
	return &controlpb.IndexEntry{Partition: partition(l.Partition), Offset: int64(l.Base), Nonce: l.Object.Nonce[:]}
}

func indexEntries(all []segment.Location) (out []*controlpb.IndexEntry) {
	for i := range all {
		out = append(out, indexEntry(&all[i]))
	}
	return out
}

// Unchecked asks for objects of one share and group to look for in the bucket. It ignores the shares in skip.
func (c *Client) Unchecked(ctx context.Context, skip []string) ([]segment.Check, error) {
	var got *controlpb.UncheckedResponse
	err := c.do(ctx, "Unchecked", always, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		got, err = controlpb.NewJobsServiceClient(n.conn).Unchecked(ctx, &controlpb.UncheckedRequest{Session: c.Session(), Skip: skip}, grpc.Trailer(trailer))
		return err
	})
	var all []object
	if err == nil {
		all, err = objects(got.GetObjects())
	}
	if err == nil && len(all) != len(got.GetSlots()) {
		err = fmt.Errorf("%w: %d objects and %d slots", ErrInternal, len(all), len(got.GetSlots()))
	}
	if err != nil {
		return nil, fmt.Errorf("ask for objects to check: %w", err)
	}
	checks := make([]segment.Check, len(all))
	for i, o := range all {
		checks[i] = segment.Check{Object: o.Object, Size: o.size, Slot: got.GetSlots()[i]}
	}
	return checks, nil
}

// Checked reports the results of a worker's check of objects in a share.
func (c *Client) Checked(ctx context.Context, share string, checks []segment.Check) error {
	ask := &controlpb.CheckedRequest{Share: share}
	for i := range checks {
		x := &checks[i]
		ask.Objects = append(ask.Objects, &controlpb.CheckedObject{Slot: x.Slot, Nonce: x.Nonce[:], Fault: controlpb.Fault(x.Fault)})
	}
	return c.checked(ctx, ask)
}

// ReportMissing reports locations whose objects a compaction could not find.
func (c *Client) ReportMissing(ctx context.Context, share string, missing []segment.Location) error {
	for part := range slices.Chunk(missing, checksAtOnce) {
		if err := c.checked(ctx, &controlpb.CheckedRequest{Share: share, Missing: indexEntries(part)}); err != nil {
			return err
		}
	}
	return nil
}

func (c *Client) checked(ctx context.Context, ask *controlpb.CheckedRequest) error {
	err := c.do(ctx, "Checked", always, func(ctx context.Context, n node, trailer *metadata.MD) error {
		ask.Session = c.Session()
		_, err := controlpb.NewJobsServiceClient(n.conn).Checked(ctx, ask, grpc.Trailer(trailer))
		return err
	})
	if err != nil {
		return fmt.Errorf("report a check of objects of share %s: %w", ask.GetShare(), err)
	}
	return nil
}

// ReportUnreadable reports that consumers stop at a location.
func (c *Client) ReportUnreadable(ctx context.Context, l segment.Location, fault segment.Fault) error {
	err := c.do(ctx, "Unreadable", always, func(ctx context.Context, n node, trailer *metadata.MD) error {
		ask := &controlpb.UnreadableRequest{Session: c.Session(), Entry: indexEntry(&l), Fault: controlpb.Fault(fault)}
		_, err := controlpb.NewIndexServiceClient(n.conn).Unreadable(ctx, ask, grpc.Trailer(trailer))
		return err
	})
	if err != nil {
		return fmt.Errorf("report that consumers stop at offset %d of %s: %w", l.Base, l.Partition, err)
	}
	return nil
}

// Entry is an index entry with records, and the faults that agents have found in it.
type Entry struct {
	segment.Location
	Topic    string
	Deleted  bool          // the topic can be restored
	Fault    segment.Fault // by a worker
	Finder   string        // the group of this worker; empty: unknown
	Reporter string        // a group whose consumers stop here
}

// Entries returns the entries of a share for which keep returns true, sorted by partition and offset. Unless all is true, it considers only
// entries with a fault or a report. It needs admin.
func (c *Client) Entries(ctx context.Context, share string, all bool, keep func(*Entry) bool) ([]Entry, error) {
	return c.entries(ctx, &controlpb.EntriesRequest{Share: share, All: all}, keep)
}

// EntriesWithKeys is Entries for all entries, each with its read key. The audit records that.
func (c *Client) EntriesWithKeys(ctx context.Context, share string, keep func(*Entry) bool) ([]Entry, error) {
	return c.entries(ctx, &controlpb.EntriesRequest{Share: share, All: true, Keys: true}, keep)
}

// SecretOf returns the secret of an object, or the zero value if the object is plain or not in the index. It needs admin, and the audit
// records it.
func (c *Client) SecretOf(ctx context.Context, cluster string, o segment.Object) (segment.Secret, error) {
	ask := &controlpb.EntriesRequest{Share: o.Share, SecretOf: segment.Key(cluster, o)}
	var got *controlpb.EntriesResponse
	err := c.do(ctx, "Entries", always, func(ctx context.Context, n node, trailer *metadata.MD) error {
		stream, err := controlpb.NewStatusServiceClient(n.conn).Entries(ctx, ask, grpc.Trailer(trailer))
		for err == nil {
			var part *controlpb.EntriesResponse
			if part, err = stream.Recv(); err == nil {
				got = part
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	})
	secret, whole := segment.ParseSecret(got.GetSecret())
	if err == nil && !whole {
		err = fmt.Errorf("%w: a secret of %d bytes", ErrInternal, len(got.GetSecret()))
	}
	if err != nil {
		return segment.Secret{}, fmt.Errorf("get the secret of object %s: %w", ask.GetSecretOf(), err)
	}
	return secret, nil
}

func (c *Client) entries(ctx context.Context, ask *controlpb.EntriesRequest, keep func(*Entry) bool) (kept []Entry, err error) {
	var malformed error
	err = c.do(ctx, "Entries", always, func(ctx context.Context, n node, trailer *metadata.MD) error {
		kept = nil
		stream, err := controlpb.NewStatusServiceClient(n.conn).Entries(ctx, ask, grpc.Trailer(trailer))
		for err == nil && malformed == nil {
			var part *controlpb.EntriesResponse
			if part, err = stream.Recv(); err == nil {
				kept, malformed = appendEntries(kept, part, keep)
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	})
	if err = errors.Join(err, malformed); err != nil {
		return nil, fmt.Errorf("list the index entries of share %s: %w", ask.GetShare(), err)
	}
	return kept, nil
}

func appendEntries(kept []Entry, part *controlpb.EntriesResponse, keep func(*Entry) bool) ([]Entry, error) {
	objects, err := objects(part.GetObjects())
	if err != nil {
		return nil, err
	}
	for _, r := range part.GetRuns() {
		p, err := partitionOf(r.GetPartition())
		if err != nil {
			return nil, err
		}
		all, err := locations(p, r.GetExtents(), objects)
		if err != nil {
			return nil, err
		}
		for _, l := range all {
			if e := (Entry{l, r.GetTopic(), r.GetDeleted(), segment.Fault(r.GetFault()), r.GetFinder(), r.GetReporter()}); keep(&e) {
				kept = append(kept, e)
			}
		}
	}
	return kept, nil
}

// Skip removes the records of entries from the index, and returns their number for each topic, even after an error. Entries that have
// changed are kept. verified records in the audit that the caller has checked the bucket. It needs admin.
func (c *Client) Skip(ctx context.Context, share string, entries []segment.Location, verified bool) (map[topic.ID]int64, error) {
	records := map[topic.ID]int64{}
	for part := range slices.Chunk(entries, skipsAtOnce) {
		got, err := c.skip(ctx, &controlpb.SkipRequest{FeatureLevel: controlpb.FeatureLevel, Share: share, Entries: indexEntries(part), Verified: verified})
		for _, t := range got.GetSkipped() {
			var id topic.ID
			copy(id[:], t.GetTopicId())
			records[id] += t.GetRecords()
		}
		if err != nil {
			return records, fmt.Errorf("skip records of share %s: %w", share, err)
		}
	}
	return records, nil
}

// ForgetFaults marks entries as readable, regardless of what agents have found. It needs admin.
func (c *Client) ForgetFaults(ctx context.Context, share string, entries []segment.Location) error {
	for part := range slices.Chunk(entries, skipsAtOnce) {
		if _, err := c.skip(ctx, &controlpb.SkipRequest{FeatureLevel: controlpb.FeatureLevel, Share: share, Readable: indexEntries(part)}); err != nil {
			return fmt.Errorf("mark records of share %s as readable: %w", share, err)
		}
	}
	return nil
}

func (c *Client) skip(ctx context.Context, ask *controlpb.SkipRequest) (got *controlpb.SkipResponse, err error) {
	got, err = controlpb.NewWallsServiceClient(c.conn(onceATerm)).Skip(ctx, ask)
	if err == nil && got.GetError() != 0 {
		err = fmt.Errorf("%s (code %d)", got.GetReason(), got.GetError())
	}
	return got, err
}
