package gate

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
)

// Limits of a request's body.
const (
	maxBody  = 256 << 10
	bodyTime = time.Minute // longer than a command may take, because its end cancels the request
)

// Loopback returns the host names by which a browser reaches its own machine.
func Loopback() []string { return []string{"127.0.0.1", "localhost", "::1"} }

// AnyHost lets Protect accept every host name. It is only for pages that anybody on the network may use.
const AnyHost = "*"

// Protect guards a handler against other sites. It refuses changes that come from another origin, and requests for a host name that is
// not listed, which is how a site would read answers after pointing its own name at this address. It bounds bodies, and tells browsers
// to run no inline scripts and to show the pages in no frame.
func Protect(h http.Handler, hosts ...string) http.Handler {
	origins := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Set("Content-Security-Policy", console.ContentPolicy)
		header.Set("X-Frame-Options", "DENY")
		header.Set("X-Content-Type-Options", "nosniff")
		header.Set("Referrer-Policy", "same-origin") // with no-referrer, browsers send forms without their origin
		header.Set("Cross-Origin-Opener-Policy", "same-origin")
		header.Set("Cross-Origin-Resource-Policy", "same-origin")
		header.Set("Cache-Control", "no-store")
		host := (&url.URL{Host: r.Host}).Hostname()
		switch {
		case !slices.ContainsFunc(hosts, func(allowed string) bool { return allowed == AnyHost || strings.EqualFold(allowed, host) }):
			http.Error(w, fmt.Sprintf("the console is not served under the name %.100q: use its own address; a proxy must pass the Host header on", host), http.StatusMisdirectedRequest)
		case r.Method != http.MethodGet && r.Method != http.MethodHead && r.Method != http.MethodPost:
			header.Set("Allow", "GET, HEAD, POST")
			http.Error(w, "the console answers only GET, HEAD and POST", http.StatusMethodNotAllowed)
		case origins.Check(r) != nil:
			http.Error(w, "another site sent this request: open the console itself and try again", http.StatusForbidden)
		case r.ContentLength > maxBody:
			http.Error(w, fmt.Sprintf("the request has more than %d bytes", maxBody), http.StatusRequestEntityTooLarge)
		default:
			if r.ContentLength != 0 {
				if err := http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyTime)); err != nil && !errors.Is(err, http.ErrNotSupported) {
					return // the connection is gone
				}
			}
			r.Body = http.MaxBytesReader(w, r.Body, maxBody)
			h.ServeHTTP(w, r)
		}
	})
}
