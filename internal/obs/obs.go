// Package obs provides a process's log and its HTTP server for operators. The server has these routes:
//
//	/metrics       Prometheus metrics; each package lists its own in its package comment
//	/healthz       200 while the process runs
//	/readyz        200 when the process can do its work, with a line for each warning; otherwise 503 with the reason
//	/startupz      503 with the reason until the process has started, and then 200 until it ends
//	/debug/pprof   Go profiles
package obs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"os"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/term"

	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// NewLogger returns a logger that writes text if w is a terminal, and JSON lines otherwise.
func NewLogger(w io.Writer, level slog.Level) *slog.Logger {
	options := &slog.HandlerOptions{Level: level}
	if f, ok := w.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		return slog.New(slog.NewTextHandler(w, options))
	}
	options.ReplaceAttr = Readable
	return slog.New(slog.NewJSONHandler(w, options))
}

// Readable makes values in JSON as readable as in text: durations have a unit, and ids are text.
func Readable(_ []string, a slog.Attr) slog.Attr {
	switch v := a.Value.Any().(type) {
	case time.Duration:
		a.Value = slog.StringValue(v.String())
	case time.Time, error, *slog.Source: // the handler formats these itself
	case fmt.Stringer:
		a.Value = slog.StringValue(v.String())
	}
	return a
}

// NewRegistry returns a registry with the metrics of the process and the Go runtime.
func NewRegistry() *prometheus.Registry {
	r := prometheus.NewRegistry()
	r.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return r
}

// Ready returns nil if the process can do its work, and otherwise what it waits for.
type Ready func() error

// Warnings returns what an operator should look at, though the process can do its work.
type Warnings func() []string

// Server is the HTTP server of a process.
type Server struct {
	listener net.Listener
	mux      *http.ServeMux
	http     *http.Server
	done     chan error
	detailed bool // answers may name reasons
}

// Serve listens on addr and serves until Close.
func Serve(addr string, gatherer prometheus.Gatherer, ready Ready, warnings Warnings) (*Server, error) {
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("listen for HTTP on %s: %w (choose another address with --http)", addr, err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(gatherer, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { answer(w, http.StatusOK, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if err := ready(); err != nil {
			answer(w, http.StatusServiceUnavailable, err.Error())
			return
		}
		text := "ready"
		if warnings != nil {
			for _, warning := range warnings() {
				text += "\nwarning: " + warning
			}
		}
		answer(w, http.StatusOK, text)
	})
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.HandleFunc("GET /debug/pprof/cmdline", commandLine(os.Args))
	mux.HandleFunc("GET /debug/pprof/goroutine", goroutines)
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	s := serve(listener, mux)
	s.detailed = true
	return s, nil
}

// commandLine is pprof.Cmdline without the keys that options may have as PEM text.
func commandLine(args []string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		fmt.Fprint(w, userfile.HideKeys(strings.Join(args, "\x00")))
	}
}

// serveHealth serves only /healthz and /readyz, without any details, so that other machines may reach it in plain text.
func serveHealth(addr string, ready Ready) (*Server, error) {
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("listen for health checks on %s: %w (choose another address with --health)", addr, err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { answer(w, http.StatusOK, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if ready() != nil {
			answer(w, http.StatusServiceUnavailable, "not ready")
			return
		}
		answer(w, http.StatusOK, "ready")
	})
	return serve(listener, mux), nil
}

// serveMetrics serves only /metrics, so that Prometheus can read it from another machine, which must not reach the profiles.
func serveMetrics(addr string, gatherer prometheus.Gatherer) (*Server, error) {
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("listen for Prometheus on %s: %w (choose another address with --metrics)", addr, err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(gatherer, promhttp.HandlerOpts{}))
	return serve(listener, mux), nil
}

func serve(listener net.Listener, mux *http.ServeMux) *Server {
	s := &Server{
		listener: listener,
		mux:      mux,
		http:     &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second},
		done:     make(chan error, 1),
	}
	go func() { s.done <- s.http.Serve(listener) }()
	return s
}

// answer writes one line. It ignores errors, because they mean that the client is gone.
func answer(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	io.WriteString(w, text+"\n") //nolint:errcheck // see above
}

// Handle adds a page. It may be called while the server runs.
func (s *Server) Handle(pattern string, h http.Handler) { s.mux.Handle(pattern, h) }

// Addr is the address of the listener, with the actual port.
func (s *Server) Addr() string { return s.listener.Addr().String() }

// Close stops the server. Requests that don't end before ctx are cut off.
func (s *Server) Close(ctx context.Context) error {
	err := s.http.Shutdown(ctx)
	if err != nil {
		err = s.http.Close()
	}
	if served := <-s.done; err == nil && !errors.Is(served, http.ErrServerClosed) {
		err = served
	}
	return err
}
