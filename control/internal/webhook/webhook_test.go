package webhook

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
)

func TestErrorsNameTheCauseAndNotTheAddress(t *testing.T) {
	answers := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		code, err := strconv.Atoi(r.URL.Query().Get("code"))
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		w.Header().Set("Location", "/s3cret?code=200")
		w.WriteHeader(code)
	})
	plain, untrusted := httptest.NewServer(answers), httptest.NewUnstartedServer(answers)
	untrusted.Config.ErrorLog = log.New(io.Discard, "", 0)
	untrusted.StartTLS()
	defer plain.Close()
	defer untrusted.Close()
	if err := Post(t.Context(), plain.URL+"/s3cret?code=204", "id", 1); err != nil {
		t.Error(err)
	}
	for address, want := range map[string]string{
		plain.URL + "/s3cret?code=400":     "rejects the message with HTTP 400",
		plain.URL + "/s3cret?code=404":     "HTTP 404 Not Found",
		plain.URL + "/s3cret?code=307":     "HTTP 307",
		plain.URL + "/s3cret":              "without an answer",
		untrusted.URL + "/s3cret?code=200": "unknown authority",
		"http://%/s3cret":                  "not a URL",
	} {
		err := Post(t.Context(), address, "id", 1)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") || strings.Contains(err.Error(), "127.0.0.1") {
			t.Errorf("%s: %v, want %q", address, err, want)
		}
		if errors.Is(err, ErrRejected) != strings.HasSuffix(address, "400") {
			t.Errorf("%s: %v", address, err)
		}
	}
}

// TestOnlyMattermostLosesTheType: it accepts only types of its own. Programs that read the field keep it, even after they refuse a message.
func TestOnlyMattermostLosesTheType(t *testing.T) {
	for _, c := range []struct {
		status        int
		refusal, want string
	}{
		{400, `{"id":"web.incoming_webhook.general.app_error"}`, "[map[text:hello type:grant.ending] map[text:hello]]"},
		{500, `{"id":"api.post.create_webhook_post.creating.app_error"}`, "[map[text:hello type:grant.ending] map[text:hello]]"},
		{400, `{"id":"17"}`, "[map[text:hello type:grant.ending]]"},
	} {
		var got []map[string]string
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var message map[string]string
			json.NewDecoder(r.Body).Decode(&message)
			if got = append(got, message); message["type"] != "" && !strings.HasPrefix(message["type"], "custom_") {
				http.Error(w, c.refusal, c.status)
			}
		}))
		err := Post(t.Context(), server.URL, "id", map[string]string{"type": "grant.ending", "text": "hello"})
		if server.Close(); fmt.Sprint(got) != c.want || (err == nil) != (len(got) == 2) {
			t.Errorf("%s: %v, %v", c.refusal, got, err)
		}
	}
}

func TestCheck(t *testing.T) {
	for address, valid := range map[string]bool{"https://hooks.example/x": true, "HTTP://localhost:8080": true, "hooks.example/x": false, "https:///x": false, "ftp://x": false, "https://a b": false} {
		if err := Check(address); (err == nil) != valid {
			t.Errorf("%s: %v", address, err)
		}
	}
}
