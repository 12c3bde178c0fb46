package raft

import (
	"context"
	"io"
	"log/slog"
	"strings"

	"github.com/hashicorp/go-hclog"
)

// raftLogger passes raft's log lines to slog.
func raftLogger(log *slog.Logger) hclog.Logger {
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Name: "raft", Level: hclog.Info, Output: io.Discard})
	l.RegisterSink(logSink{log.With("part", "raft")})
	return l
}

type logSink struct{ log *slog.Logger }

// Accept implements hclog.SinkAdapter. It logs everything below an error as debug: a single voter warns at every
// start that there was no leader yet. The node itself logs what matters, for instance that another one doesn't answer.
func (s logSink) Accept(_ string, level hclog.Level, msg string, args ...any) {
	to := slog.LevelDebug
	if level >= hclog.Error && !strings.HasPrefix(msg, "failed to ") {
		to = slog.LevelError
	}
	s.log.Log(context.Background(), to, msg, args...)
}
