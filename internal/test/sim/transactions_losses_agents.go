package sim

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/jobs"
)

// checker is the worker of the transactions scenario, extended to check objects. Like S3, its bucket denies requests for missing
// objects, and it sometimes denies others too.
type checker struct {
	*txnWorker
	checks *state.Checks // of the last term
	term   int
}

var _ jobs.Checker = (*checker)(nil)

func (k *checker) peek(f func(*state.State)) { f(k.t.control.state) }

// leaders returns the checks of the current leader.
func (k *checker) leaders() *state.Checks {
	if k.term != k.t.control.term {
		k.term, k.checks = k.t.control.term, state.NewChecks(time.Second)
		k.checks.Most = 20 + k.w.rng.IntN(200)
	}
	return k.checks
}

// Unchecked implements jobs.Checker.
func (k *checker) Unchecked(ctx context.Context, skip []string) (checks []segment.Check, err error) {
	err = k.ask(ctx, func(done func()) {
		checks = k.leaders().Next(k.peek, k.session, skip, k.w.unix())
		done()
	})
	return checks, err
}

// Checked implements jobs.Checker.
func (k *checker) Checked(ctx context.Context, share string, checks []segment.Check) error {
	r := &controlpb.CheckedRequest{Share: share}
	for i := range checks {
		c := &checks[i]
		k.judge(c.Object, c.Fault)
		k.t.losses.looked[c.Object] = true
		r.Objects = append(r.Objects, &controlpb.CheckedObject{Slot: c.Slot, Nonce: c.Nonce[:], Fault: controlpb.Fault(c.Fault)})
	}
	return k.tell(ctx, r)
}

// ReportMissing implements jobs.Checker.
func (k *checker) ReportMissing(ctx context.Context, share string, missing []segment.Location) error {
	r := &controlpb.CheckedRequest{Share: share}
	for i := range missing {
		k.judge(missing[i].Object, segment.Missing)
		r.Missing = append(r.Missing, indexEntry(&missing[i]))
	}
	return k.tell(ctx, r)
}

func (k *checker) judge(o segment.Object, fault segment.Fault) {
	if key := segment.Key(clusterName, o); fault != segment.NoFault && !k.t.losses.damaged[key] {
		k.w.violated("a worker says that %s is %s, but it was never damaged", key, fault)
	}
}

// tell handles a worker's report as a control node does.
func (k *checker) tell(ctx context.Context, r *controlpb.CheckedRequest) error {
	return k.ask(ctx, func(done func()) {
		end := func(state.Result) { k.leaders().Done(k.peek, r); done() }
		news := k.t.control.state.News(r, func(int) {})
		if len(news) == 0 {
			end(state.Result{})
			return
		}
		for _, o := range news {
			k.w.saw([]string{"object found again", "object found missing", "object found short"}[o.GetFault()])
		}
		c := &controlpb.CheckedCommand{Session: k.session, Share: r.GetShare(), Objects: news}
		k.t.control.propose(&controlpb.Command{Op: &controlpb.Command_Checked{Checked: c}}, end)
	})
}

// GetRange implements jobs.Store.
func (k *checker) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	data, err := k.txnWorker.GetRange(ctx, key, position, length)
	switch {
	case errors.Is(err, objstore.ErrNotFound), k.w.chance(0.003):
		return nil, objstore.ErrDenied
	case k.w.chance(0.003):
		return nil, objstore.ErrUnavailable
	}
	return data, err
}

// List implements jobs.Store.
func (k *checker) List(ctx context.Context, prefix, after string, limit int) (page []objstore.Info, more bool, err error) {
	k.sched.Wait(ctx, k.w.now+k.w.between(2*time.Millisecond, 100*time.Millisecond))
	if k.w.chance(0.02) {
		return nil, false, objstore.ErrDenied
	}
	for _, key := range slices.Sorted(maps.Keys(k.t.objects)) {
		if strings.HasPrefix(key, prefix) && key > after {
			page = append(page, objstore.Info{Key: key, Size: int64(len(k.t.objects[key]))})
		}
	}
	return page[:min(limit, len(page))], len(page) > limit, nil
}

// reportingReader is a fetching agent that reports where its consumer stops.
type reportingReader struct{ *txnReader }

var _ fetch.Reporter = reportingReader{}

// ReportUnreadable implements fetch.Reporter. Readers have no sessions in this scenario, so they borrow the worker's.
func (r reportingReader) ReportUnreadable(_ context.Context, l segment.Location, fault segment.Fault) error {
	if key := segment.Key(clusterName, l.Object); !r.t.losses.damaged[key] {
		r.w.violated("%s says that %s is %s, but it was never damaged", r.name, key, fault)
	}
	r.w.saw("consumers reported")
	r.t.losses.stops[stop{r.name, txnIndex(l.Partition)}] = -1
	report := &controlpb.UnreadableRequest{Session: r.t.worker.session, Entry: indexEntry(&l), Fault: controlpb.Fault(fault)}
	if !r.t.control.leads {
		return errNoResponse
	}
	r.t.control.propose(&controlpb.Command{Op: &controlpb.Command_Unreadable{Unreadable: report}}, func(state.Result) {})
	return nil
}
