package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/linear/listappend"
)

// worker is a client with all its processes, one after the other. Those that write have its name as their transactional id.
type worker struct {
	*run
	name      string
	rng       *rand.Rand
	older     bool // uses the protocol in which all transactions of a process have the same producer epoch
	processes int
	replaced  *process // keeps working without noticing that it was replaced
}

func (r *run) worker(kind string, number uint64) *worker {
	name := fmt.Sprint(kind, "-", number+1)
	seed := number
	for _, b := range []byte(kind) {
		seed = seed*131 + uint64(b) // so that workers differ
	}
	return &worker{run: r, name: name, rng: rand.New(rand.NewPCG(r.Seed, seed)), older: number%2 == 1}
}

// process is a process of a worker that writes.
type process struct {
	*worker
	name         string
	client       *kgo.Client
	session      *kgo.GroupTransactSession // nil: it doesn't consume
	dialer       *faultnet.Dialer
	kill         context.CancelFunc
	transactions int
	unfinished   *transaction // when it was replaced
}

// begin starts a process. When it returns, all earlier ones of the worker are fenced.
func (w *worker) begin(ctx context.Context, consume ...kgo.Opt) (*process, error) {
	w.processes++
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		p, err := w.start(consume)
		if err != nil {
			return nil, err
		}
		// Without this, the client would ask for its producer id when it writes. Until then, the last process's open transaction would
		// hold back the records that this one waits for.
		if _, _, err = p.client.ProducerID(ctx); err == nil {
			return p, nil
		}
		w.notice(p.name, err)
		p.crash()
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			return nil, fmt.Errorf("%s got no producer id within %s: %w", p.name, timeout, err)
		}
	}
}

func (w *worker) start(consume []kgo.Opt) (p *process, err error) {
	life, kill := context.WithCancel(context.Background())
	p = &process{worker: w, name: fmt.Sprintf("%s.%d", w.name, w.processes), dialer: &faultnet.Dialer{}, kill: kill}
	options := append(w.clientOptions(p.name, p.dialer), consume...)
	options = append(options, kgo.WithContext(life), kgo.TransactionalID(w.name), kgo.TransactionTimeout(w.TransactionTimeout),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
	if w.older {
		options = append(options, kgo.MaxVersions(olderVersions()))
	}
	if consume == nil {
		p.client, err = kgo.NewClient(options...)
	} else if p.session, err = kgo.NewGroupTransactSession(options...); err == nil {
		p.client = p.session.Client()
	}
	return p, err
}

// olderVersions are those of clients before Kafka 4.
func olderVersions() *kversion.Versions {
	v := kversion.Stable()
	v.SetMaxKeyVersion(int16(kmsg.Produce), 11)
	v.SetMaxKeyVersion(int16(kmsg.EndTxn), 4)
	v.SetMaxKeyVersion(int16(kmsg.TxnOffsetCommit), 4)
	return v
}

func (r *run) clientOptions(name string, dialer *faultnet.Dialer) []kgo.Opt {
	return []kgo.Opt{
		kgo.SeedBrokers(r.Brokers...), kgo.ClientID(name), kgo.Dialer(dialer.Dial),
		kgo.MetadataMinAge(100 * time.Millisecond), // agents come and go
	}
}

// over reports whether a part of the run has ended.
func over(part context.Context) bool { return part.Err() != nil }

// endOfLife returns when a process that starts now should be replaced.
func (w *worker) endOfLife() time.Time {
	return time.Now().Add(time.Duration(w.rng.IntN(3000)) * time.Millisecond)
}

// crash stops a process as if its machine had died, without notifying anyone.
func (p *process) crash() {
	p.cut()
	p.client.CloseAllowingRebalance()
}

func (p *process) cut() {
	p.dialer.Cut()
	p.kill()
}

// close stops a process gracefully.
func (p *process) close() {
	p.client.CloseAllowingRebalance()
	p.kill()
}

// notice logs an error that a client got. Errors are not failures: only the history counts.
func (r *run) notice(client string, err error) {
	r.Logger.Info("a client got an error", "client", client, "error", err)
}

// transaction is a transaction in the history. The mutex of run protects it.
type transaction struct {
	listappend.Transaction
	err error // of a record
}

// transaction begins a transaction. Until it asks for a commit, it counts as aborted.
func (p *process) transaction() (*transaction, error) {
	if err := p.client.BeginTransaction(); err != nil {
		return nil, err
	}
	p.transactions++
	t := &transaction{Transaction: listappend.Transaction{Name: fmt.Sprintf("%s.%d", p.name, p.transactions), ID: p.worker.name, Outcome: listappend.Aborted}}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.run.transactions = append(p.run.transactions, t)
	return t, nil
}

// change changes a transaction in the history.
func (r *run) change(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

// send appends a value to a partition. of is the value that it was derived from, or 0.
func (p *process) send(t *transaction, partition int32, of int64) {
	var i int
	var value int64
	p.change(func() {
		p.value++
		i, value = len(t.Appends), p.value
		t.Appends = append(t.Appends, listappend.Append{Record: listappend.Record{Partition: p.partition(partition), Offset: listappend.Unacknowledged, Value: value}, Of: of})
	})
	r := &kgo.Record{Topic: p.Topic, Partition: partition, Value: encode(value, of)}
	p.client.Produce(context.Background(), r, func(r *kgo.Record, err error) {
		p.change(func() {
			if err != nil {
				t.err = errors.Join(t.err, err)
				return
			}
			t.Appends[i].Offset = r.Offset
		})
	})
}

// flush waits until all records are acknowledged or refused.
func (p *process) flush(ctx context.Context, t *transaction) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := p.client.Flush(ctx)
	p.change(func() { err = errors.Join(err, t.err) })
	return err
}

// end commits or aborts a transaction. After an error, the process must be replaced.
func (p *process) end(ctx context.Context, t *transaction, commit bool) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := p.flush(ctx, t)
	if !commit || err != nil {
		return errors.Join(err, p.client.EndTransaction(ctx, kgo.TryAbort))
	}
	p.change(func() { t.Outcome = listappend.Unknown })
	err = p.client.EndTransaction(ctx, kgo.TryCommit)
	p.change(func() {
		if err == nil {
			t.Outcome = listappend.Committed
		} else if errors.Is(err, kerr.OperationNotAttempted) {
			t.Outcome = listappend.Aborted
		}
	})
	return err
}

// encode returns the content of a record: its value, and the value that it was derived from.
func encode(value, of int64) []byte { return fmt.Appendf(nil, "%d of %d", value, of) }

func decode(content []byte) (value, of int64, err error) {
	a, b, _ := strings.Cut(string(content), " of ")
	value, err = strconv.ParseInt(a, 10, 64)
	if err == nil {
		of, err = strconv.ParseInt(b, 10, 64)
	}
	return value, of, err
}
