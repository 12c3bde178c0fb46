//go:build e2e

package console

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

const (
	region      = "eu-west-1"
	dataAccount = "111111111111" // has the buckets
	// hostile is the name of a consumer group, and a part of other texts that users choose.
	hostile = `<img src=x onerror="document.title='run'">`
)

var longTopic = "orders." + strings.Repeat("w", 242)

// team is a group of agents in an account of its own.
type team struct {
	group, account, accountName string
	role                        iam.Role
	shares                      []string // for which it has a grant
}

// The bucket refuses risk, the grant of northwind ends soon, and lab has only asked for access.
var teams = []team{
	{"prod", "222222222222", "production", iam.Produce, []string{"orders", "clicks"}},
	{"shop", "777777777777", "shop-eu", iam.Produce, []string{"clicks"}},
	{"analytics", "333333333333", "data-platform", iam.Fetch, []string{"orders", "clicks"}},
	{"northwind", "666666666666", "Northwind Ltd", iam.Fetch, []string{"orders"}},
	{"risk", "444444444444", "risk-and-fraud", iam.Fetch, []string{"orders"}},
	{"lab", "555555555555", "research", iam.Fetch, nil},
}

// company is a cluster with two shares and six accounts, on stand-ins for S3 and STS.
type company struct {
	*cluster
	aws     *standin.World
	url     string
	brokers map[string]string // by group
}

// startCompany starts the control plane, without agents. Its people are operator, auditor (view), olga (own orders) and lena (member lab).
func startCompany(t *testing.T, nodes int) *company {
	c := &company{aws: standin.New(standin.Options{Region: region}), brokers: map[string]string{}}
	server := httptest.NewServer(c.aws)
	t.Cleanup(server.Close)
	c.url, c.cluster = server.URL, startCluster(t, nodes, "--sts-regions", region, "--sts-endpoint", server.URL)
	c.addShare("orders")
	c.addShare("clicks")
	for _, team := range teams {
		c.addTeam(team)
	}
	c.addPerson("auditor", client.Binding{View: true})
	c.addPerson("olga", client.Binding{Own: []string{"orders"}})
	c.addPerson("lena", client.Binding{Member: []string{"lab"}})
	c.sh(
		`isthmus share alter orders --listed --owner Checkout --contact orders@acme.example --description 'Orders, from cart to delivery.'`,
		`isthmus share alter clicks --listed --owner 'Web team' --contact web@acme.example --description 'What visitors do in the shop and the app.'`,
		`isthmus topic create orders.placed --share orders -p 6 --description 'One record for each order, when the customer confirms it.'`,
		`isthmus topic create orders.paid --share orders -p 3 --owner Payments`,
		`isthmus topic create clicks.page-view --share clicks -p 12`,
		`isthmus topic create clicks.search --share clicks -p 3`,
		`isthmus topic create clicks.app-tap --share clicks -p 3 --owner 'App team'`,
	)
	return c
}

// addOddNames adds a topic with the longest name, and a consumer group whose name is markup.
func (c *company) addOddNames() {
	c.sh(
		`isthmus topic create `+longTopic+` --share orders --description `+shell.Quote(hostile),
		`isthmus consumer-group reset `+shell.Quote(hostile)+` --topic `+longTopic+` --to beginning`,
	)
}

// addSchemas gives orders.placed two versions, of which the second is a break.
func (c *company) addSchemas() {
	file := filepath.Join(c.dir, "order.avsc")
	for _, more := range []string{`, {"name": "sku", "type": "string"}`, ""} {
		text := fmt.Sprintf(`{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long", "doc": %q}%s]}`, hostile, more)
		must(c.t, os.WriteFile(file, []byte(text), 0o600))
		c.sh("isthmus schema add orders.placed " + shell.Quote(file) + " --breaking " + shell.Quote(hostile))
	}
}

func (c *company) agentARN(t team) string { return c.aws.RoleARN(t.account, "isthmus-agent") }

// agentVariables creates the role of a team's agents, and returns its credentials as a platform such as ECS would give them.
func (c *company) agentVariables(t team) []string {
	assume, err := policy.Source(policy.SourceSpec{Roles: []string{c.aws.RoleARN(dataAccount, "orders-"+t.group), c.aws.RoleARN(dataAccount, "clicks-"+t.group)}})
	must(c.t, err)
	platform, err := policy.Source(policy.SourceSpec{Roles: []string{c.agentARN(t)}})
	must(c.t, err)
	key, secret := c.aws.User(t.account, "platform")
	c.aws.SetPermission(c.aws.UserARN(t.account, "platform"), platform)
	c.aws.Role(t.account, "isthmus-agent", policy.Document{Version: policy.Version, Statement: []policy.Statement{{
		Effect: "Allow", Action: policy.Strings{"sts:AssumeRole"}, Principal: &policy.Principal{AWS: policy.Strings{"arn:aws:iam::" + t.account + ":root"}},
	}}}, assume)
	service := sts.New(sts.Options{Region: region, BaseEndpoint: &c.url, Credentials: credentials.NewStaticCredentialsProvider(key, secret, "")})
	role, err := service.AssumeRole(c.t.Context(), &sts.AssumeRoleInput{RoleArn: new(c.agentARN(t)), RoleSessionName: new("agent")})
	must(c.t, err)
	got := role.Credentials
	return []string{"AWS_ACCESS_KEY_ID=" + *got.AccessKeyId, "AWS_SECRET_ACCESS_KEY=" + *got.SecretAccessKey, "AWS_SESSION_TOKEN=" + *got.SessionToken, "AWS_REGION=" + region}
}

