// Package proxydial connects to a server directly if it can, and otherwise through a proxy. HTTPS_PROXY is usually
// meant for the internet, and such a proxy refuses internal addresses. But for some machines it is the only way out.
package proxydial

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"golang.org/x/net/proxy"
)

const (
	// headStart is how long the first route is tried alone. Firewalls usually drop packets, so it may take a long time to fail.
	headStart = 300 * time.Millisecond
	// maxAnswer limits the bytes of a proxy's answer.
	maxAnswer = 64 << 10
)

// Dialer connects to one server. Its methods may be called concurrently.
type Dialer struct {
	proxy     *url.URL
	direct    dial
	headStart time.Duration

	proxyFirst  atomic.Bool
	lastProxied atomic.Bool // the newest connection goes through the proxy
	refusal     atomic.Pointer[error]
}

type dial func(ctx context.Context, network, address string) (net.Conn, error)

// FromEnvironment returns a dialer for a server that has these addresses. It returns nil if HTTPS_PROXY and NO_PROXY name no proxy
// for one of them.
func FromEnvironment(addresses ...string) (*Dialer, error) {
	var through *url.URL
	for _, address := range addresses {
		var err error
		if through, err = http.ProxyFromEnvironment(&http.Request{URL: &url.URL{Scheme: "https", Host: address}}); err != nil || through == nil {
			return nil, err
		}
	}
	return New(through), nil
}

// New returns a dialer with a proxy whose scheme is http, https, socks5 or socks5h.
func New(through *url.URL) *Dialer {
	return &Dialer{proxy: through, direct: new(net.Dialer).DialContext, headStart: headStart}
}

// Failed records that the latest connection did not reach the server, as when a firewall accepts it and resets it. The next one
// tries the other route first.
func (d *Dialer) Failed() { d.proxyFirst.Store(!d.lastProxied.Load()) }

// Refusal returns why the proxy failed, unless a connection has succeeded since. Dial may still be waiting for the direct route. A nil
// Dialer has none.
func (d *Dialer) Refusal() error {
	if d == nil {
		return nil
	}
	if err := d.refusal.Load(); err != nil {
		return *err
	}
	return nil
}

// Dial returns the first connection that either route establishes. If both fail, the error has both reasons.
func (d *Dialer) Dial(ctx context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // ends the other attempt
	type result struct {
		conn    net.Conn
		proxied bool
		err     error
	}
	results, returned := make(chan result), make(chan struct{})
	defer close(returned)
	try := func(proxied bool) {
		r := result{proxied: proxied}
		if proxied {
			r.conn, r.err = d.throughProxy(ctx, address)
		} else {
			r.conn, r.err = d.direct(ctx, "tcp", address)
		}
		select {
		case results <- r:
		case <-returned:
			if r.err == nil {
				r.conn.Close()
			}
		}
	}
	proxyFirst := d.proxyFirst.Load()
	go try(proxyFirst)
	second := time.NewTimer(d.headStart)
	defer second.Stop()
	faults := map[bool]error{} // true: the proxy, false: the direct route
	for len(faults) < 2 {
		select {
		case <-second.C:
			go try(!proxyFirst)
		case r := <-results:
			if r.err == nil {
				d.lastProxied.Store(r.proxied)
				d.refusal.Store(nil)
				return r.conn, nil
			}
			if r.proxied {
				r.err = fmt.Errorf("through the proxy %s of HTTPS_PROXY: %w", d.proxy.Host, r.err)
				d.refusal.Store(&r.err)
			}
			faults[r.proxied] = r.err
			if second.Stop() {
				go try(!proxyFirst)
			}
		}
	}
	return nil, fmt.Errorf("directly: %w; %w", faults[false], faults[true])
}

func (d *Dialer) throughProxy(ctx context.Context, address string) (net.Conn, error) {
	port, speaksHTTP := map[string]string{"http": "80", "https": "443"}[d.proxy.Scheme]
	if !speaksHTTP {
		return d.throughSOCKS(ctx, address)
	}
	connect := new(net.Dialer).DialContext
	if d.proxy.Scheme == "https" {
		connect = new(tls.Dialer).DialContext
	}
	conn, err := connect(ctx, "tcp", net.JoinHostPort(d.proxy.Hostname(), cmp.Or(d.proxy.Port(), port)))
	if err != nil {
		return nil, err
	}
	keep := context.AfterFunc(ctx, func() { conn.Close() })
	err = askForTunnel(conn, address, d.proxy.User)
	if !keep() {
		return nil, fmt.Errorf("it does not answer: %w", context.Cause(ctx))
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

func (d *Dialer) throughSOCKS(ctx context.Context, address string) (net.Conn, error) {
	socks, err := proxy.FromURL(d.proxy, proxy.Direct)
	if err != nil {
		return nil, err
	}
	withContext, ok := socks.(proxy.ContextDialer)
	if !ok {
		return nil, fmt.Errorf("its scheme %s is not supported", d.proxy.Scheme)
	}
	return withContext.DialContext(ctx, "tcp", address)
}

// askForTunnel sends CONNECT, and reads the answer. The server behind the proxy must wait for the client to begin.
func askForTunnel(conn net.Conn, address string, user *url.Userinfo) error {
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address, Header: http.Header{}}
	if user != nil {
		password, _ := user.Password()
		request.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := request.Write(conn); err != nil {
		return err
	}
	received := bufio.NewReader(io.LimitReader(conn, maxAnswer))
	answer, err := http.ReadResponse(received, request) //nolint:bodyclose // the body is the tunnel, and Close would read it
	switch {
	case err != nil:
		return fmt.Errorf("read its answer: %w", err)
	case answer.StatusCode/100 != 2:
		return fmt.Errorf("it answers %d %s", answer.StatusCode, http.StatusText(answer.StatusCode))
	case received.Buffered() > 0:
		return errors.New("it sent data before the client did")
	}
	return nil
}
