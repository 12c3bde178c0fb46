//go:build e2e

package e2e

import (
	"crypto/tls"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// TestListenersAndStandingLogins follows a group that is getting listeners with logins, through a change of users and an outage of
// the control plane.
func TestListenersAndStandingLogins(t *testing.T) {
	t.Parallel()
	c := startLoginCluster(t)
	either := freeport.Of(t)
	a, b := c.startLoginAgent(t, "--listener", "name=either,address="+either+",logins=certificate,plain"+c.tlsKeys), c.startLoginAgent(t)
	without := c.startAgent("apps", "produce,fetch")
	ready(t, "agent", without.http)
	c.prod = []*agent{a.agent, b.agent, without}
	c.meet()
	clients := c.newReconnecting(t)
	connect := func(user string) *direct {
		t.Helper()
		c.createUser(t, user)
		var conn *direct
		eventually.Succeeds(t, user+" logs in", func() (err error) {
			conn, err = clients.dial(t, a.sasl, "SCRAM-SHA-512", user)
			return err
		})
		return conn
	}
	stays, deleted, changed := connect("stays"), connect("deleted"), connect("changed")
	anonymous := mustDialDirect(t, a.kafka)

	for conn, want := range map[*direct][]string{stays: {a.sasl, b.sasl}, anonymous: {a.kafka, b.kafka, without.kafka}} {
		eventually.Succeeds(t, "answers name the brokers of the client's listener", func() error { return namesBrokers(t, conn, want) })
	}
	eventually.Succeeds(t, "status counts the connection without a login", func() error {
		if status := c.isthmus("status"); !containsAll(status, []string{"without a login"}) {
			return errors.New(status)
		}
		return nil
	})

	// Where both ways are open, the certificate names the user unless SASL does. The log line of a refused request shows who it is.
	store := keystore(t, c.ca, "orders")
	pair, err := tls.LoadX509KeyPair(store, store)
	if err != nil {
		t.Fatal(err)
	}
	both := c.newReconnecting(t)
	other, err := security.NewCA(filepath.Join(t.TempDir(), "ca"), "other")
	if err != nil {
		t.Fatal(err)
	}
	store = keystore(t, other, "stranger")
	stranger, err := tls.LoadX509KeyPair(store, store)
	if err != nil {
		t.Fatal(err)
	}
	both.tls.Certificates = []tls.Certificate{stranger, pair} // the handshake names the authority of the second
	var bySASL *direct
	eventually.Succeeds(t, "a client with a certificate logs in by PLAIN", func() (err error) { bySASL, err = both.dial(t, either, "PLAIN", "stays"); return err })
	byCertificate := mustDialDirect(t, either)
	byCertificate.Conn = tls.Client(byCertificate.Conn, both.tls)
	for user, conn := range map[string]*direct{`"user":"stays"`: bySASL, "CN=orders": byCertificate} {
		mustAsk[*kmsg.ApiVersionsResponse](t, conn, 0, kmsg.NewPtrApiVersionsRequest())
		mustAsk[*kmsg.MetadataResponse](t, conn, 12, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr("missing")}}})
		if len(a.logLines(t, "request refused", "missing", user)) == 0 {
			t.Errorf("no request of %s was refused", user)
		}
	}

	name, err := exec.CommandContext(t.Context(), c.bin, "user", "subject", keystore(t, c.ca, "orders")).Output()
	if err != nil || !strings.HasPrefix(string(name), "CN=orders") {
		t.Errorf("isthmus user subject prints %q: %v", name, err)
	}

	c.isthmus("user", "password", "stays", "--password-file", savedAs(t, "password", loginPassword))
	c.isthmus("user", "delete", "deleted")
	c.isthmus("user", "password", "changed")
	for why, conn := range map[string]*direct{"was deleted": deleted, "has changed": changed} {
		eventually.True(t, "the connection of a user ends that "+why, func() bool {
			_, err := ask[*kmsg.ApiVersionsResponse](conn, 0, kmsg.NewPtrApiVersionsRequest())
			return err != nil && len(a.logLines(t, "login_ended", why)) > 0
		})
	}

	c.control.signal(syscall.SIGSTOP)
	eventually.True(t, "new logins are turned away at SaslHandshake", func() bool {
		_, err := clients.dial(t, a.sasl, "PLAIN", "stays")
		if errors.Is(err, kerr.SaslAuthenticationFailed) {
			t.Fatalf("without a control plane, a login gets %v", err)
		}
		return err != nil && containsAll(err.Error(), []string{"SASLHandshake"})
	})
	mustAsk[*kmsg.ApiVersionsResponse](t, stays, 0, kmsg.NewPtrApiVersionsRequest())
	c.control.Kill()
	c.control.start()
	eventually.Succeeds(t, "the restarted control plane accepts the standing connection's ticket", func() error {
		return kerr.ErrorForCode(mustAsk[*kmsg.OffsetFetchResponse](t, stays, 7, &kmsg.OffsetFetchRequest{Group: "readers"}).ErrorCode)
	})
	connect("later")
}

// namesBrokers checks the addresses and leaders in the answers on a connection.
func namesBrokers(t *testing.T, c *direct, want []string) error {
	address := func(host string, port int32) string { return fmt.Sprint(host, ":", port) }
	all := mustAsk[*kmsg.MetadataResponse](t, c, 12, &kmsg.MetadataRequest{})
	var metadata, cluster []string
	for _, b := range all.Brokers {
		metadata = append(metadata, address(b.Host, b.Port))
	}
	for _, b := range mustAsk[*kmsg.DescribeClusterResponse](t, c, 0, kmsg.NewPtrDescribeClusterRequest()).Brokers {
		cluster = append(cluster, address(b.Host, b.Port))
	}
	for _, topic := range all.Topics {
		for _, p := range topic.Partitions {
			if !slices.ContainsFunc(all.Brokers, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == p.Leader }) {
				return fmt.Errorf("the leader %d is not among %v", p.Leader, all.Brokers)
			}
		}
	}
	coordinator := mustAsk[*kmsg.FindCoordinatorResponse](t, c, 3, &kmsg.FindCoordinatorRequest{CoordinatorKey: "readers"})
	same := func(got []string) bool {
		return slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want)))
	}
	if named := address(coordinator.Host, coordinator.Port); !same(metadata) || !same(cluster) || !slices.Contains(want, named) {
		return fmt.Errorf("they name %v, %v and the coordinator %s, want %v", metadata, cluster, named, want)
	}
	return nil
}
