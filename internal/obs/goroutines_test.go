package obs

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

func TestGoroutinesShowNoArguments(t *testing.T) {
	w := httptest.NewRecorder()
	goroutines(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/debug/pprof/goroutine?debug=2", nil))
	got := w.Body.String()
	if !strings.Contains(got, "obs.TestGoroutinesShowNoArguments(...)\n") || !strings.Contains(got, "testing.(*T).Run(...)\n") {
		t.Errorf("calls are missing:\n%s", got)
	}
	if value := regexp.MustCompile(`[({]0x.*`).FindString(got); value != "" {
		t.Errorf("it shows %s", value)
	}
}
