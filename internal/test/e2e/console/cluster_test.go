//go:build e2e

package console

import (
	"crypto/x509"
	"fmt"
	"log/slog"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/control/seal"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

const clusterName = "main"

// cluster is the control nodes of a cluster, and the people who may log in.
type cluster struct {
	t         *testing.T
	dir       string
	nodes     map[string]*proc.Process // by id
	addresses []string
	pages     []string // the addresses of their health checks and metrics
	admin     *client.Client
	people    *testca.Pair // signs for people, because a certificate of the cluster's own authority is always an admin's
}

// startCluster starts control nodes, and gives the operator a binding.
func startCluster(t *testing.T, nodes int, flags ...string) *cluster {
	t.Helper()
	c := &cluster{t: t, dir: t.TempDir(), nodes: map[string]*proc.Process{}}
	c.people = sign(t, nil, testca.Authority("people"))
	people, _ := c.people.MustWrite(t, c.dir, "people")
	key := filepath.Join(c.dir, "secrets.key")
	if err := seal.Create(key); err != nil {
		t.Fatal(err)
	}
	flags = append(flags, "--client-ca", "people="+people, "--secrets-key", key)
	var peers []string
	for i := range nodes {
		peers = append(peers, fmt.Sprintf("%d=%s", i+1, freeport.Of(t)))
	}
	if nodes > 1 {
		flags = append(flags, "--peers", strings.Join(peers, ","))
	}
	for i := range nodes {
		id := strconv.Itoa(i + 1)
		c.addresses, c.pages = append(c.addresses, freeport.Of(t)), append(c.pages, freeport.Of(t))
		c.nodes[id] = start(t, nil, append([]string{
			"control", "--id", id, "--cluster", clusterName, "--data-dir", filepath.Join(c.dir, "node-"+id), "--bucket", "file://" + filepath.Join(c.dir, "bucket"),
			"--listen", c.addresses[i], "--http", c.pages[i],
		}, flags...)...)
	}
	for _, page := range c.pages {
		proc.AwaitReady(t, "a control node", page)
	}
	sh(t, nil, fmt.Sprintf("isthmus control admin-cert --data-dir %s --out %s --name operator --secrets-key %s",
		c.file("node-1", ""), c.file("operator", ""), key))
	l := login.Default()
	l.Addresses, l.CA, l.Cert, l.Key = c.addresses, c.file("operator", "ca.crt"), c.file("operator", "admin.crt"), c.file("operator", "admin.key")
	config, err := l.Client("", "", nil)
	must(t, err)
	config.Patience = timeout
	c.admin, err = client.Dial(config, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	must(t, err)
	t.Cleanup(func() { c.admin.Close() })
	must(t, c.admin.PutBinding(t.Context(), client.Binding{Name: "operator", Admin: true, Match: client.Match{Method: "mtls", URI: "spiffe://" + clusterName + "/admin/operator"}}))
	return c
}

func (c *cluster) file(person, name string) string { return filepath.Join(c.dir, person, name) }

// addPerson gives a person a certificate and rights.
func (c *cluster) addPerson(person string, rights client.Binding) {
	id := &url.URL{Scheme: "spiffe", Host: "people", Path: "/" + person}
	must(c.t, os.Mkdir(c.file(person, ""), 0o700))
	template := &x509.Certificate{URIs: []*url.URL{id}, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	sign(c.t, c.people, template).MustWrite(c.t, c.file(person, ""), "admin")
	rights.Name, rights.Match = person, client.Match{Method: "mtls", URI: id.String()}
	must(c.t, c.admin.PutBinding(c.t.Context(), rights))
}

// sign signs a certificate that is valid from yesterday until tomorrow.
func sign(t *testing.T, by *testca.Pair, template *x509.Certificate) *testca.Pair {
	template.NotBefore, template.NotAfter = inDays(-1), inDays(1)
	return testca.MustSign(t, by, template)
}

// reach returns the variables with which a process finds the control plane.
func (c *cluster) reach() []string {
	return []string{"ISTHMUS_CONTROL=" + strings.Join(c.addresses, ","), "ISTHMUS_CONTROL_CA=" + c.file("operator", "ca.crt")}
}

// as returns the variables with which a person logs in.
func (c *cluster) as(person string) []string {
	return append(c.reach(), "ISTHMUS_LOGIN_CERT="+c.file(person, "admin.crt"), "ISTHMUS_LOGIN_KEY="+c.file(person, "admin.key"))
}

// sh runs command lines as the operator.
func (c *cluster) sh(lines ...string) string {
	c.t.Helper()
	return sh(c.t, c.as("operator"), strings.Join(lines, "\n"))
}

var printedLink = regexp.MustCompile(`(?m)^(http://\S+)\n`)

// console starts isthmus console for a person, and returns the link that it prints.
func (c *cluster) console(t *testing.T, person string) (link string) {
	t.Helper()
	_, link = c.startConsole(t, person)
	return link
}

func (c *cluster) startConsole(t *testing.T, person string) (p *proc.Process, link string) {
	t.Helper()
	p = start(t, c.as(person), "console", "--open=false")
	eventually.True(t, "the console prints its link", func() bool { return printedLink.MatchString(p.Tail(math.MaxInt)) })
	return p, printedLink.FindStringSubmatch(p.Tail(math.MaxInt))[1]
}
