//go:build e2e

package e2e

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka/scram"
)

// TestReconnect restarts both agents of a group, and lets all clients log in again at once over TLS. It prints how long that
// takes, which docs/judge/performance.md uses, and fails if a client doesn't get back.
//
// A client opens a connection for metadata, then one to each agent, and has the control plane accept its ticket. A third use
// SCRAM, PLAIN and tokens. The clients share the machine with the agents, so they share the hashing of their passwords.
func TestReconnect(t *testing.T) {
	clients, users := 2000, 50
	if testing.Short() {
		clients, users = 150, 5
	}
	c := startLoginCluster(t)
	agents := []loginAgent{c.startLoginAgent(t), c.startLoginAgent(t)}
	c.prod = []*agent{agents[0].agent, agents[1].agent}
	for i := range users {
		c.createUser(t, numbered("app", i))
	}
	crowd := c.newReconnecting(t)
	for _, a := range agents { // they must remember no password
		a.Kill()
		a.start()
		ready(t, "agent", a.http)
	}
	c.meet()

	cpu := func() (agent, control time.Duration) { return agents[0].cpu() + agents[1].cpu(), c.control.cpu() }
	agentsBefore, controlBefore := cpu()
	began := time.Now()
	var all sync.WaitGroup
	var retries atomic.Int64
	for i := range clients {
		all.Go(func() {
			for pause := 50 * time.Millisecond; ; pause = min(2*pause, time.Second) { // as Java's client
				err := crowd.connect(t, agents[i%2].sasl, []string{"SCRAM-SHA-512", "PLAIN", "OAUTHBEARER"}[i%3], numbered("app", i%users))
				if err == nil {
					return
				}
				if errors.Is(err, kerr.SaslAuthenticationFailed) || time.Since(began) > 2*timeout {
					t.Errorf("client %d: %v", i, err)
					return
				}
				retries.Add(1)
				time.Sleep(pause/2 + mathrand.N(pause))
			}
		})
	}
	all.Wait()
	took := time.Since(began)
	agentsAfter, controlAfter := cpu()
	logins := 0.0
	for _, a := range agents {
		logins += metric(t, a.http, "isthmus_wire_logins_total", `result="ok"`)
	}
	t.Logf("%d clients are back after %.1f s, with %.0f logins and %d retries. Processor time: agents %.1f s, control plane %.1f s",
		clients, took.Seconds(), logins, retries.Load(), (agentsAfter - agentsBefore).Seconds(), (controlAfter - controlBefore).Seconds())
}

// reconnecting is what the clients share.
type reconnecting struct {
	tls    *tls.Config
	token  string
	salted sync.Map // by salt: a function that returns the salted password
}

func (c *loginCluster) newReconnecting(t *testing.T) *reconnecting {
	t.Helper()
	authority, err := os.ReadFile(c.ca.File())
	if err != nil {
		t.Fatal(err)
	}
	r := &reconnecting{tls: &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}, token: c.clouds.Token(loginAccount, loginRole, loginAudience, time.Hour)}
	r.tls.RootCAs.AppendCertsFromPEM(authority)
	return r
}

// connect does what a client does when it has lost all connections. Those that it keeps stay open until the test ends.
func (r *reconnecting) connect(t *testing.T, bootstrap, mechanism, user string) error {
	first, err := r.dial(t, bootstrap, mechanism, user)
	if err != nil {
		return err
	}
	defer first.Close()
	cluster, err := ask[*kmsg.MetadataResponse](first, 12, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr("logins")}}})
	if err != nil {
		return err
	}
	last := first
	for _, b := range cluster.Brokers {
		if last, err = r.dial(t, net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))), mechanism, user); err != nil {
			return err
		}
	}
	offsets, err := ask[*kmsg.OffsetFetchResponse](last, 7, &kmsg.OffsetFetchRequest{Group: user})
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(offsets.ErrorCode)
}

func (r *reconnecting) dial(t *testing.T, address, mechanism, user string) (*direct, error) {
	c, err := dialDirect(address)
	if err != nil {
		return nil, err
	}
	socket := c.Conn
	t.Cleanup(func() { socket.Close() })
	c.Conn = tls.Client(socket, r.tls)
	if _, err := ask[*kmsg.ApiVersionsResponse](c, 0, kmsg.NewPtrApiVersionsRequest()); err != nil {
		return nil, err
	}
	if _, err := ask[*kmsg.SASLHandshakeResponse](c, 1, &kmsg.SASLHandshakeRequest{Mechanism: mechanism}); err != nil {
		return nil, err
	}
	step := func(message []byte) ([]byte, error) {
		answer, err := ask[*kmsg.SASLAuthenticateResponse](c, 2, &kmsg.SASLAuthenticateRequest{SASLAuthBytes: message})
		if err != nil {
			return nil, err
		}
		return answer.SASLAuthBytes, kerr.ErrorForCode(answer.ErrorCode)
	}
	var last []byte
	switch mechanism {
	case "PLAIN":
		last = fmt.Appendf(nil, "\x00%s\x00%s", user, loginPassword)
	case "OAUTHBEARER":
		last = fmt.Appendf(nil, "n,,\x01auth=Bearer %s\x01\x01", r.token)
	default:
		if last, err = r.prove(user, step); err != nil {
			return nil, err
		}
	}
	_, err = step(last)
	return c, err
}

// prove sends the first message of SCRAM, and returns the last.
func (r *reconnecting) prove(user string, step func([]byte) ([]byte, error)) ([]byte, error) {
	first := scram.ClientFirst(user, rand.Text())
	answer, err := step(first)
	if err != nil {
		return nil, err
	}
	challenge, err := scram.ParseChallenge(answer)
	if err != nil {
		return nil, err
	}
	hash, _ := r.salted.LoadOrStore(string(challenge.Salt), sync.OnceValues(func() ([]byte, error) {
		return scram.SHA512.Salted(loginPassword, challenge.Salt, challenge.Iterations)
	}))
	salted, err := hash.(func() ([]byte, error))()
	if err != nil {
		return nil, err
	}
	return scram.SHA512.ClientFinal(first, challenge, salted), nil
}
