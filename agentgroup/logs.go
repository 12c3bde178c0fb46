package agentgroup

import (
	"context"
	"log"
	"log/slog"
	"net"
	"strings"
	"time"
)

// bridge converts memberlist's log lines for slog. Its errors are usually caused by another process, such as an
// unknown sender or a member that stopped during a message. So they are warnings here, its warnings are at level info,
// and the rest is at level debug. keyMissing is Deps.KeyMissing.
func bridge(l *slog.Logger, keyMissing func()) *log.Logger {
	return log.New(lines{l, &unreadable{log: l, missing: keyMissing}}, "", 0)
}

type lines struct {
	log        *slog.Logger
	unreadable *unreadable
}

func (w lines) Write(p []byte) (int, error) {
	text := strings.TrimSpace(string(p))
	level := slog.LevelDebug
	for prefix, l := range map[string]slog.Level{
		"[ERR] ": slog.LevelWarn, "[WARN] ": slog.LevelInfo, "[INFO] ": slog.LevelDebug, "[DEBUG] ": slog.LevelDebug,
	} {
		if rest, ok := strings.CutPrefix(text, prefix); ok {
			text, level = rest, l
			break
		}
	}
	if strings.Contains(text, net.ErrClosed.Error()) {
		level = slog.LevelDebug // this agent has left the group, and memberlist still wanted to send something
	}
	if strings.Contains(text, `unacceptable label ""`) {
		level = slog.LevelDebug // the peer sent nothing, as when its dial timed out
	}
	if w.unreadable.is(text) {
		w.unreadable.note(time.Now(), strings.TrimPrefix(text, "memberlist: "))
		return len(p), nil
	}
	w.log.Log(context.Background(), level, "gossip: "+strings.TrimPrefix(text, "memberlist: "))
	return len(p), nil
}
