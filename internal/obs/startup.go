package obs

import (
	"net/http"
	"sync/atomic"
)

// Latch returns a check that passes for good once check has passed. Platforms that stop a task whose check fails must not stop all
// tasks during an outage of something else.
func Latch(check Ready) Ready {
	var passed atomic.Bool
	return func() error {
		if passed.Load() {
			return nil
		}
		err := check()
		if err == nil {
			passed.Store(true)
		}
		return err
	}
}

// handleStartup adds /startupz. A server of serveHealth leaves out the reason, as for /readyz.
func (s *Server) handleStartup(started Ready) {
	if started == nil {
		return
	}
	s.mux.HandleFunc("GET /startupz", func(w http.ResponseWriter, _ *http.Request) {
		switch err := started(); {
		case err == nil:
			answer(w, http.StatusOK, "started")
		case s.detailed:
			answer(w, http.StatusServiceUnavailable, err.Error())
		default:
			answer(w, http.StatusServiceUnavailable, "not started")
		}
	})
}
