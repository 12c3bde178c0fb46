package proc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// client keeps no connection open, because tests of leaks would count it.
var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 10 * time.Second}

// Get requests a page. If there is no answer, the status is 0 and the body says why.
func Get(ctx context.Context, address, path string) (status int, body string) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, nil)
	if err != nil {
		return 0, err.Error()
	}
	response, err := client.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err.Error()
	}
	return response.StatusCode, string(text)
}

// Probe asks once whether the control node or agent at an HTTP address can do its work.
func Probe(ctx context.Context, address string) error {
	switch status, body := Get(ctx, address, "/readyz"); status {
	case http.StatusOK:
		return nil
	case 0:
		return errors.New(body)
	default:
		return fmt.Errorf("%d %s", status, strings.TrimSpace(body))
	}
}

// Ready waits until the process reports that it can do its work.
func (p *Process) Ready(ctx context.Context, limit time.Duration) error {
	return p.Await(ctx, limit, func() error { return Probe(ctx, p.HTTP) })
}

// Await repeats a check of readiness until it succeeds, the process exits or the limit passes. Its errors end with the log.
func (p *Process) Await(ctx context.Context, limit time.Duration, check func() error) error {
	const shown = 2000
	for late := time.After(limit); ; {
		err := check()
		if err == nil {
			return nil
		}
		select {
		case <-p.latest.Load().done:
			return errors.Join(fmt.Errorf("%s exited before it was ready\n%s", p.Name, p.Tail(shown)), p.Wait())
		case <-late:
			return fmt.Errorf("%s is not ready after %v: %w\n%s", p.Name, limit, err, p.Tail(shown))
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready: %w: %w\n%s", p.Name, ctx.Err(), err, p.Tail(shown))
		case <-time.After(20 * time.Millisecond):
		}
	}
}
