package gate

import (
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
)

// LinkLife is how long a link of Local works if nobody opens it.
const LinkLife = 10 * time.Minute

const linkPath = authPaths + "link"

// Local serves the console to the operator on whose machine it runs. Other users of the machine can reach its port too, so a browser needs
// a cookie, which it gets for a link that works once. The cookie is valid until the process ends.
type Local struct {
	http.Handler
	port   int
	person console.Person
	cookie http.Cookie
	now    func() time.Time
	busy   inProgress

	mu      sync.Mutex
	key     string // of the link; empty: it was used
	expires time.Time
}

// NewLocal returns the console for a port of the loopback address. It sets pages.Person.
func NewLocal(port int, person console.Person, pages console.Config) *Local {
	return newLocal(port, person, time.Now, func(find finder) http.Handler {
		pages.Person = find
		return console.New(pages)
	})
}

// finder returns the sender of a request.
type finder = func(*http.Request) (console.Person, error)

func newLocal(port int, person console.Person, now func() time.Time, newPages func(finder) http.Handler) *Local {
	l := &Local{port: port, person: person, now: now, cookie: http.Cookie{
		Name:  fmt.Sprint("isthmus-console-", port), // browsers share cookies among ports, and there may be a console for each cluster
		Value: rand.Text(), Path: "/", HttpOnly: true, SameSite: http.SameSiteStrictMode,
	}}
	pages := newPages(l.personOf)
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+linkPath, l.open)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if _, err := l.personOf(r); err != nil {
			askForLink(w, "This browser is not signed in")
			return
		}
		l.busy.serve(person.Name, pages, w, r)
	})
	l.Handler = Protect(mux, Loopback()...)
	return l
}

// Link returns a new link that lets one browser in. The last one stops working.
func (l *Local) Link() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.key, l.expires = rand.Text(), l.now().Add(LinkLife)
	return fmt.Sprintf("http://127.0.0.1:%d%s?key=%s", l.port, linkPath, l.key)
}

// use reports whether a key is that of the link, which then stops working.
func (l *Local) use(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.key == "" || !same(key, l.key) || !l.now().Before(l.expires) {
		return false
	}
	l.key = ""
	return true
}

func same(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

func (l *Local) open(w http.ResponseWriter, r *http.Request) {
	_, err := l.personOf(r)
	switch {
	case r.Method == http.MethodHead || r.Header.Get("Sec-Purpose") != "": // a preview or prefetch must not use the link up
		w.WriteHeader(http.StatusServiceUnavailable)
	case l.use(r.URL.Query().Get("key")):
		http.SetCookie(w, &l.cookie)
		enter(w, "/")
	case err == nil:
		enter(w, "/")
	default:
		askForLink(w, "This link was used or has expired")
	}
}

func askForLink(w http.ResponseWriter, title string) {
	notice{Title: title, Text: "Press Enter in the terminal where isthmus console runs, and open the new link that it prints."}.write(w, http.StatusUnauthorized)
}

var errNotSignedIn = errors.New("you are not signed in")

func (l *Local) personOf(r *http.Request) (console.Person, error) {
	for _, c := range r.CookiesNamed(l.cookie.Name) {
		if same(c.Value, l.cookie.Value) {
			return l.person, nil
		}
	}
	return console.Person{}, errNotSignedIn
}
