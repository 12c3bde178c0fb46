//go:build e2e

package console

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

const (
	meshBucket, meshOwner, meshTopic = "acme-data", "shop", "orders" // the topic's share has the same name
	meshPartitions                   = 4
)

// mesh is a cluster in which one owner gives each of many partners its own rows of one topic, on stand-ins for S3 and STS. The control
// nodes and the owner's agent are processes. The partners' agents and consumers run in the test's process.
type mesh struct {
	*cluster
	aws        *standin.World
	url        string
	owner      *proc.Process
	ownerPage  string
	startOwner func()
	producer   *kgo.Client
	partners   []*partner
}

// partner is an account with one agent, and one consumer of its mirror.
type partner struct {
	group, account string
	keys, person   aws.CredentialsProvider
	agent          *agent.Agent
	metrics        *prometheus.Registry
	ended          uint64 // a session that the test has ended

	mu        sync.Mutex
	sent, got []string // sent has the values that the filter must leave
	trouble   []string // the last warnings of its agent and errors of its consumer
}

// Write keeps a line that may explain a missing record.
func (p *partner) Write(line []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.trouble = append(p.trouble[max(len(p.trouble)-9, 0):], string(line))
	return len(line), nil
}

func (p *partner) mirror() string { return meshTopic + "-for-" + p.group }

