//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// terminal runs command lines in a folder, with a home of its own.
type terminal struct {
	t   *testing.T
	dir string
	env []string
}

func newTerminal(t *testing.T, dir string) terminal {
	t.Helper()
	home := t.TempDir()
	succeeds(t, os.Symlink(need(t, "ISTHMUS_BIN"), filepath.Join(home, "isthmus")))
	return terminal{t, dir, []string{"HOME=" + home, "PATH=" + home + ":" + os.Getenv("PATH"), "AWS_EC2_METADATA_DISABLED=true", "GCE_METADATA_HOST=127.0.0.1:1"}}
}

func (x terminal) with(variables ...string) terminal {
	x.env = slices.Concat(x.env, variables)
	return x
}

func (x terminal) start(line string) *process {
	x.t.Helper()
	return start(x.t, nil, "env", slices.Concat([]string{"-i", "-C", x.dir}, x.env, []string{"sh", "-c", "exec env " + line})...)
}

// answered runs a command until it isn't told that Kafka or an agent was too slow. They have only seconds, which a cold broker on a busy
// machine may need for one login.
func (x terminal) answered(line string) (p *process) {
	x.t.Helper()
	eventually.Succeeds(x.t, line, func() error {
		if p = x.start(line); p.wait() != nil && tooSlow.MatchString(p.output()) {
			return errors.New(p.output())
		}
		return nil
	})
	return p
}

var tooSlow = regexp.MustCompile(`a broker doesn't answer|has answered in time`)

func (x terminal) run(line string) string {
	x.t.Helper()
	p := x.answered(line)
	p.ends()
	return p.output()
}

// refused runs a command that must fail with a text.
func (x terminal) refused(line, text string) {
	x.t.Helper()
	if p := x.answered(line); p.wait() == nil || !strings.Contains(p.output(), text) {
		x.t.Errorf("%s should fail with %q:\n%s", line, text, p.output())
	}
}

// agent starts an agent on free ports.
func (x terminal) agent(line string) *agent {
	x.t.Helper()
	a := &agent{kafka: freeport.Of(x.t), http: freeport.Of(x.t)}
	a.process = x.with("ISTHMUS_KAFKA="+a.kafka, "ISTHMUS_HTTP="+a.http, "ISTHMUS_GOSSIP="+freeport.Of(x.t)).start(line)
	ready(x.t, line, a.http)
	return a
}

const shopAccount, partnerAccount, shopBucket, shopRegion = "222222222222", "333333333333", "shop", "us-east-1"

// shopCloud has two accounts at a stand-in for AWS that enforces their roles. The first has the bucket and the control nodes.
type shopCloud struct {
	*standin.World
	t             *testing.T
	url           string
	admins        map[string]aws.Credentials // by account
	shop, partner terminal                   // of these admins
	nodes         []*controlNode
}

func allowingAll(action string) policy.Document {
	return policy.Document{Version: policy.Version, Statement: []policy.Statement{{Effect: "Allow", Action: policy.Strings{action}, Resource: policy.Strings{"*"}}}}
}

// newShopCloud returns a cloud whose control nodes don't run yet.
func newShopCloud(t *testing.T, dir string, nodes int) *shopCloud {
	t.Helper()
	c := &shopCloud{World: standin.New(standin.Options{}), t: t, admins: map[string]aws.Credentials{}, nodes: newNodes(t, nodes)}
	server := httptest.NewServer(c.World)
	t.Cleanup(server.Close)
	c.url = server.URL
	for account, x := range map[string]*terminal{shopAccount: &c.shop, partnerAccount: &c.partner} {
		key, secret := c.User(account, "admin")
		c.SetPermission(c.UserARN(account, "admin"), allowingAll("*"))
		c.admins[account] = aws.Credentials{AccessKeyID: key, SecretAccessKey: secret}
		*x = newTerminal(t, dir).with("AWS_REGION="+shopRegion, "AWS_ENDPOINT_URL="+c.url, "ISTHMUS_STS_ENDPOINT="+c.url).as(c.admins[account])
	}
	c.Bucket(shopAccount, shopBucket)
	return c
}

