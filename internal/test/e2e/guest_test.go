//go:build e2e

package e2e

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

const (
	guestHost    = "acme.streams.example"
	guestAddress = guestHost + ":9093"
	guestSubnet  = "127.1.2."
	// Requests for loopback would bypass HTTP_PROXY, which gives each agent a way of its own to the bucket.
	bucketHost = "s3.aws.test"
)

// TestGuest invites a guest with a filter, and runs its agents from the written options behind one address, with TLS and SCRAM. All clients
// read at once. Each must get every row of the guest and no other, while agents come and go.
// The test prints how long they waited. ISTHMUS_LIBRARIES and ISTHMUS_LOGS work as for TestAgentsComeAndGo.
func TestGuest(t *testing.T) {
	if os.Getenv(isolatedVariable) == "" {
		if testing.Short() {
			t.Parallel()
		}
		runIsolated(t)
		return
	}
	g := inviteGuest(t)
	if !testing.Short() { // 23 programs need about 100 connections, and more while they move
		g.operate("group alter acme --connections 300")
	}
	g.addAgents(t, groupSize)
	readers := startGuestReaders(t, g)
	for _, step := range []struct {
		name  string
		short bool
		run   func(*testing.T)
	}{
		{"steady", true, g.rest},
		{"add", true, func(t *testing.T) { g.addAgents(t, 1) }},
		{"kill", true, g.killOne},
		{"stop", false, g.replaceOne},
		{"bucket", false, g.cutOffFromBucket},
	} {
		if step.short || !testing.Short() {
			t.Run(step.name, func(t *testing.T) {
				step.run(t)
				readers.settle(t)
				readers.report(t)
			})
		}
	}
	g.keptPassword(t)
}

// hostedGuest is a deployment whose fetch group is a guest. The owner's agent writes and filters.
type hostedGuest struct {
	*deployment
	owner, identity     []string // variables of the owner's commands, and of the guest's agents
	aws                 string   // address of the stand-in
	password            string
	authority, tlsFlags string
	buckets             map[*task]*faultnet.Link
}

func inviteGuest(t *testing.T) *hostedGuest {
	c := &cluster{t: t, bin: need(t, "ISTHMUS_BIN"), dir: t.TempDir(), address: freeport.Of(t), controlHTTP: freeport.Of(t)}
	g := &hostedGuest{buckets: map[*task]*faultnet.Link{}, deployment: &deployment{
		c: c, names: startNameServer(t), logs: filepath.Join(cmp.Or(os.Getenv("ISTHMUS_LOGS"), t.TempDir()), "guest"),
		produce: &service{}, fetch: &service{balancer: startBalancer(t, guestSubnet+"250:9093")},
	}}
	succeeds(t, os.MkdirAll(g.logs, 0o700))
	g.names.set(guestHost, guestSubnet+"250")
	g.names.set(bucketHost, "127.0.0.1")
	g.startOwner(t)
	g.operate("invite create acme --guest " + guestAddress + " --topic orders --where tenant=acme --out acme.properties --yes")
	g.operate("invite create acme --topic invoices --where tenant=acme --yes")
	for _, topic := range []string{"orders", "invoices"} { // a wait for the mirror would hide those for agents
		g.operate("mirror alter " + topic + "-for-acme --freshness 100ms --yes")
	}

	ca := testca.MustSign(t, nil, testca.Authority("guests"))
	g.authority, _ = ca.MustWrite(t, c.dir, "authority")
	cert, key := testca.MustSign(t, ca, &x509.Certificate{
		Subject: testca.Authority(guestHost).Subject, DNSNames: []string{guestHost}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}).MustWrite(t, c.dir, "acme")
	g.tlsFlags = " --tls-cert " + cert + " --tls-key " + key
	g.extend(t, "acme.properties", "ssl.truststore.type=PEM\nssl.truststore.location="+g.authority+"\n")
	text := g.extend(t, "acme.librdkafka.conf", "ssl.ca.location="+g.authority+"\n")
	g.password = regexp.MustCompile(`(?m)^sasl\.password=(.+)`).FindStringSubmatch(text)[1]
	return g
}

