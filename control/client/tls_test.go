package client

import (
	"errors"
	"io"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestEveryCallReportsAWrongCertificate: every call gets the reason, not only the one that opened the connection.
func TestEveryCallReportsAWrongCertificate(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.EnableHTTP2, server.Config.ErrorLog = true, log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	verify, err := TLS(nil, pinPrefix+strings.Repeat("ab", 32))
	if err != nil {
		t.Fatal(err)
	}
	config := Default()
	config.Addrs, config.TLS, config.LeaveStrangers = []string{server.Listener.Addr().String()}, verify, true
	config.ConnectTimeout, config.Patience = 300*time.Millisecond, time.Minute
	c, err := Dial(config, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for range 3 {
		if _, err := c.Topics(t.Context(), topic.Query{}); !errors.Is(err, ErrStranger) {
			t.Errorf("a call fails with %v", err)
		}
	}
}
