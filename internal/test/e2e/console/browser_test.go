//go:build e2e

package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// startBrowser starts Chromium. It resolves no names, so a page that needs another host can't work.
func startBrowser(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:], chromedp.DisableGPU, chromedp.NoSandbox,
		chromedp.Flag("disable-dev-shm-usage", true), chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"), chromedp.WSURLReadTimeout(timeout))...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	must(t, chromedp.Do(ctx))
	return ctx
}

// tab is one person's window.
type tab struct {
	t    *testing.T
	ctx  context.Context
	base string // of the console's addresses
}

// openTab opens the link of a console in a window with cookies of its own.
func openTab(t *testing.T, browser context.Context, link string) *tab {
	t.Helper()
	ctx, cancel := chromedp.NewContext(browser, chromedp.WithNewBrowserContext(), chromedp.WithNewWindow(true))
	t.Cleanup(cancel)
	must(t, chromedp.Do(ctx))
	u, err := url.Parse(link)
	must(t, err)
	b := &tab{t, ctx, "http://" + u.Host}
	b.look(1280, "light")
	b.do(chromedp.Navigate(link))
	b.await("the first page", `document.querySelector("nav.tabs") !== null`)
	return b
}

// in returns the tab for use in a subtest.
func (b *tab) in(t *testing.T) *tab { return &tab{t, b.ctx, b.base} }

func run[T any](b *tab, action chromedp.Action[T]) (T, error) {
	ctx, cancel := context.WithTimeout(b.ctx, timeout)
	defer cancel()
	return chromedp.Run(ctx, action)
}

func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	_, err := run(b, chromedp.Steps(steps...))
	must(b.t, err)
}

