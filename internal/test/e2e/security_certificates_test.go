//go:build e2e && linux

package e2e

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
)

// misusesCertificates tries certificates that the control plane has really issued, for more than they were meant for.
func (w *twoAccounts) misusesCertificates() {
	w.t.Helper()
	w.keepsOldCertificates()
	w.readsANeighboursCache()
}

// joinWithToken logs an agent in with a new join token. It returns the agent's certificate and the name of its binding.
func (c *caller) joinWithToken(operator *caller, token, group, agent string, roles ...string) (tls.Certificate, string) {
	c.t.Helper()
	hash := sha256.Sum256([]byte(token))
	c.check(operator.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutJoinToken{PutJoinToken: &controlpb.JoinToken{
		Hash: hash[:], Until: time.Now().Add(time.Hour).UnixMilli(), Group: group, Roles: roles, IdPrefixes: []string{group},
	}}}))
	certificate, err := c.authenticate(group, agent, roles, func(r *controlpb.AuthenticateRequest) { r.Method, r.Proof = "token", []byte(token) })
	c.check(err)
	return certificate, "join-" + hex.EncodeToString(hash[:8])
}

func (w *twoAccounts) keepsOldCertificates() {
	w.t.Helper()
	const actor = "agent that has joined with tokens"
	renew := func(shown tls.Certificate, roles ...string) (tls.Certificate, error) {
		return w.call(actor, w.net.A, shown).authenticate("guests", "guest", roles, func(r *controlpb.AuthenticateRequest) { r.Method = identity.MethodMTLS })
	}
	c, operator := w.callAs(actor, "", w.net.A), w.admin()
	earlier, _ := c.joinWithToken(operator, "first", "guests", "guest", "fetch")
	earlier, err := renew(earlier, "fetch")
	c.may("log in by the certificate of its token", 0, err)
	copied, binding := c.joinWithToken(operator, "second", "guests", "guest", "fetch", "produce")
	_, err = renew(earlier, "fetch", "produce")
	c.denied("claim the roles of a later token by the certificate of an earlier one", err)
	_, err = renew(earlier, "fetch")
	c.denied("log in at all by that certificate", err)

	renewed, err := renew(copied, "fetch", "produce")
	w.check(err)
	_, err = renew(renewed, "fetch", "produce")
	c.may("renew the certificate of the later token", 0, err)
	_, err = renew(copied, "fetch", "produce")
	evidence, denied := security.DeniedByControl(err, codes.PermissionDenied)
	c.attempt(actor, "log in by a copy of the certificate from before", security.Control, evidence+"; status names the copy",
		denied && strings.Contains(w.status(), "isthmus binding delete "+binding))
	w.operator("binding", "delete", binding)
}

// readsANeighboursCache gives the group of analytics an agent that only produces.
func (w *twoAccounts) readsANeighboursCache() {
	w.t.Helper()
	const actor = "produce agent in a group that also fetches"
	w.operator("group", "alter", "analytics", "--roles", "produce,fetch")
	c, operator := w.callAs(actor, "", w.net.B), w.admin()
	reader, readers := c.joinWithToken(operator, "reader", "analytics", "analytics-reader", "fetch")
	w.works("fetch", "talk to the cache of another agent of its group", w.askCache(reader))
	writer, writers := c.joinWithToken(operator, "writer", "analytics", "analytics-writer", "produce")
	err := w.askCache(writer)
	w.attempt(actor, "talk to the cache of a fetch agent", security.Agent, fmt.Sprint(err), err != nil && strings.Contains(err.Error(), "bad certificate"))
	w.operator("binding", "delete", readers)
	w.operator("binding", "delete", writers)
	w.operator("group", "alter", "analytics", "--roles", "fetch")
}

// askCache sends an empty request to the cache of the first fetch agent. It returns nil if the cache answers.
func (w *twoAccounts) askCache(shown tls.Certificate) error {
	plain, err := w.net.B.Dial(w.brief(), "tcp", w.net.B.At(peerPort))
	w.check(err)
	defer plain.Close()
	w.check(plain.SetDeadline(time.Now().Add(timeout)))
	conn := tls.Client(plain, &tls.Config{Certificates: []tls.Certificate{shown}, InsecureSkipVerify: true, MinVersion: tls.VersionTLS13}) // a thief doesn't care who answers
	w.check(conn.Handshake())
	_, sent := conn.Write(make([]byte, 4))
	if _, err := io.ReadFull(conn, make([]byte, 1)); err != nil {
		return err // with TLS 1.3, a client learns of the refusal when it reads
	}
	return sent
}

// callsThroughAProxy calls new control planes without bindings, which listen on loopback behind a proxy that only copies bytes.
func (w *twoAccounts) callsThroughAProxy() {
	w.t.Helper()
	for i, try := range []struct {
		what, host string
		flags      []string
	}{
		{"be the operator of a new cluster on loopback, through a proxy", "isthmus.example", nil},
		{"the same, addressed to localhost, with --require-login", "localhost", []string{"--require-login"}},
	} {
		dir, address, http := filepath.Join(w.dir, fmt.Sprint("new-", i)), fmt.Sprint("127.0.0.1:", proxyPort+10+i), fmt.Sprint("127.0.0.1:", proxyPort+20+i)
		node := w.startIn(w.net.Services, nil, w.bin, append([]string{"control", "--cluster", "new", "--data-dir", filepath.Join(dir, "data"),
			"--bucket", "file://" + filepath.Join(dir, "bucket"), "--listen", address, "--http", http}, try.flags...)...)
		w.readyIn(w.net.Services, "a new control plane", http)
		proxy, err := security.NewRelay(w.net.Services, proxyPort+i, address)
		w.check(err)
		conn, err := grpc.NewClient("passthrough:///"+try.host, grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
				return w.net.A.Dial(ctx, "tcp", proxy.Address())
			}))
		w.check(err)
		c := &caller{twoAccounts: w, actor: "stranger", denial: codes.Unauthenticated, conn: conn}
		c.denied(try.what, c.see())
		w.check(conn.Close())
		proxy.Away()
		node.Kill()
	}
}