// startOwner starts a cluster whose share is at the stand-in of AWS, and creates the identity of the guest's agents as Terraform would.
func (g *hostedGuest) startOwner(t *testing.T) {
	c, world := g.c, standin.New(standin.Options{Region: "us-east-1"})
	server := httptest.NewServer(world)
	t.Cleanup(server.Close)
	g.aws = server.Listener.Addr().String()
	allowing := func(statement string) policy.Document {
		document, err := policy.Parse([]byte(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow",` + statement + `}]}`))
		succeeds(t, err)
		return document
	}
	as := func(key, secret, token string) []string {
		return []string{
			"AWS_ACCESS_KEY_ID=" + key, "AWS_SECRET_ACCESS_KEY=" + secret, "AWS_SESSION_TOKEN=" + token, "AWS_REGION=us-east-1", "AWS_ENDPOINT_URL=" + server.URL,
			"AWS_PROFILE=", "AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null", "XDG_CONFIG_HOME=" + c.dir, "NO_PROXY=", "no_proxy=",
		}
	}
	user := func(name string) (key, secret string) {
		key, secret = world.User(shopAccount, name)
		world.SetPermission(world.UserARN(shopAccount, name), allowing(`"Action":"*","Resource":"*"`))
		return key, secret
	}
	world.Bucket(shopAccount, "shop")
	role := world.Role(shopAccount, "isthmus-agent-acme", allowing(`"Action":"sts:AssumeRole","Principal":{"AWS":"arn:aws:iam::`+shopAccount+`:root"}`),
		allowing(`"Action":"sts:AssumeRole","Resource":"arn:aws:iam::`+shopAccount+`:role/isthmus-*-acme-fetch"`))
	key, secret := user("admin")
	session, err := stscreds.NewAssumeRoleProvider(sts.NewFromConfig(aws.Config{
		Region: "us-east-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider(key, secret, ""),
	}), role, func(o *stscreds.AssumeRoleOptions) { o.Duration = time.Hour }).Retrieve(t.Context())
	succeeds(t, err)
	g.identity = as(session.AccessKeyID, session.SecretAccessKey, session.SessionToken)

	data := filepath.Join(c.dir, "control")
	login := []string{"ISTHMUS_CONTROL=" + c.address, "ISTHMUS_CONTROL_CA=" + filepath.Join(data, "ca", "ca.crt"), "ISTHMUS_LOGIN=aws-sigv4", "ISTHMUS_LOGIN_REGION=us-east-1"}
	g.owner = append(as(key, secret, ""), login...)
	c.control = start(t, as(key, secret, ""), c.bin, "control", "--data-dir", data, "--bucket", "file://"+filepath.Join(c.dir, "bucket"), "--listen", c.address,
		"--http", c.controlHTTP, "--sts-regions", "us-east-1", "--sts-endpoint", server.URL, "--secrets-key", filepath.Join(c.dir, "secrets.key"))
	ready(t, "control plane", c.controlHTTP)
	c.isthmus("binding", "create", "admin", "--admin", "--arn", world.UserARN(shopAccount, "admin"))
	key, secret = user("shop")
	c.env = append(as(key, secret, ""), login...)
	g.operate("binding create shop --group shop --roles produce,fetch,mirror,jobs --arn " + world.UserARN(shopAccount, "shop"))
	g.operate("share create shop --account " + shopAccount + " --bucket s3://shop?region=us-east-1&path-style=true&endpoint=" + strings.Replace(server.URL, "127.0.0.1", bucketHost, 1))
	g.operate(fmt.Sprint("topic create orders invoices --share shop --partitions ", guestPartitions))
	for _, access := range []string{"produce", "fetch", "jobs"} {
		g.operate("grant create --group shop --share shop --yes --access " + access)
	}
	g.operate("grant create --group shop --share * --yes --access jobs")
	c.prod = []*agent{c.startAgent("shop", "produce,fetch,mirror,jobs")}
	ready(t, "the owner's agent", c.prod[0].http)
	g.operate("schema add invoices " + savedAs(t, "invoice.avsc", invoiceSchema))
}

// operate runs a command as the owner, and returns all that it says.
func (g *hostedGuest) operate(line string) string {
	g.c.t.Helper()
	cmd := proc.Command(g.owner, g.c.bin, strings.Fields(line)...)
	cmd.Dir = g.c.dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		g.c.t.Fatalf("isthmus %s: %v\n%s", line, err, out)
	}
	return string(out)
}

func (g *hostedGuest) file(name string) string { return filepath.Join(g.c.dir, name) }

// extend adds lines to a file of the invitation, and returns its new text.
func (g *hostedGuest) extend(t *testing.T, name, lines string) string {
	text, err := os.ReadFile(g.file(name))
	succeeds(t, err)
	succeeds(t, os.WriteFile(g.file(name), append(text, lines...), 0o600))
	return string(text) + lines
}

// agentArguments adds only a certificate and local addresses to the written options.
func (g *hostedGuest) agentArguments(ip string) []string {
	return strings.Fields(fmt.Sprintf("agent --config %s%s --kafka %s:9093 --gossip %[3]s:7946 --http %[3]s:7481", g.file("acme-agent.yaml"), g.tlsFlags, ip))
}

func (g *hostedGuest) addAgents(t *testing.T, n int) {
	s := g.fetch
	for range n {
		link, err := faultnet.Open("127.0.0.1:0", g.aws)
		succeeds(t, err)
		g.c.t.Cleanup(link.Close)
		s.started++
		ip := fmt.Sprint(guestSubnet, s.started)
		a := &task{agent: &agent{kafka: ip + ":9093", http: ip + ":7481"}, ip: ip}
		cmd := proc.Command(append(slices.Clone(g.identity), "HTTP_PROXY=http://"+link.Address), g.c.bin, g.agentArguments(ip)...)
		a.process = &process{t: g.c.t, Process: g.launch(t, "acme-"+ip, cmd, func(error) { silence(g.c.t, ip) })}
		a.HTTP = a.http
		s.tasks, g.buckets[a] = append(s.tasks, a), link
	}
	for _, a := range s.tasks[len(s.tasks)-n:] {
		succeeds(t, a.Ready(t.Context(), timeout))
		s.balancer.add(g.c.t.Context(), a.agent)
	}
	for _, a := range s.tasks {
		eventually.True(t, a.Name+" knows its group", func() bool { return metric(t, a.http, "isthmus_agentgroup_members") >= float64(len(s.tasks)) })
	}
}

func (g *hostedGuest) replaceOne(t *testing.T) {
	old := g.busiest(t)
	g.addAgents(t, 1)
	g.stop(t, syscall.SIGTERM, old)
}

func (g *hostedGuest) cutOffFromBucket(t *testing.T) {
	a := g.busiest(t)
	t.Logf("%s is cut off at %s", a.Name, time.Now().Format("15:04:05.000"))
	g.buckets[a].Mute()
	t.Cleanup(func() { succeeds(t, g.buckets[a].Heal()) }) // clients must recover while the cut lasts
}

// keptPassword searches the servers' logs for the password, after all clients have sent it.
func (g *hostedGuest) keptPassword(t *testing.T) {
	servers := []*process{g.c.control, g.c.prod[0].process}
	for a := range g.buckets {
		servers = append(servers, a.process)
	}
	for _, p := range servers {
		if strings.Contains(p.output(), g.password) {
			t.Errorf("the log of %s has the password", p.Name)
		}
	}
}
