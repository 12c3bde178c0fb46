package telemetry

import (
	"context"
	"log/slog"

	"go.opentelemetry.io/contrib/bridges/otelslog"
	"go.opentelemetry.io/otel/log"

	"github.com/isthmusdata/isthmus/internal/obs"
)

// alsoTo returns a logger that gives the lines of local to a provider too.
func alsoTo(local *slog.Logger, provider log.LoggerProvider) *slog.Logger {
	remote := sameLines{otelslog.NewHandler("isthmus", otelslog.WithLoggerProvider(provider)), local.Handler()}
	return slog.New(slog.NewMultiHandler(local.Handler(), remote))
}

// sameLines makes a handler follow the level of the local one, and write values as that does.
type sameLines struct{ to, local slog.Handler }

func (h sameLines) Enabled(ctx context.Context, level slog.Level) bool {
	return h.local.Enabled(ctx, level)
}

func (h sameLines) Handle(ctx context.Context, r slog.Record) error {
	line := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	r.Attrs(func(a slog.Attr) bool {
		line.AddAttrs(obs.Readable(nil, a))
		return true
	})
	return h.to.Handle(ctx, line)
}

func (h sameLines) WithAttrs(attrs []slog.Attr) slog.Handler {
	readable := make([]slog.Attr, len(attrs))
	for i, a := range attrs {
		readable[i] = obs.Readable(nil, a)
	}
	return sameLines{h.to.WithAttrs(readable), h.local}
}

func (h sameLines) WithGroup(name string) slog.Handler {
	return sameLines{h.to.WithGroup(name), h.local}
}
