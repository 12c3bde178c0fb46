package logins

import (
	"context"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// renewTimeout bounds one round of renewals. What it leaves undone is due again after the next heartbeat.
const renewTimeout = 10 * time.Second

// Heartbeat tells the checker the version of the group's users, rules and issuers. It doesn't block.
func (k *Checker) Heartbeat(version uint64) {
	if k.version.Swap(version) != version {
		k.refused.clear() // a new rule may accept them
	}
	sched.Signal(k.beat)
}

// Run renews the tickets that are due after each heartbeat, and closes the connections whose logins have ended.
func (k *Checker) Run(ctx context.Context, loggedIn func() []*wire.Conn) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-k.beat:
			k.renew(ctx, loggedIn())
		}
	}
}

func (k *Checker) renew(ctx context.Context, conns []*wire.Conn) {
	type holder struct {
		conn *wire.Conn
		id   *wire.Identity
	}
	var holders []holder
	var due []client.Renewal
	now, version := time.Now(), k.version.Load()
	for _, c := range conns {
		// A restore can lower the version, so any other one is a reason to ask.
		if id := c.Identity(); id.Version != version || now.After(id.Renew) {
			holders, due = append(holders, holder{c, id}), append(due, client.Renewal{Conn: connOf(c), Ticket: id.Ticket})
		}
	}
	limited, cancel := context.WithTimeout(ctx, renewTimeout)
	defer cancel()
	k.Control.RenewTickets(limited, due)
	for i, r := range due {
		switch h := holders[i]; {
		case r.Err == nil:
			k.renewals.WithLabelValues("renewed").Inc()
			h.conn.Renewed(h.id, r.Login.Ticket, now.Add(r.Login.Renew), r.Login.Version)
		case wrongLogin(r.Err) != nil:
			k.renewals.WithLabelValues("ended").Inc()
			h.conn.EndLogin(h.id, r.Err)
		case ctx.Err() == nil:
			k.renewals.WithLabelValues("failed").Inc()
			k.rate.Warn("renew", "cannot renew the tickets of clients; their connections go on", "error", r.Err)
		}
	}
}
