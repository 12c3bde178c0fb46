package fetch

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// FuzzFetch checks that every Fetch request, alone or continuing a session, gets a valid response in its version. Waits
// take virtual time.
func FuzzFetch(f *testing.F) {
	w := newFixture(f, "events", "other")
	for version := wire.FetchMin; version <= wire.FetchMax; version++ {
		for _, epoch := range []int32{epochFinal, epochInitial, 1} {
			req := w.request(version, 500, 1, 1<<20, ask{"events", 0, 0, 1 << 20}, ask{"events", 1, 3, 100}, ask{"other", 0, 7, 0}, ask{"none", 0, 0, 1})
			req.SessionEpoch = epoch
			f.Add(version, req.AppendTo(nil), []byte{})
			next := kmsg.NewPtrFetchRequest()
			next.Version, next.SessionEpoch = version, epoch+1
			f.Add(version, req.AppendTo(nil), next.AppendTo(nil))
		}
	}
	f.Fuzz(func(t *testing.T, version int16, first, second []byte) {
		if version < wire.FetchMin || version > wire.FetchMax {
			return
		}
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t, "events", "other")
			w.produce(frame{w.partition("events", 0), []record.Batch{batchOf(1, 3, 100), batchOf(2, 2, 10)}})
			h := w.handler()
			for _, body := range [][]byte{first, second} {
				req := kmsg.NewPtrFetchRequest()
				req.Version = version
				if req.ReadFrom(body) != nil || partitionsOf(req) > 1000 {
					return
				}
				serve(t, h, req)
			}
		})
	})
}