func (c *company) addShare(name string) {
	bucket := "acme-" + name
	c.aws.Bucket(dataAccount, bucket)
	layout := policy.Layout{Bucket: bucket, Cluster: clusterName, Share: name, Region: region, Account: dataAccount}
	c.aws.PutObject(bucket, layout.Key(policy.Canary), []byte(policy.CanaryBody(clusterName)))
	share := client.Share{Name: name, Bucket: "s3://" + bucket + "?endpoint=" + c.url + "&region=" + region, Region: region, Account: dataAccount}
	for _, t := range teams {
		role := client.ShareRole{Group: t.group, Role: string(t.role), ARN: c.aws.RoleARN(dataAccount, name+"-"+t.group), ExternalID: clusterName + "/" + t.group}
		trust, err := policy.Trust(policy.TrustSpec{Principals: []string{c.agentARN(t)}, ExternalID: role.ExternalID, Group: t.group})
		must(c.t, err)
		layout.Group = t.group
		allowed, err := policy.Permission(t.role, layout)
		must(c.t, err)
		c.aws.Role(dataAccount, name+"-"+t.group, trust, allowed)
		share.Roles = append(share.Roles, role)
	}
	must(c.t, c.admin.PutShare(c.t.Context(), share))
}

func (c *company) addTeam(t team) {
	ctx := c.t.Context()
	must(c.t, c.admin.PutBinding(ctx, client.Binding{
		Name: t.group, Group: t.group, Roles: []string{string(t.role)}, IDPrefixes: []string{t.group + "-"}, Match: client.Match{Method: "aws-sigv4", ARN: c.agentARN(t)},
	}))
	must(c.t, c.admin.PutGroupAccount(ctx, t.group, client.Account{Cloud: client.CloudAWS, ID: t.account, Name: t.accountName}))
	for _, share := range t.shares {
		g := client.AccessGrant{Name: fmt.Sprintf("%s-%s-%s", t.group, t.role, share), Group: t.group, Share: share, Access: string(t.role)}
		if t.group == "northwind" {
			g.Until = inDays(6)
		}
		must(c.t, c.admin.PutGrant(ctx, g))
	}
}

var began = time.Now().UTC().Truncate(time.Hour)

// inDays gives the same time in every cluster of a test.
func inDays(n int) time.Time { return began.AddDate(0, 0, n) }

// startAgents starts an agent in each account. The bucket then shuts out risk.
func (c *company) startAgents() {
	var pages []string
	for _, t := range teams {
		c.brokers[t.group], pages = freeport.Of(c.t), append(pages, freeport.Of(c.t))
		start(c.t, append(c.reach(), c.agentVariables(t)...),
			"agent", "--group", t.group, "--roles", string(t.role), "--login", "aws-sigv4", "--sts-endpoint", c.url, "--zone", region+"a",
			"--kafka", c.brokers[t.group], "--gossip", freeport.Of(c.t), "--http", pages[len(pages)-1], "--memory", "512MiB", "--cache", "64MiB")
		if t.group == "lab" { // it isn't ready without a grant
			pages = pages[:len(pages)-1]
		}
	}
	for _, page := range pages {
		proc.AwaitReady(c.t, "a process", page)
	}
	c.aws.SetPermission(c.aws.RoleARN(dataAccount, "orders-risk"), policy.DenyAll())
}

func (c *company) client(t *testing.T, group string, options ...kgo.Opt) *kgo.Client {
	k, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.brokers[group]), kgo.MetadataMinAge(time.Second))...)
	must(t, err)
	return k
}

// startTraffic produces and consumes until the test ends.
func (c *company) startTraffic() {
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	c.t.Cleanup(func() { stop(); running.Wait() })
	for group, sizes := range map[string]map[string]int{
		"prod": {"orders.placed": 9000, "orders.paid": 2500, "clicks.page-view": 30_000}, "shop": {"clicks.search": 7000, "clicks.app-tap": 12_000},
	} {
		k := c.client(c.t, group, kgo.ProducerBatchCompression(kgo.NoCompression()))
		running.Go(func() {
			defer k.Close()
			for tick, rng := time.Tick(500*time.Millisecond), rand.New(rand.NewPCG(1, 2)); ctx.Err() == nil; <-tick {
				for topic, size := range sizes {
					k.TryProduce(ctx, &kgo.Record{Topic: topic, Value: make([]byte, size/2+rng.IntN(size))}, nil)
				}
			}
		})
	}
	for name, topics := range map[string][]string{
		"analytics-dashboard": {"orders.placed", "orders.paid", "clicks.page-view"}, "analytics-sessions": {"clicks.page-view", "clicks.search", "clicks.app-tap"},
		"northwind-sync": {"orders.placed"}, "risk-scoring": {"orders.paid"},
	} {
		group, _, _ := strings.Cut(name, "-")
		k := c.client(c.t, group, kgo.ConsumerGroup(name), kgo.ConsumeTopics(topics...), kgo.AutoCommitInterval(time.Second))
		running.Go(func() {
			defer k.Close()
			for ctx.Err() == nil {
				k.PollFetches(ctx)
			}
		})
	}
}
