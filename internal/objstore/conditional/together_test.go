package conditional

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// doer reads bodies as net/http does: after it has sent the headers.
type doer struct {
	t    *testing.T
	all  int64
	sent atomic.Int64 // headers
}

func (d *doer) Do(r *http.Request) (*http.Response, error) {
	d.sent.Add(1)
	body, err := io.ReadAll(r.Body)
	if sent := d.sent.Load(); sent != d.all {
		d.t.Errorf("a body is sent after the headers of %d requests, want %d", sent, d.all)
	}
	if string(body) != "body" || err != nil {
		d.t.Errorf("body %q, %v", body, err)
	}
	return &http.Response{StatusCode: http.StatusOK}, r.Body.Close()
}

// TestRacersEndTogether: no body of a race is sent before the headers of all PUTs.
func TestRacersEndTogether(t *testing.T) {
	synctest.Test(t, racersEndTogether) // in virtual time, holdAtMost can't pass while a goroutine waits for a processor
}

func racersEndTogether(t *testing.T) {
	d := &doer{t: t, all: 8}
	put := func(ctx context.Context, _ []byte) error {
		r, err := http.NewRequestWithContext(ctx, http.MethodPut, "http://store/k", io.NopCloser(strings.NewReader("body")))
		if err != nil {
			return err
		}
		_, err = Client(ctx, d).Do(r)
		return err
	}
	if _, err := (Object{Put: put}).race(t.Context(), bodies(8)); err == nil {
		t.Error("8 winners are no fault")
	}
	if Client(t.Context(), d) != Doer(d) {
		t.Error("a PUT outside a race is held back")
	}
}
