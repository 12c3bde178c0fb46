package workload

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/linear/listappend"
)

// write lets a writer work until load ends. None of its transactions stays open.
func (w *worker) write(ctx, load context.Context) error {
	for {
		p, err := w.begin(ctx)
		if err != nil {
			return err
		}
		if w.replaced != nil {
			err = p.write(ctx) // so that the replaced process is certain to be late
			w.replaced.runZombie(ctx)
			w.replaced = nil
		}
		for end := w.endOfLife(); err == nil && !over(load) && time.Now().Before(end); {
			err = p.write(ctx)
		}
		switch {
		case err != nil:
			w.notice(p.name, err)
			p.crash()
		case over(load):
			p.close()
			return nil
		default:
			p.leave(ctx, load)
		}
	}
}

// write commits or aborts a transaction.
func (p *process) write(ctx context.Context) error {
	t, err := p.transaction()
	if err != nil {
		return err
	}
	p.sendSome(t)
	if p.rng.IntN(3) == 0 {
		if err := p.flush(ctx, t); err != nil {
			return err
		}
		time.Sleep(time.Duration(p.rng.IntN(50)) * time.Millisecond) // others write meanwhile
		p.sendSome(t)
	}
	return p.end(ctx, t, p.rng.IntN(6) > 0)
}

func (p *process) sendSome(t *transaction) {
	for range 1 + p.rng.IntN(4) {
		p.send(t, p.rng.Int32N(p.Partitions), 0)
	}
}

// leave ends a process in the middle of a transaction.
func (p *process) leave(ctx, load context.Context) {
	t, err := p.transaction()
	if err != nil {
		p.notice(p.name, err)
		p.crash()
		return
	}
	p.sendSome(t)
	if p.rng.IntN(5) == 0 {
		p.crash() // perhaps before everything is sent
		return
	}
	if err := p.flush(ctx, t); err != nil {
		p.notice(p.name, err)
		p.crash()
		return
	}
	switch n := p.rng.IntN(30); {
	case n == 0:
		p.crash()
		select {
		case <-time.After(p.TransactionTimeout * 3 / 2): // until the cluster aborts the transaction
		case <-load.Done():
		}
	case n < 10:
		p.close()
	case n < 20:
		p.crashAtEnd(ctx, t)
	default:
		p.unfinished, p.worker.replaced = t, p
	}
}

// crashAtEnd ends a process while it commits, so that it may never learn the outcome.
func (p *process) crashAtEnd(ctx context.Context, t *transaction) {
	crash := time.AfterFunc(time.Duration(p.rng.IntN(10_000))*time.Microsecond, p.cut)
	defer crash.Stop()
	if err := p.end(ctx, t, true); err != nil {
		p.notice(p.name, err)
	}
	p.crash()
}

// runZombie lets a process continue after it was replaced without noticing.
func (p *process) runZombie(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	t := p.unfinished
	p.change(func() { t.Fenced = true })
	if p.rng.IntN(2) == 0 {
		p.sendSome(t)
		if err := p.flush(ctx, t); err != nil {
			p.notice(p.name, err)
		}
	}
	if err := p.client.EndTransaction(ctx, kgo.TryCommit); err != nil {
		p.notice(p.name, err)
	} else {
		p.change(func() { t.Outcome = listappend.Committed })
	}
	p.crash()
}