// startMesh starts three control nodes and the owner's agent, and invites the partners.
func startMesh(t *testing.T, partners int) *mesh {
	for name, value := range map[string]string{ // the partners' agents must not see the user's settings
		"AWS_CA_BUNDLE": "", "AWS_PROFILE": "", "AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull, "AWS_EC2_METADATA_DISABLED": "true",
	} {
		t.Setenv(name, value)
	}
	m := &mesh{aws: standin.New(standin.Options{Region: region})}
	server := httptest.NewServer(m.aws)
	t.Cleanup(server.Close)
	m.url, m.cluster = server.URL, startCluster(t, 3, "--sts-regions", region, "--sts-endpoint", server.URL)
	m.aws.Bucket(dataAccount, meshBucket)
	keys, roles, kafka := m.roleKeys(dataAccount, agentRole(meshOwner)), []string{"produce", "fetch", "jobs", "mirror"}, freeport.Of(t)
	must(t, m.admin.PutBinding(t.Context(), client.Binding{
		Name: meshOwner, Group: meshOwner, Roles: roles, IDPrefixes: []string{meshOwner + "-"},
		Match: client.Match{Method: "aws-sigv4", ARN: m.aws.RoleARN(dataAccount, agentRole(meshOwner))},
	}))
	must(t, m.addShare(meshTopic, "", iam.Produce, iam.Fetch, iam.Jobs))
	m.sh(fmt.Sprintf("isthmus topic create %s --share %[1]s -p %d", meshTopic, meshPartitions))
	gossip := freeport.Of(t)
	m.ownerPage = freeport.Of(t)
	m.startOwner = func() {
		m.owner = start(t, append(m.reach(), "AWS_ACCESS_KEY_ID="+keys.AccessKeyID, "AWS_SECRET_ACCESS_KEY="+keys.SecretAccessKey, "AWS_SESSION_TOKEN="+keys.SessionToken, "AWS_REGION="+region),
			"agent", "--group", meshOwner, "--roles", strings.Join(roles, ","), "--login", "aws-sigv4", "--sts-endpoint", m.url,
			"--kafka", kafka, "--gossip", gossip, "--http", m.ownerPage)
		proc.AwaitReady(t, "the owner's agent", m.ownerPage)
	}
	m.startOwner()
	var err error
	m.producer, err = kgo.NewClient(kgo.SeedBrokers(kafka), kgo.DefaultProduceTopic(meshTopic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	must(t, err)
	t.Cleanup(m.producer.Close)
	for n := range partners {
		p := &partner{group: fmt.Sprintf("partner-%03d", n), account: fmt.Sprint(222222222000 + n), metrics: prometheus.NewRegistry()}
		p.keys = credentials.StaticCredentialsProvider{Value: m.roleKeys(p.account, agentRole(p.group))}
		p.person = credentials.StaticCredentialsProvider{Value: m.roleKeys(p.account, "engineer")}
		m.partners = append(m.partners, p)
	}
	m.each(8, m.invite)
	return m
}

// each calls f for all partners, for some at once.
func (m *mesh) each(atOnce int, f func(*partner) error) {
	m.t.Helper()
	var all errgroup.Group
	all.SetLimit(atOnce)
	for _, p := range m.partners {
		all.Go(func() error {
			if err := f(p); err != nil {
				return fmt.Errorf("%s: %w", p.group, err)
			}
			return nil
		})
	}
	must(m.t, all.Wait())
}

// agentRole is the name of the role to which joining binds a group.
func agentRole(group string) string { return "isthmus-agent-" + group }

// roleKeys creates a role that may assume those at the bucket, and returns its credentials.
func (m *mesh) roleKeys(account, name string) aws.Credentials {
	const platform = "ecs-tasks.amazonaws.com"
	allow := func(s policy.Statement) policy.Document {
		s.Effect, s.Action = "Allow", policy.Strings{"sts:AssumeRole", "sts:TagSession", "sts:SetSourceIdentity"}
		return policy.Document{Version: policy.Version, Statement: []policy.Statement{s}}
	}
	role := m.aws.Role(account, name, allow(policy.Statement{Principal: &policy.Principal{Service: policy.Strings{platform}}}),
		allow(policy.Statement{Resource: policy.Strings{m.aws.RoleARN(dataAccount, "*")}}))
	keys, err := m.aws.ServiceSession(role, platform, "", "agent")
	must(m.t, err)
	return keys
}

// bucketRole creates a group's role at the bucket of a share.
func (m *mesh) bucketRole(share, group, account string, access iam.Role) (client.ShareRole, error) {
	role := client.ShareRole{Group: group, Role: string(access), ExternalID: clusterName + "/" + group}
	trust, err := policy.Trust(policy.TrustSpec{Principals: []string{m.aws.RoleARN(account, agentRole(group))}, ExternalID: role.ExternalID, Group: group})
	if err != nil {
		return role, err
	}
	allowed, err := policy.Permission(access, policy.Layout{Bucket: meshBucket, Cluster: clusterName, Share: share, Group: group, Region: region, Account: dataAccount})
	if err == nil {
		role.ARN = m.aws.Role(dataAccount, share+"-"+group+"-"+role.Role, trust, allowed)
	}
	return role, err
}

// addShare creates a share, with the owner's roles and grants. The grant to produce is for one topic, unless that is empty.
func (m *mesh) addShare(name, topic string, accesses ...iam.Role) error {
	share := client.Share{Name: name, Bucket: "s3://" + meshBucket + "?endpoint=" + m.url + "&region=" + region, Region: region, Account: dataAccount}
	for _, access := range accesses {
		role, err := m.bucketRole(name, meshOwner, dataAccount, access)
		if err != nil {
			return err
		}
		share.Roles = append(share.Roles, role)
	}
	err := m.admin.PutShare(m.t.Context(), share)
	for i := 0; err == nil && i < len(accesses); i++ {
		g := client.AccessGrant{Name: fmt.Sprintf("%s-%s-%s", meshOwner, accesses[i], name), Group: meshOwner, Share: name, Access: string(accesses[i])}
		if accesses[i] == iam.Produce {
			g.Topic = topic
		}
		err = m.admin.PutGrant(m.t.Context(), g)
	}
	return err
}

// invite makes the calls of isthmus invite create --topic --where --keep, and of isthmus join. So many commands would take minutes.
func (m *mesh) invite(p *partner) error {
	ctx, share := m.t.Context(), "for-"+p.group
	if err := m.addShare(share, p.mirror(), iam.Produce, iam.Jobs); err != nil {
		return err
	}
	filter := &mirrorpb.Filter{Format: "json", Where: []string{"tenant=" + p.group}, Keep: []string{"id", "tenant"}}
	if err := m.admin.ChangeMirror(ctx, &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: &controlpb.CreateMirror{
		Topic: p.mirror(), Share: share, Source: meshTopic, Settings: &mirrorpb.Settings{Group: meshOwner, FreshnessMs: 1000, Filter: filter},
	}}}); err != nil {
		return err
	}
	role, err := m.bucketRole(share, p.group, p.account, iam.Fetch)
	if err != nil {
		return err
	}
	secret := sha256.Sum256([]byte(p.group))
	hash := sha256.Sum256(secret[:])
	if _, err := m.admin.InviteAccount(ctx, client.InviteRequest{
		Grant:   client.AccessGrant{Name: p.group + "-fetch-" + share, Group: p.group, Share: share, Topic: p.mirror(), Access: "fetch", Until: inDays(90)},
		Account: client.Account{Cloud: client.CloudAWS, ID: p.account}, Hash: hash[:], BucketRole: role,
	}); err != nil {
		return err
	}
	_, err = m.admin.AcceptInvitation(ctx, secret[:], client.Offer{Invitation: client.Invitation{Grant: client.AccessGrant{Group: p.group}}}, identity.NewSigV4Source(p.person, region, time.Now))
	return err
}

