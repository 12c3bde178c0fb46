//go:build e2e

package cluster

import (
	"bufio"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// thiefTries is the number of attempts in one round of the demo's thief.
const thiefTries = 19

// TestTheDemoIsSoundAndLeavesNothing runs the demo, uses all buttons of its page, and checks its result.
func TestTheDemoIsSoundAndLeavesNothing(t *testing.T) {
	if !isolated(t) {
		return
	}
	left := leftBehind(t)
	page := freeport.Of(t)
	d := startProcess(t, "demo", "--open=false", "--output", "json", "--http", page)
	eventually.True(t, "the page is served", func() bool {
		status, body := get(page, "/")
		return status == http.StatusOK && strings.Contains(body, "Two accounts, one stream")
	})
	if status, body := get(page, "/map"); status != http.StatusOK || !strings.Contains(body, "AWS 333333333333") {
		t.Errorf("the demo's map: status %d:\n%s", status, body)
	}
	live := demoEvents(t, page)
	eventually.True(t, "events flow from one account to the other", func() bool { s := live(); return s.Produced > 100 && s.Consumed > 100 && s.Puts > 0 && s.Gets > 0 })
	eventually.True(t, "a sign-up reaches analytics, and the terminal shows it", func() bool { return live().Filtered.Read != "" && d.logs("at analytics") })
	before := live().Filtered
	if want := regexp.MustCompile(`"email":"\w+@example.com",`).ReplaceAllString(before.Sent, ""); before.Read != want || want == before.Sent {
		t.Errorf("%s arrived as %s, want all but its email address", before.Sent, before.Read)
	}
	order := func(what string) int {
		response, err := http.Post("http://"+page+"/agents/prod-1/"+what, "", nil)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		return response.StatusCode
	}
	if got := order("kill"); got != http.StatusNoContent {
		t.Errorf("kill: status %d", got)
	}
	if got := order("kill"); got != http.StatusConflict {
		t.Errorf("kill it again: status %d, want 409", got)
	}
	up := func() bool {
		return slices.ContainsFunc(live().Agents, func(a demoAgent) bool { return a.Name == "prod-1" && a.Up })
	}
	eventually.True(t, "the page shows that the agent is killed", func() bool { return !up() })
	if got := order("return"); got != http.StatusNoContent {
		t.Errorf("return: status %d", got)
	}
	eventually.True(t, "the page shows that the agent runs", up)
	open := func(what string) int {
		response, err := http.Post("http://"+page+"/analytics/"+what, "", nil)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		return response.StatusCode
	}
	if got := open("revoke"); got != http.StatusNoContent {
		t.Errorf("revoke: status %d", got)
	}
	eventually.True(t, "the page shows that access is revoked", func() bool { return live().Revoked })
	if got := open("revoke"); got != http.StatusConflict {
		t.Errorf("revoke it again: status %d, want 409", got)
	}
	eventually.True(t, "production continues, and analytics stalls", func() bool { s := live(); return s.Lag > 100 && s.ConsumeRate == 0 && s.ProduceRate > 0 })
	if got := open("restore"); got != http.StatusNoContent {
		t.Errorf("restore: status %d", got)
	}
	eventually.True(t, "the page shows that access is restored by a new request", func() bool {
		s := live()
		return !s.Revoked && strings.Contains(s.Request.Asked, "has stopped") && strings.Contains(s.Request.Approved, "approved request 2")
	})
	eventually.True(t, "the thief has tried everything", func() bool { return live().Thief.Attempts >= thiefTries })
	revokedAt := live().Produced
	eventually.True(t, "analytics has read what waited, and the page has followed an event to it", func() bool {
		s := live()
		return s.Consumed > revokedAt && s.Topic == "game-events" && s.Followed.Text != "" && s.Followed.Stored > 0 && s.Followed.Read > 0
	})
	before = live().Filtered
	eventually.True(t, "sign-ups arrive again", func() bool { return live().Filtered != before })
	// An interrupt doesn't wait for a consumer without access, and what it hasn't read is not lost.
	if got := open("revoke"); got != http.StatusNoContent {
		t.Errorf("revoke: status %d", got)
	}
	eventually.True(t, "analytics stalls again", func() bool { s := live(); return s.Lag > 100 && s.ConsumeRate == 0 })
	d.stops()
	if !strings.Contains(d.stderr.String(), "stopping") {
		t.Errorf("it does not say that it stops:\n%s", d.stderr.String())
	}
	for _, want := range []string{"ana asked that analytics may read", "demo approved request 1", "demo approved request 2"} {
		if !d.logs(want) {
			t.Errorf("it does not say %q:\n%s", want, d.stderr.String())
		}
	}
	checkDemoResult(t, d.stdout.String())
	if found := left(); len(found) > 0 {
		t.Errorf("it has left %v", found)
	}
}

// demoEvents returns a function that reads the next numbers from the page.
func demoEvents(t *testing.T, page string) func() demoSnapshot {
	t.Helper()
	response, err := http.Get("http://" + page + "/events")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { response.Body.Close() })
	lines := bufio.NewScanner(response.Body)
	return func() (s demoSnapshot) {
		for lines.Scan() {
			data, found := strings.CutPrefix(lines.Text(), "data: ")
			if !found {
				continue
			}
			if err := json.Unmarshal([]byte(data), &s); err != nil {
				t.Fatalf("an event does not read: %v: %s", err, data)
			}
			return s
		}
		t.Fatalf("the stream has ended: %v", lines.Err())
		return s
	}
}

func checkDemoResult(t *testing.T, stdout string) {
	t.Helper()
	var printed map[string]any
	if err := json.Unmarshal([]byte(stdout), &printed); err != nil {
		t.Fatalf("standard output is no object: %v\n%s", err, stdout)
	}
	result := map[string]float64{}
	for name, value := range printed {
		if n, ok := value.(float64); ok {
			result[name] = n
		}
	}
	var counts demoSnapshot
	if err := json.Unmarshal([]byte(stdout), &counts); err != nil {
		t.Fatal(err)
	}
	if thief := counts.Thief; thief.Attempts < thiefTries || thief.Denied != thief.Attempts {
		t.Errorf("of %d attempts of the thief %d were denied", thief.Attempts, thief.Denied)
	}
	if counts.Revocation.Count != 2 {
		t.Errorf("revoked %d times, want twice", counts.Revocation.Count)
	}
	for _, field := range []string{"lost", "duplicated", "reordered"} {
		if n, known := result[field]; !known || n != 0 {
			t.Errorf("%s is %v, want 0", field, n)
		}
	}
	for _, field := range []string{"produced", "consumed", "produce_p50_ms", "produce_p99_ms", "e2e_p50_ms", "e2e_p99_ms", "puts", "gets"} {
		if result[field] <= 0 {
			t.Errorf("%s is %v, want more than 0", field, result[field])
		}
	}
	if result["unread"] == 0 || result["produced"] != result["consumed"]+result["unread"] {
		t.Errorf("%v events were produced, %v consumed and %v unread", result["produced"], result["consumed"], result["unread"])
	}
}