func startShopCloud(t *testing.T, dir string, nodes int) *shopCloud {
	t.Helper()
	c := newShopCloud(t, dir, nodes)
	for _, n := range c.nodes {
		args := n.args(fmt.Sprintf("'s3://%s?endpoint=%s&region=%s'", shopBucket, c.url, shopRegion), "--peers", peersOf(c.nodes), "--cluster", "main", "--sts-regions", shopRegion)
		n.process = c.shop.start("isthmus " + strings.Join(args, " "))
	}
	for _, n := range c.nodes {
		ready(t, "control node "+n.id, n.http)
	}
	c.signIn("--data-dir " + c.nodes[0].dir)
	return c
}

// signIn makes the shop's admin one of the cluster. authority has the flags with which admin-cert finds the cluster's.
func (c *shopCloud) signIn(authority string) {
	c.t.Helper()
	var addresses []string
	for _, n := range c.nodes {
		addresses = append(addresses, n.address)
	}
	c.shop = c.shop.with("ISTHMUS_CONTROL=" + strings.Join(addresses, ","))
	c.shop.run("isthmus binding create admin --admin --login open --arn " + c.UserARN(shopAccount, "admin"))
	c.shop.run("isthmus control admin-cert --name ada --out admin " + authority)
	c.shop = c.shop.with("ISTHMUS_CONTROL_CA=admin/ca.crt", "ISTHMUS_LOGIN=aws-sigv4")
}

func (x terminal) as(keys aws.Credentials) terminal {
	return x.with("AWS_ACCESS_KEY_ID="+keys.AccessKeyID, "AWS_SECRET_ACCESS_KEY="+keys.SecretAccessKey, "AWS_SESSION_TOKEN="+keys.SessionToken)
}

// assume assumes a role as the agents of a group do, but without a session policy.
func (c *shopCloud) assume(with aws.Credentials, role, group string) aws.Credentials {
	c.t.Helper()
	api := sts.New(sts.Options{Region: shopRegion, BaseEndpoint: &c.url, Credentials: credentials.StaticCredentialsProvider{Value: with}})
	keys, err := stscreds.NewAssumeRoleProvider(api, role, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName, o.ExternalID = group+"-test", new("main/"+group)
	}).Retrieve(c.t.Context())
	succeeds(c.t, err)
	return keys
}

// machineOf returns a terminal of the shop with a role that may only assume others.
func (c *shopCloud) machineOf(group string) terminal {
	c.t.Helper()
	return c.machineWith(group, allowingAll("sts:AssumeRole"))
}

func (c *shopCloud) machineWith(group string, permission policy.Document) terminal {
	c.t.Helper()
	trust := policy.Document{Version: policy.Version, Statement: []policy.Statement{{
		Effect: "Allow", Action: policy.Strings{"sts:AssumeRole"}, Principal: &policy.Principal{AWS: policy.Strings{c.UserARN(shopAccount, "admin")}},
	}}}
	return c.shop.as(c.assume(c.admins[shopAccount], c.Role(shopAccount, "isthmus-agent-"+group, trust, permission), group))
}

// addRoles lets a group write and read the bucket of a share.
func (c *shopCloud) addRoles(share, group string) {
	c.t.Helper()
	for _, access := range []string{"produce", "fetch"} {
		c.shop.run("isthmus share role " + share + " --group " + group + " --yes --access " + access)
	}
}

// partnerGets asks with the partner's bucket role for each object that the mirror's agents have stored in a share.
func (c *shopCloud) partnerGets(share string) (allowed, denied int) {
	c.t.Helper()
	keys := c.assume(c.admins[partnerAccount], c.RoleARN(partnerAccount, "isthmus-agent-analytics"), "analytics")
	keys = c.assume(keys, c.RoleARN(shopAccount, "isthmus-main-shop-analytics-fetch"), "analytics")
	api := s3.New(s3.Options{Region: shopRegion, BaseEndpoint: &c.url, UsePathStyle: true, Credentials: credentials.StaticCredentialsProvider{Value: keys}})
	for _, key := range c.Keys(shopBucket) {
		if !strings.Contains(key, "/"+share+"/") || !strings.Contains(key, "/export/") || strings.Contains(key, "_preflight") {
			continue
		}
		switch got, err := api.GetObject(c.t.Context(), &s3.GetObjectInput{Bucket: new(shopBucket), Key: &key}); {
		case err == nil:
			allowed++
			got.Body.Close()
		case strings.Contains(err.Error(), "AccessDenied"):
			denied++
		default:
			c.t.Fatal(err)
		}
	}
	return allowed, denied
}
