package gate

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"golang.org/x/net/netutil"
)

// maxConnections keeps browsers from using up the files that a control node may open.
const maxConnections = 4096

// stopTime is how long requests get to end when the server stops.
const stopTime = 2 * time.Second

// Serve serves a handler until ctx ends, with TLS unless config is nil. It closes the listener.
func Serve(ctx context.Context, l net.Listener, config *tls.Config, h http.Handler, log *slog.Logger) error {
	s := &http.Server{
		Handler: h, TLSConfig: config, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 64 << 10,
		BaseContext: func(net.Listener) context.Context { return ctx }, // so that event streams end
		ErrorLog:    slog.NewLogLogger(log.Handler(), slog.LevelDebug), // anybody can cause these lines
	}
	ended := make(chan error, 1)
	go func() {
		if l := netutil.LimitListener(l, maxConnections); config == nil {
			ended <- s.Serve(l)
		} else {
			ended <- s.ServeTLS(l, "", "")
		}
	}()
	select {
	case err := <-ended:
		return fmt.Errorf("serve the console on %s: %w", l.Addr(), errors.Join(err, s.Close()))
	case <-ctx.Done():
	}
	stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTime)
	defer cancel()
	var err error
	if s.Shutdown(stop) != nil { // browsers keep spare connections open
		err = s.Close()
	}
	if served := <-ended; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	return err
}
