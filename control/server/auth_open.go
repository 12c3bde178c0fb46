package server

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// RequireLogin is for Deps.Authenticators. It turns off the login method open, so callers from loopback must prove their identity even
// before the first binding exists.
func RequireLogin() identity.Authenticator { return notOpen{} }

// notOpen stands in for the method open, and admits nobody.
type notOpen struct{}

const loginRequired = "log in: this control plane runs with --require-login"

func (notOpen) Method() string { return methodOpen }

func (notOpen) Authenticate(context.Context, identity.Challenge, []byte, identity.Peer) (identity.Proven, error) {
	return identity.Proven{}, fmt.Errorf("%w: %s", identity.ErrRefused, loginRequired)
}

func (s *service) requiresLogin() bool {
	return slices.ContainsFunc(s.authenticators, func(a identity.Authenticator) bool { return a.Method() == methodOpen })
}

// isOpen reports whether a caller without a proof is admitted: it comes from this machine, and no operator
// has made a binding yet.
func (s *service) isOpen(ctx context.Context) bool { return s.whyNotOpen(ctx) == "" }

// whyNotOpen explains why a caller must prove its identity. It is empty if it need not.
func (s *service) whyNotOpen(ctx context.Context) string {
	switch {
	case !s.unbound():
		return "log in: this cluster has bindings"
	case s.requiresLogin():
		return loginRequired
	case isExternal(ctx):
		return "log in: this address is reached from beyond its machine"
	}
	if sign := signOfProxy(ctx); sign != "" {
		return "log in, or connect to 127.0.0.1 on the control node's machine: the call seems to come through a proxy, because " + sign
	}
	return ""
}

func (s *service) unbound() (open bool) {
	s.node.Peek(func(st *control.State) { open = st.Open() })
	return open
}

// warnIfOpen logs a warning at the start of a term if the cluster is open.
func (s *service) warnIfOpen() {
	if s.local && s.unbound() && !s.requiresLogin() {
		s.log.Warn("this cluster has no bindings: every caller from this machine is an operator and may be any agent, until you create the first binding (isthmus binding create --help); behind a proxy or tunnel, use --require-login", "listen", s.config.Listen)
	}
}

// forwardingHeaders are those that proxies of HTTP/2 add.
var forwardingHeaders = []string{
	"forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-forwarded-client-cert", "x-real-ip", "x-envoy-external-address",
}

// signOfProxy returns the evidence that a call to loopback came from another machine, or "" if there is none. Behind a proxy that only
// copies bytes, the caller chooses all of this.
func signOfProxy(ctx context.Context) string {
	for _, header := range forwardingHeaders {
		if len(metadata.ValueFromIncomingContext(ctx, header)) > 0 {
			return "it has the header " + header
		}
	}
	p, ok := peer.FromContext(ctx)
	if !ok || p.Addr.Network() != "tcp" { // inside this process, names mean nothing
		return ""
	}
	names := metadata.ValueFromIncomingContext(ctx, ":authority")
	if info, ok := p.AuthInfo.(credentials.TLSInfo); ok {
		names = append(names, info.State.ServerName)
	}
	for _, name := range names {
		if !meansThisMachine(name) {
			return fmt.Sprintf("it is addressed to %.100q", name)
		}
	}
	return ""
}

// meansThisMachine reports whether a host, with or without a port, leads every caller to its own machine. Control nodes call each other
// by nodeName, which leads nowhere.
func meansThisMachine(host string) bool {
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	if ip, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		return ip.Unmap().IsLoopback() || ip.IsUnspecified()
	}
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	return host == "" || host == "localhost" || strings.HasSuffix(host, ".localhost") || host == nodeName
}