// startPartner starts a partner's agent and its consumer.
func (m *mesh) startPartner(p *partner) (err error) {
	config := agent.Default()
	config.Group, config.Roles, config.Kafka, config.Gossip, config.HTTP = p.group, []string{"fetch"}, "127.0.0.1:0", "127.0.0.1:0", ""
	config.Login.Addresses, config.Login.CA, config.Login.Own = m.addresses, m.file("operator", "ca.crt"), identity.NewSigV4Source(p.keys, region, time.Now)
	config.Credentials.Own, config.Credentials.STSEndpoint = p.keys, m.url
	if err := config.Validate(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(m.t.Context(), timeout)
	defer cancel()
	log := slog.New(slog.NewTextHandler(p, &slog.HandlerOptions{Level: slog.LevelWarn}))
	if p.agent, err = agent.Start(ctx, config, agent.Deps{Log: log, Registry: p.metrics, Version: "dev"}); err != nil {
		return err
	}
	m.t.Cleanup(p.agent.Kill)
	k, err := kgo.NewClient(kgo.SeedBrokers(p.agent.KafkaAddress()), kgo.ConsumeTopics(p.mirror()))
	if err != nil {
		return err
	}
	var reading sync.WaitGroup
	m.t.Cleanup(func() { reading.Wait(); k.Close() })
	reading.Go(func() {
		for m.t.Context().Err() == nil {
			fetches := k.PollFetches(m.t.Context())
			if err := fetches.Err(); err != nil {
				log.Warn("the consumer has failed", "error", err)
			}
			for _, r := range fetches.Records() {
				p.mu.Lock()
				p.got = append(p.got, string(r.Value))
				p.mu.Unlock()
			}
		}
	})
	return nil
}

// trickle produces a record for each partner in each round, evenly spaced.
func (m *mesh) trickle(rounds int, round time.Duration) {
	began := time.Now()
	for i := range rounds * len(m.partners) {
		time.Sleep(time.Until(began.Add(round * time.Duration(i) / time.Duration(len(m.partners)))))
		p := m.partners[i%len(m.partners)]
		kept := fmt.Sprintf(`{"id":%d,"tenant":%q`, len(p.sent), p.group)
		p.sent = append(p.sent, kept+"}")
		r := &kgo.Record{Partition: int32((i + len(p.sent)) % meshPartitions), Value: []byte(kept + `,"total":30,"customer":{"id":7,"email":"ada@example.com"}}`)}
		m.producer.Produce(m.t.Context(), r, func(_ *kgo.Record, err error) {
			if err != nil {
				m.t.Errorf("produce for %s: %v", p.group, err)
			}
		})
	}
	must(m.t, m.producer.Flush(m.t.Context()))
}

// awaitRecords waits until each partner has got exactly its own records, once each, and only their kept fields.
func (m *mesh) awaitRecords() {
	m.t.Helper()
	for _, p := range m.partners {
		eventually.Succeeds(m.t, p.group+" has its records", func() error {
			p.mu.Lock()
			defer p.mu.Unlock()
			if !slices.Equal(slices.Sorted(slices.Values(p.got)), slices.Sorted(slices.Values(p.sent))) {
				return fmt.Errorf("got %q, want %q, after:\n%s", p.got, p.sent, strings.Join(p.trouble, ""))
			}
			return nil
		})
	}
}
