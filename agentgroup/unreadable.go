package agentgroup

import (
	"log/slog"
	"strings"
	"sync"
	"time"
)

// Members can't decrypt each other's messages while only one of them has the group's latest key, for example after a restore of the
// control plane, which gives every group a new one. Each member gets the key with its next heartbeat.

// undecryptable is in every log line of memberlist about a message that no key of this member decrypts.
const undecryptable = "no installed keys could decrypt the message"

const (
	askInterval = time.Second      // minimum time between two calls of Deps.KeyMissing
	logInterval = 10 * time.Second // minimum time between two log lines
	warnAfter   = 30 * time.Second // how long the problem may last before it is logged as a warning
)

// unreadable explains messages that can't be decrypted in the log, and reports that a key may be missing.
type unreadable struct {
	log     *slog.Logger
	missing func() // Deps.KeyMissing; nil: nothing

	mu                         sync.Mutex
	began, last, asked, logged time.Time
}

// is reports whether a line of memberlist is about such a message.
func (*unreadable) is(text string) bool { return strings.Contains(text, undecryptable) }

// note handles a line about such a message.
func (u *unreadable) note(now time.Time, text string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if now.Sub(u.last) >= warnAfter {
		u.began = now
	}
	u.last = now
	if u.missing != nil && now.Sub(u.asked) >= askInterval {
		u.asked = now
		u.missing()
	}
	if now.Sub(u.logged) < logInterval {
		return
	}
	u.logged = now
	if now.Sub(u.began) >= warnAfter {
		u.log.Warn("gossip still can't be decrypted: check that all agents of the group reach the control plane, and that nothing else sends to their gossip ports",
			"since", u.began.UTC().Format(time.RFC3339), "gossip", text)
		return
	}
	u.log.Info("gossip can't be decrypted, because only one of two agents has the group's latest key so far: agents get it from the control plane within seconds", "gossip", text)
}
