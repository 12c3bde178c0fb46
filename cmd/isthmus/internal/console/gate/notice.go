package gate

import (
	"crypto/sha256"
	"encoding/base64"
	"html/template"
	"net/http"
	"net/url"
	"strings"
)

// notice is a page for somebody who is not, or not yet, in the console.
type notice struct {
	Title    string
	Text     string
	Commands []string
	After    string // text below the commands
	Link     string // a path of the console
	LinkText string
	Forward  bool // the browser follows the link by itself
}

const noticeStyle = `:root{color-scheme:light dark}body{font:1rem/1.5 system-ui,sans-serif;max-width:44rem;margin:12vh auto;padding:0 1rem;overflow-wrap:anywhere}` +
	`h1{font-size:1.5rem}pre{white-space:pre-wrap;padding:.75rem;border:1px solid #8888;border-radius:.4rem;user-select:all}`

// noticePolicy allows the style of notices by its hash, and nothing else.
var noticePolicy = func() string {
	sum := sha256.Sum256([]byte(noticeStyle))
	return "default-src 'none'; style-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'; form-action 'none'; base-uri 'none'; frame-ancestors 'none'"
}()

var noticePage = template.Must(template.New("notice").Parse(`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{{.Title}} · isthmus</title>
<style>` + noticeStyle + `</style>
<main>
<h1>{{.Title}}</h1>
{{with .Text}}<p>{{.}}</p>{{end}}
{{range .Commands}}<pre>{{.}}</pre>{{end}}
{{with .After}}<p>{{.}}</p>{{end}}
{{if .Link}}<p><a href="{{.Link}}">{{.LinkText}}</a></p>{{end}}
</main>
`))

func (n notice) write(w http.ResponseWriter, status int) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", noticePolicy)
	if n.Forward {
		w.Header().Set("Refresh", "0; url="+n.Link)
	}
	w.WriteHeader(status)
	_ = noticePage.Execute(w, n) // fails only if the browser is gone
}

// enter sends a browser that has just got its cookie to a page. A redirect would still count as coming from the site before, and
// browsers would hold back a cookie with SameSite=Strict. After this page, the request comes from the console itself.
func enter(w http.ResponseWriter, path string) {
	notice{Title: "Signed in", Link: localPath(path), LinkText: "Continue to the console", Forward: true}.write(w, http.StatusOK)
}

// maxPath is the longest address of a page to which a browser returns after it has signed in.
const maxPath = 1024

// localPath returns path if it leads to a page of this console, and "/" otherwise. Browsers read //host and /\host as other sites, and
// drop tabs and line breaks before they look.
func localPath(path string) string {
	odd := func(c rune) bool { return c <= ' ' || c > '~' || c == '\\' }
	u, err := url.ParseRequestURI(path)
	if err != nil || len(path) > maxPath || strings.ContainsFunc(path, odd) || path[0] != '/' || strings.HasPrefix(path, "//") || strings.HasPrefix(u.Path, authPaths) {
		return "/"
	}
	return path
}

// authPaths is the prefix of the paths that the pages leave to this package.
const authPaths = "/auth/"

// isPage reports whether a request is for a page that the browser will show, and not for a stream, a script or a form.
func isPage(r *http.Request) bool {
	mode := r.Header.Get("Sec-Fetch-Mode")
	return r.Method != http.MethodPost && !isStream(r) && (mode == "" || mode == "navigate")
}
