package console

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
)

const guestAddress = "acme.example:9093"

func newGuestsShop(t *testing.T) (*site, *shop) {
	s, w := newShop(t)
	w.give("acme", fetch, "shop", "orders", 30)
	delete(w.accounts, "acme")
	w.config.Guests = []client.Guest{{Group: "acme", Share: "shop", Address: guestAddress}}
	w.invited = []client.Invitation{{Name: "acme-2", Grant: w.config.Grants[2], Guest: guestAddress, Stage: client.StageUnchecked, Joined: today, Agents: 1}}
	w.users = []client.User{{Name: "acme", Groups: []string{"acme"}, Passwords: []client.Password{{Changed: today}}}}
	return s, w
}

func TestPagesAboutAGuestAdviseNothingOfAccounts(t *testing.T) {
	s, _ := newGuestsShop(t)
	forAccounts := regexp.MustCompile(`(?i)\bjoined|isthmus join|--account|invitation code|could read all topics|not known|unchecked`)
	for address, want := range map[string]string{
		"/access":                           guestAddress,
		"/access/partners/acme":             "/do/guest-password?",
		"/access/invitations":               "guest at " + guestAddress,
		"/do/invite?kind=guest":             "--guest HOST:PORT",
		"/do/invite?group=acme":             "--guest " + guestAddress,
		"/do/partner-topic?group=acme":      "--access read",
		"/do/grant?group=acme":              "--access read",
		"/do/revoke?group=acme":             "load balancer",
		"/do/delete-invitation?name=acme-2": "keeps its access and its password",
		"/do/guest-password?group=acme":     "user password acme --group acme",
	} {
		status, body := s.get("admin", address)
		if found := forAccounts.FindString(body); status != http.StatusOK || !strings.Contains(body, want) || found != "" {
			t.Errorf("%s: status %d, lacks %q, or has %q", address, status, want, found)
		}
	}
	if _, body := s.get("owner", "/do/invite?topic=orders"); !strings.Contains(body, "kind=guest&amp;topic=orders") {
		t.Error("the form for accounts doesn't lead to that for guests")
	}
	for person, want := range map[string]int{"owner": http.StatusOK, "view": http.StatusForbidden, "member": http.StatusForbidden} {
		if status, _ := s.post(person, "/do/guest-password?group=acme"); status != want {
			t.Errorf("a new password by %s: status %d, want %d", person, status, want)
		}
	}
	if status, _ := s.post("admin", "/do/guest-password?group=shop"); status != http.StatusNotFound {
		t.Errorf("a new password for another group: status %d", status)
	}
}

func TestAGuestsPasswordIsShownOnce(t *testing.T) {
	const password = "correct-horse"
	values := "address          " + guestAddress + "\nsecurity         SASL_SSL, SCRAM-SHA-512\nuser             acme\npassword         " +
		password + "\ntopics           orders\nconsumer groups  begin with acme-\n"
	s, w := newGuestsShop(t)
	var log bytes.Buffer
	var out Output
	s.console.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	s.console.Run = func(_ context.Context, _ *client.Client, args []string) (Output, error) {
		s.ran = append(s.ran, args)
		w.users[0].Passwords[0].Changed = w.users[0].Passwords[0].Changed.Add(time.Second)
		return out, nil
	}
	shownOnce := func(path, form string) {
		t.Helper()
		r, answer := httptest.NewRequest(http.MethodPost, path, strings.NewReader(form)), httptest.NewRecorder()
		r.Header = http.Header{"Person": {"owner"}, "Content-Type": {"application/x-www-form-urlencoded"}}
		s.handler.ServeHTTP(answer, r)
		before, after, _ := strings.Cut(answer.Body.String(), `id="password"`)
		box, after, _ := strings.Cut(after, "</code>")
		if !strings.Contains(box, password) || strings.Contains(before+after, password) ||
			strings.Contains(before, "data-stream=\"/") || answer.Header().Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %v\n%s", path, answer.Header(), answer.Body)
		}
	}
	for _, out = range []Output{{Text: values}, {Text: "aws iam create-role\n", Notes: "a note\n" + values + "✓ Invited acme.\n"}} {
		shownOnce("/do/invite", "kind=guest&group=acme&guest="+guestAddress+"&share=shop")
	}
	if got, want := strings.Join(s.ran[0], " "), "invite create acme --guest "+guestAddress+" --share shop --until 90d --print sh"; got != want {
		t.Errorf("ran %s, want %s", got, want)
	}

	_, page := s.get("owner", "/do/guest-password?group=acme")
	form := "group=acme&user=acme&was=" + regexp.MustCompile(`name="was" value="(\w+)"`).FindStringSubmatch(page)[1]
	s.ran, out = nil, Output{Text: "changed the password of user acme\npassword: " + password + "\n"}
	shownOnce("/do/guest-password", form)
	_, reloaded := s.post("owner", "/do/guest-password?"+form)
	if len(s.ran) != 1 || strings.Contains(reloaded, password) || !strings.Contains(reloaded, "has just got a new password") {
		t.Errorf("reloading ran %q, and shows\n%s", s.ran, reloaded)
	}
	if strings.Contains(log.String(), password) {
		t.Errorf("the log has the password: %s", &log)
	}
}