func value[T any](b *tab, expression string) T {
	b.t.Helper()
	v, err := run(b, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	if err != nil {
		b.t.Fatalf("%s: %v", expression, err)
	}
	return v
}

// await waits until a condition holds, also across the loading of another page.
func (b *tab) await(what, condition string) {
	b.t.Helper()
	eventually.Succeeds(b.t, what, func() error {
		holds, err := run(b, chromedp.Evaluate[bool](`document.readyState === "complete" && Boolean(`+condition+`)`))
		if err != nil || holds {
			return err
		}
		text, _ := run(b, chromedp.Evaluate[string](`document.body.innerText`))
		return fmt.Errorf("the page shows:\n%s", text)
	})
}

func quote(text string) string {
	quoted, _ := json.Marshal(text)
	return string(quoted)
}

// shows waits until an element has some texts.
func (b *tab) shows(selector string, texts ...string) {
	b.t.Helper()
	for _, text := range texts {
		b.await(fmt.Sprintf("%s shows %q", selector, text), fmt.Sprintf(`document.querySelector(%s)?.innerText.includes(%s)`, quote(selector), quote(text)))
	}
}

func (b *tab) text(selector string) string {
	b.t.Helper()
	return value[string](b, `document.querySelector(`+quote(selector)+`).innerText`)
}

// open loads a page, and returns its status. On a slow machine, it waits for the control plane.
func (b *tab) open(address string) (status int) {
	b.t.Helper()
	eventually.Succeeds(b.t, "open "+address, func() error {
		answer, err := run(b, chromedp.NavigateResponse(b.base+address))
		must(b.t, err)
		if status = int(answer.Status); status == http.StatusServiceUnavailable {
			return errors.New(b.text("main"))
		}
		return nil
	})
	return status
}

// leaves does something that loads another page, and waits for that page.
func (b *tab) leaves(do func()) {
	b.t.Helper()
	value[bool](b, `window.left = true`)
	do()
	b.await("the next page", `!window.left`)
}

// visible is an expression for the first visible link or button with a text, within an element.
func visible(within, text string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%s)].find(e => e.checkVisibility() && e.innerText.trim() === %s)`, quote(within+" :is(a, button)"), quote(text))
}

// click clicks a link or a button, and waits for the next page.
func (b *tab) click(within, text string) {
	b.t.Helper()
	b.await(fmt.Sprintf("%s has %q", within, text), visible(within, text))
	b.leaves(func() { value[bool](b, visible(within, text)+`.click(), true`) })
}

// tabTo presses the tab key until the focus is on an element.
func (b *tab) tabTo(element string) {
	b.t.Helper()
	for range 150 {
		if value[bool](b, `document.activeElement === `+element) {
			return
		}
		b.do(chromedp.KeyEvent("\t"))
	}
	b.t.Fatalf("the tab key doesn't reach %s", element)
}

// enter reaches a link or a button with the keyboard, and presses the enter key.
func (b *tab) enter(within, text string) {
	b.t.Helper()
	b.tabTo(visible(within, text))
	b.leaves(func() { b.do(chromedp.KeyEvent("\r")) })
}

// fill sets fields of the page's form, as pairs of name and value. Radio buttons and check boxes are clicked.
func (b *tab) fill(pairs ...string) {
	b.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		value[bool](b, fmt.Sprintf(`((name, value) => {
			const all = [...document.querySelectorAll("form.change :is(input, textarea)")].filter(e => e.name === name);
			if (!all[0].type.startsWith("text")) return all.find(e => e.value === value).click(), true;
			all[0].value = value;
			return all[0].dispatchEvent(new Event("input", { bubbles: true }));
		})(%s, %s)`, quote(pairs[i]), quote(pairs[i+1])))
	}
}

// look sets the width of the window and the colour scheme.
func (b *tab) look(width int64, scheme string) {
	b.t.Helper()
	b.do(chromedp.EmulateViewport(width, 800))
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
	must(b.t, err)
}

// flaws lists what is wrong with a page as it is laid out.
const flaws = `(() => {
	const found = [], root = document.documentElement;
	const shown = selector => [...document.querySelectorAll(selector)].filter(e => e.checkVisibility());
	if (root.scrollWidth > root.clientWidth) found.push("it scrolls sideways");
	for (const e of shown("section, article")) if (e.scrollWidth > e.clientWidth + 1) found.push("this doesn't fit: " + e.innerText.slice(0, 40));
	if (document.title === "run" || document.querySelector("main img")) found.push("a name became markup");
	if (shown("h1").length !== 1) found.push("it needs one main heading");
	for (const e of shown("input, textarea")) if (!e.labels.length && !e.ariaLabel) found.push("a field has no label: " + e.name);
	for (const e of shown("a, button")) if (!e.innerText.trim()) found.push("a link has no text: " + e.outerHTML);
	for (const r of performance.getEntriesByType("resource")) if (!r.name.startsWith(location.origin)) found.push("it loads " + r.name);
	const light = colour => colour.match(/[\d.]+/g).slice(0, 3).map(n => n / 255).map(c => c <= .04045 ? c / 12.92 : ((c + .055) / 1.055) ** 2.4)
		.reduce((sum, c, i) => sum + c * [.2126, .7152, .0722][i], .05);
	const behind = e => getComputedStyle(e).backgroundColor.startsWith("rgba") ? behind(e.parentElement) : getComputedStyle(e).backgroundColor;
	for (const e of shown("body *").filter(e => [...e.childNodes].some(n => n.nodeType === Node.TEXT_NODE && n.data.trim()))) {
		const a = light(getComputedStyle(e).color), b = light(behind(e));
		if (Math.max(a / b, b / a) < 4.5) found.push("too little contrast: " + e.textContent.slice(0, 40));
	}
	// The server draws the map's lines for the heights in the style sheet.
	for (const svg of shown(".mesh svg")) for (const path of svg.querySelectorAll(":scope > path:not(.mirror)")) for (const name of path.classList) {
		const box = document.querySelector(".mesh .node." + name)?.getBoundingClientRect();
		const atStart = name[0] === "w" || name[0] === "s" && svg.classList.contains("out");
		const y = (svg.ownerSVGElement ?? svg).getBoundingClientRect().top + path.getPointAtLength(atStart ? 0 : path.getTotalLength()).y;
		if (name !== "blocked" && !(y > box.top && y < box.bottom)) found.push("a line misses the box " + name);
	}
	return found;
})()`

// inspect checks the page at two widths in both colour schemes, and keeps a screenshot of each.
func (b *tab) inspect(name string) {
	b.t.Helper()
	var files []string
	for _, width := range []int64{1280, 390} {
		for _, scheme := range []string{"light", "dark"} {
			b.look(width, scheme)
			for _, flaw := range value[[]string](b, flaws) {
				b.t.Errorf("%s, %d pixels, %s: %s", name, width, scheme, flaw)
			}
			files = append(files, fmt.Sprintf("%s-%d-%s.png", strings.ReplaceAll(name, " ", "-"), width, scheme))
			picture, err := run(b, chromedp.FullScreenshot(100))
			must(b.t, err)
			must(b.t, os.WriteFile(filepath.Join(album.folder(b.t), files[len(files)-1]), picture, 0o644))
		}
	}
	b.look(1280, "light")
	album.add(b.t, name, files)
}

// screenshots is a folder of screenshots with an index.
type screenshots struct {
	mu    sync.Mutex
	pages []shotPage
}

type shotPage struct {
	Name  string
	Files []string
}

var album screenshots

func (s *screenshots) folder(t *testing.T) string {
	dir := os.Getenv("ISTHMUS_SCREENSHOTS")
	if dir == "" {
		t.Fatal("ISTHMUS_SCREENSHOTS is not set: run make e2e-console")
	}
	must(t, os.MkdirAll(dir, 0o755))
	return dir
}

var index = template.Must(template.New("").Parse(`<!doctype html>
<meta charset="utf-8"><title>Screenshots of the console</title>
<style>body { font-family: sans-serif } div { display: flex; gap: 1rem; align-items: start } img { max-width: 100%; border: 1px solid gray }</style>
<h1>Screenshots of the console</h1>
<p>{{range $i, $p := .}}<a href="#{{$i}}">{{.Name}}</a> · {{end}}
{{range $i, $p := .}}<h2 id="{{$i}}">{{.Name}}</h2><div>{{range .Files}}<a href="{{.}}"><img src="{{.}}" alt="{{.}}" loading="lazy"></a>{{end}}</div>
{{end}}`))

func (s *screenshots) add(t *testing.T, name string, files []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pages = append(s.pages, shotPage{name, files})
	var page strings.Builder
	must(t, index.Execute(&page, s.pages))
	must(t, os.WriteFile(filepath.Join(s.folder(t), "index.html"), []byte(page.String()), 0o644))
}
