//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"net"
	"os/exec"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

func dial(address string) error {
	c, err := net.DialTimeout("tcp", address, time.Second)
	if err == nil {
		c.Close()
	}
	return err
}

// TestDemoPage opens the demo's page in Chromium. The numbers must change, the page's button must kill an agent that
// then returns, and no record may be lost.
func TestDemoPage(t *testing.T) {
	needProgram(t, "chromium")
	page := freeport.Of(t)
	cmd := exec.Command(need(t, "ISTHMUS_BIN"), "demo", "--for", "45s", "--open=false", "--output", "json", "--http", page)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	demo := proc.Start(t, cmd)
	eventually.Succeeds(t, "the page is served", func() error { return dial(page) })

	browse(t, "http://"+page+"/")

	if err := demo.Wait(); err != nil {
		t.Fatalf("demo: %v\n%s\n%s", err, stdout.String(), tail(stderr.String(), 30))
	}
	var printed map[string]any
	if err := json.Unmarshal(stdout.Bytes(), &printed); err != nil {
		t.Fatalf("demo printed %q: %v", stdout.String(), err)
	}
	result := map[string]float64{}
	for name, value := range printed {
		if n, ok := value.(float64); ok {
			result[name] = n
		}
	}
	if thief, _ := printed["thief"].(map[string]any); thief["attempts"] == 0.0 || thief["attempts"] != thief["denied"] {
		t.Errorf("of the thief: %v, want every attempt denied", printed["thief"])
	}
	for _, name := range []string{"produced", "consumed", "produce_p50_ms", "produce_p99_ms", "e2e_p50_ms", "e2e_p99_ms", "puts", "gets"} {
		if result[name] <= 0 {
			t.Errorf("%s = %v, want more than 0", name, result[name])
		}
	}
	for _, name := range []string{"lost", "duplicated", "reordered"} {
		if value, ok := result[name]; !ok || value != 0 {
			t.Errorf("%s = %v (%v), want 0", name, value, ok)
		}
	}
}

// browse checks that the numbers change, and presses the button.
func browse(t *testing.T, url string) {
	t.Helper()
	ctx, cancel := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:], chromedp.DisableGPU,
		chromedp.NoSandbox, chromedp.Flag("disable-dev-shm-usage", true), chromedp.WSURLReadTimeout(timeout), chromedp.WindowSize(1400, 900))...)
	defer cancel()
	ctx, cancel = chromedp.NewContext(ctx)
	defer cancel()
	ctx, cancel = context.WithTimeout(ctx, timeout)
	defer cancel()

	if _, err := chromedp.Run(ctx, chromedp.Navigate(url)); err != nil {
		t.Fatalf("open the page: %v", err)
	}
	waitFor := func(what, condition string) {
		t.Helper()
		if _, err := chromedp.Run(ctx, chromedp.Poll[bool](condition)); err != nil {
			t.Fatalf("wait until %s: %v", what, err)
		}
	}
	number := func(id string) string {
		return `Number(document.getElementById("` + id + `").textContent.replaceAll(",", ""))`
	}
	waitFor("events are produced", number("produced")+" > 100")
	waitFor("events are consumed", number("consumed")+" > 100")
	waitFor("objects arrive", number("puts")+" > 3 && document.querySelectorAll('#objects li').length > 3")
	waitFor("latency is shown", `parseInt(document.getElementById("e2e_p99").textContent) > 0`)
	place := func(n string) string { return `document.getElementById("event").dataset.place === "` + n + `"` }
	waitFor("an event with a name reaches analytics", place("2")+` && document.getElementById("event").textContent !== "" && document.getElementById("topic").textContent === "game-events"`)
	waitFor("a sign-up loses its email address", `document.querySelector("#filtered_sent del")?.textContent.includes("@example.com") &&
		/^[^@]*"country"[^@]*$/.test(document.getElementById("filtered_read").textContent)`)
	click := func() {
		t.Helper()
		if _, err := chromedp.Run(ctx, chromedp.Click("#agent_prod-1 button")); err != nil {
			t.Fatalf("press the button: %v", err)
		}
	}
	click()
	waitFor("the agent is killed", `document.querySelector("#agent_prod-1.down") !== null`)
	waitFor("events are still produced", `(() => { window.before ??= `+number("produced")+`; return `+number("produced")+` > window.before + 300; })()`)
	click()
	waitFor("the agent is back", `document.querySelector("#agent_prod-1:not(.down)") !== null`)
	waitFor("the thief is denied", number("attempts")+" >= 17 && "+number("attempts")+" === "+number("denied"))
	press := func() {
		t.Helper()
		if _, err := chromedp.Run(ctx, chromedp.Click("#revoke")); err != nil {
			t.Fatalf("press the button that tries the attacks: %v", err)
		}
	}
	press()
	waitFor("analytics is revoked and falls behind", `document.getElementById("revoke").dataset.revoked === "true" && parseInt(document.getElementById("lag").textContent.replaceAll(",", "")) > 100`)
	waitFor("the event waits in the bucket", place("1")+` && document.getElementById("step_read").textContent.includes("no access")`)
	press()
	waitFor("analytics reads again", `(() => { window.read ??= `+number("consumed")+`; return document.getElementById("revoke").dataset.revoked === "false" && `+number("consumed")+` > window.read + 100; })()`)
	if _, err := chromedp.Run(ctx, chromedp.Navigate(url+"map")); err != nil {
		t.Fatalf("open the map: %v", err)
	}
	// The group mirror has lines on both sides too. A line's classes are the places of its ends.
	waitFor("the console's map shows both accounts with traffic", `(() => {
		const place = (column, name) => [...document.querySelectorAll(".mesh > .column")[column].querySelectorAll(".node b")].findIndex(e => e.textContent === name);
		const busy = end => document.querySelector(".mesh path." + end + ".s" + place(1, "default") + ':not([stroke-width="1"])');
		return !!(document.querySelector(".mesh") && busy("w" + place(0, "prod")) && busy("r" + place(2, "analytics")));
	})()`)
}
