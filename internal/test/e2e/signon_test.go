//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/openid"
)

// TestWaysIntoTheConsole lets Chromium sign on at a control node that doesn't lead, and then follows the link of isthmus console. The
// provider is another site, so the browser applies its rules for SameSite.
func TestWaysIntoTheConsole(t *testing.T) {
	needProgram(t, "chromium")
	provider := openid.Start(t)
	provider.Add("ann", nil)
	c := &cluster{t: t, bin: need(t, "ISTHMUS_BIN"), dir: t.TempDir()}
	nodes, consoles := startWithConsoles(c, provider)
	leader := slices.Index(nodes, c.leader(nodes))
	here, there := consoles[(leader+1)%3], consoles[(leader+2)%3]
	if out, err := exec.Command(c.bin, "control", "admin-cert", "--data-dir", nodes[leader].dir, "--out", filepath.Join(c.dir, "admin")).CombinedOutput(); err != nil {
		t.Fatalf("admin-cert: %v\n%s", err, out)
	}
	admin := []string{"--control-ca", filepath.Join(c.dir, "admin", "ca.crt"), "--login-cert", filepath.Join(c.dir, "admin", "admin.crt"), "--login-key", filepath.Join(c.dir, "admin", "admin.key")}
	c.isthmus("topic", "create", "orders")
	c.isthmus("binding", "create", "root", "--claim", "sub=root", "--admin")

	tab := openTab(t)
	tab.do(chromedp.Navigate(here + "/catalogue"))
	tab.signOn("ann")
	tab.shows("You have no rights here yet")
	c.isthmus(append(strings.Fields(tab.value(`document.querySelector("pre").textContent`))[1:], admin...)...)
	eventually.Succeeds(t, "the command of the page lets ann in", func() error { // a follower learns of the binding a moment later
		tab.do(chromedp.Navigate(here + "/catalogue"))
		tab.signOn("ann")
		return tab.settlesOn("Sign out", "no rights")
	})
	tab.shows("ann@example.com", "orders")
	if got := tab.value(`location.href + " " + document.cookie`); got != here+"/catalogue " {
		t.Errorf("the address, and the cookies that scripts see: %q", got)
	}
	eventually.Succeeds(t, "the cookie works at another node", func() error {
		tab.do(chromedp.Navigate(there + "/catalogue"))
		return tab.settlesOn("orders", "Sign on")
	})
	tab.do(chromedp.Click(`form[action="/auth/signout"] button`))
	tab.shows("You are signed out")
	tab.do(chromedp.Navigate(here + "/"))
	tab.shows("Sign on")
	if audit := c.isthmus(append([]string{"audit"}, admin...)...); !strings.Contains(audit, "signed on to the console") || !strings.Contains(audit, "signed out") {
		t.Errorf("the audit:\n%s", audit)
	}

	local := start(t, nil, c.bin, append([]string{"console", "--open=false", "--control", c.address}, admin...)...)
	var link string
	eventually.True(t, "isthmus console prints its link", func() bool {
		printed, _ := os.ReadFile(local.Log)
		link = strings.TrimSpace(string(regexp.MustCompile(`http://127\S+\n`).Find(printed)))
		return link != ""
	})
	tab.do(chromedp.Navigate(link))
	tab.shows("Topics")
	if status, _ := fetchText(t, link); status != http.StatusUnauthorized {
		t.Errorf("the link a second time: %d", status)
	}
	if status, text := fetchText(t, "http://"+nodes[leader].http+"/"); status != http.StatusNotFound || !strings.Contains(text, consoles[leader]) {
		t.Errorf("the port of metrics: %d %s", status, text)
	}
	local.signal(os.Interrupt)
	if err := local.Wait(); err != nil {
		t.Errorf("isthmus console after Ctrl-C: %v", err)
	}
}

// startWithConsoles starts three control nodes, each with a console with TLS, and returns the consoles' URLs.
func startWithConsoles(c *cluster, provider *openid.Provider) (nodes []*controlNode, consoles []string) {
	t := c.t
	ca, err := security.NewCA(filepath.Join(c.dir, "ca"), "console")
	if err != nil {
		t.Fatal(err)
	}
	cert, key, err := ca.Server("console", "127.0.0.1")
	secret := filepath.Join(c.dir, "secret")
	if err != nil || os.WriteFile(secret, []byte(openid.Secret+"\n"), 0o600) != nil {
		t.Fatal("write the console's files: ", err)
	}
	nodes = newNodes(t, 3)
	var addresses []string
	for _, n := range nodes {
		at := freeport.Of(t)
		addresses, consoles = append(addresses, n.address), append(consoles, "https://"+at)
		provider.Register("https://" + at + "/auth/callback")
		n.process = start(t, nil, c.bin, n.args("file://"+filepath.Join(c.dir, "bucket"), "--peers", peersOf(nodes), "--console", at, "--console-tls-cert", cert, "--console-tls-key", key,
			"--console-issuer", provider.URL, "--console-client-id", openid.ClientID, "--console-client-secret-file", secret)...)
	}
	for _, n := range nodes {
		ready(t, "control node "+n.id, n.http)
	}
	c.address = strings.Join(addresses, ",")
	return nodes, consoles
}

func fetchText(t *testing.T, url string) (status int, text string) {
	t.Helper()
	answer, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(body)
}

// signOnTab is a tab of Chromium that follows redirects between sites.
type signOnTab struct {
	t   *testing.T
	ctx context.Context
}

func openTab(t *testing.T) signOnTab {
	ctx, cancel := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:], chromedp.DisableGPU, chromedp.NoSandbox,
		chromedp.Flag("disable-dev-shm-usage", true), chromedp.Flag("ignore-certificate-errors", true), chromedp.WSURLReadTimeout(timeout))...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	ctx, cancel = context.WithTimeout(ctx, 3*timeout)
	t.Cleanup(cancel)
	return signOnTab{t, ctx}
}

func (b signOnTab) do(action chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	if _, err := chromedp.Run(b.ctx, action); err != nil {
		b.t.Fatal(err)
	}
}

// value returns the text that an expression has, or the error, which occurs while the browser changes pages.
func (b signOnTab) value(expression string) string {
	text, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](expression))
	if err != nil {
		return err.Error()
	}
	return text
}

const loadedText = `document.readyState === "complete" ? document.body.textContent : ""`

func (b signOnTab) shows(words ...string) {
	b.t.Helper()
	for _, word := range words {
		if err := b.settlesOn(word); err != nil {
			b.t.Fatal(err)
		}
	}
}

// settlesOn waits for a page with one of the texts, and returns an error unless it is the first.
func (b signOnTab) settlesOn(wanted string, others ...string) (result error) {
	b.t.Helper()
	eventually.Succeeds(b.t, "the page shows "+wanted, func() error {
		text := b.value(loadedText)
		if result = fmt.Errorf("the page says: %s", text); strings.Contains(text, wanted) {
			result = nil
		} else if slices.ContainsFunc(others, func(other string) bool { return strings.Contains(text, other) }) {
			return nil
		}
		return result
	})
	return result
}

// signOn fills in the provider's form.
func (b signOnTab) signOn(name string) {
	b.t.Helper()
	b.shows("Sign on")
	b.do(chromedp.SendKeys("#name", name))
	b.do(chromedp.Click("#approve"))
}
