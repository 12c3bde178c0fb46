package remote

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Limits are those of the connections to one server.
type Limits struct {
	Timeout  time.Duration // of one request, with all its repetitions
	MaxConns int           // connections in use at the same time; further requests wait
}

// DefaultLimits suit every service.
func DefaultLimits() Limits { return Limits{Timeout: 60 * time.Second, MaxConns: 512} }

// Validate reports all faults at once.
func (l Limits) Validate() error {
	var faults []error
	if l.Timeout <= 0 {
		faults = append(faults, fmt.Errorf("timeout %v is not above 0", l.Timeout))
	}
	if l.MaxConns <= 0 {
		faults = append(faults, fmt.Errorf("connection limit %d is not above 0", l.MaxConns))
	}
	return errors.Join(faults...)
}

// CheckEndpoint reports why endpoint isn't the address of a server. instead explains where credentials belong.
func CheckEndpoint(endpoint, instead string) error {
	u, err := url.Parse(endpoint)
	switch {
	case strings.Contains(endpoint, "@"): // first, because the other messages show the endpoint
		return fmt.Errorf("the endpoint contains credentials: set %s instead", instead)
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "":
		return fmt.Errorf("endpoint %q is not an address: write http://HOST:PORT or https://HOST:PORT", endpoint)
	case strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "":
		return fmt.Errorf("endpoint %q has more than scheme, host and port", endpoint)
	}
	return nil
}

// Transport sends many parallel requests to one host. It doesn't use HTTP/2, whose single connection would be a bottleneck,
// and keeps enough idle connections for the next flush.
type Transport struct {
	limits      Limits
	authorities *userfile.Authorities // nil: those of the system
	current     atomic.Pointer[http.Transport]

	looking sync.Mutex
	looked  time.Time      // when the authorities were last read; guarded by looking
	roots   *x509.CertPool // those of current; guarded by looking
}

// lookInterval is how often requests look for changes of the authorities.
const lookInterval = time.Second

// NewTransport returns a transport that trusts the system's certificates, and those in caFiles even when they change.
func NewTransport(l Limits, caFiles ...string) (*Transport, error) {
	authorities, err := trusted(caFiles...)
	if err != nil {
		return nil, err
	}
	t := &Transport{limits: l, authorities: authorities}
	t.current.Store(connections(l, nil))
	if authorities == nil {
		return t, nil
	}
	return t, t.reload()
}

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = gathered(r)
	if t.authorities == nil {
		return t.current.Load().RoundTrip(r)
	}
	if t.looking.TryLock() { // other requests don't wait for the disk
		if time.Since(t.looked) > lookInterval {
			_ = t.reload() // the last valid authorities stay; it is reported below if they don't suffice
		}
		t.looking.Unlock()
	}
	response, err := t.current.Load().RoundTrip(r)
	if IsTrust(err) {
		t.looking.Lock()
		defer t.looking.Unlock()
		if unread := t.reload(); unread != nil {
			err = fmt.Errorf("%w, and the CA certificates can't be read again: %w", err, unread)
		}
	}
	return response, err
}

// reload opens new connections if the authorities have changed, because those of an http.Transport are fixed. The caller holds
// looking.
func (t *Transport) reload() error {
	t.looked = time.Now()
	roots, err := t.authorities.Pool()
	if roots != t.roots {
		t.roots = roots
		t.current.Swap(connections(t.limits, roots)).CloseIdleConnections()
	}
	return err
}

// CloseIdleConnections closes the connections without a request.
func (t *Transport) CloseIdleConnections() { t.current.Load().CloseIdleConnections() }

// connections returns a pool of connections that trust roots, or the system's certificates if that is nil.
func connections(l Limits, roots *x509.CertPool) *http.Transport {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	return &http.Transport{
		Proxy:                  http.ProxyFromEnvironment,
		DialContext:            dial,
		TLSClientConfig:        &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12, ClientSessionCache: tls.NewLRUClientSessionCache(64)},
		TLSHandshakeTimeout:    5 * time.Second,
		ResponseHeaderTimeout:  l.Timeout,
		IdleConnTimeout:        20 * time.Second, // shorter than that of servers, so that a put rarely uses a closed connection
		MaxIdleConns:           l.MaxConns,
		MaxIdleConnsPerHost:    l.MaxConns,
		MaxConnsPerHost:        l.MaxConns,
		DisableCompression:     true, // ranges are positions in the stored bytes
		WriteBufferSize:        64 << 10,
		ReadBufferSize:         16 << 10,
		Protocols:              protocols,
		OnProxyConnectResponse: nameProxy,
	}
}

// nameProxy returns the error for a proxy that refuses a tunnel. net/http would only say "Forbidden", as if the bucket had.
func nameProxy(_ context.Context, proxy *url.URL, request *http.Request, answer *http.Response) error {
	if answer.StatusCode == http.StatusOK {
		return nil
	}
	return fmt.Errorf("the proxy %s of HTTPS_PROXY answers %d %s for %s (hosts in NO_PROXY are reached directly)",
		proxy.Host, answer.StatusCode, http.StatusText(answer.StatusCode), request.Host)
}

// NewClient returns a client that doesn't follow redirects: a server that isn't the bucket's must not get its data.
func NewClient(t *Transport) *http.Client {
	return &http.Client{Transport: t, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}
