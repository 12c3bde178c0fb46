package demo

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/revocation"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/controlkafka"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// One account owns the bucket, each group has an account of its own, and the stranger's account has no access at all.
const (
	dataAccount     = "111111111111"
	strangerAccount = "999999999999"
	region          = "eu-west-1"
	clusterName     = "isthmus"
	adminName       = "demo"
	bucketName      = "isthmus-demo"
	shareName       = "default"
)

// group is a group of agents with a role of its own. Those with clients have two agents, so that one can be killed.
type group struct {
	name, account string
	role          iam.Role
	ids           []string // prefixes that the names of its consumer groups may have
	uses          []use
}

// use is an access to a share. It has a grant, and a role in the bucket's account.
type use struct {
	share string
	role  iam.Role
}

var (
	prod      = group{name: "prod", account: "222222222222", role: iam.Produce, ids: []string{"prod-"}, uses: []use{{shareName, iam.Produce}, {privateShare, iam.Produce}}}
	analytics = group{name: "analytics", account: "333333333333", role: iam.Fetch, ids: []string{"*"}, uses: []use{{shareName, iam.Fetch}, {privateShare, iam.Fetch}}}
	groups    = []group{prod, analytics}
	// jobsGroup deletes objects that are no longer referenced. It runs in the account of the bucket.
	jobsGroup = group{name: "jobs", account: dataAccount, role: iam.Jobs, uses: []use{{shareName, iam.Jobs}, {privateShare, iam.Jobs}}}
	// mirrorGroup filters the sign-ups, also in the account of the bucket.
	mirrorGroup = group{name: "mirror", account: dataAccount, role: "mirror", uses: []use{{privateShare, iam.Fetch}, {shareName, iam.Produce}}}
	allGroups   = []group{jobsGroup, mirrorGroup, prod, analytics}
)

func (g group) externalID() string { return clusterName + "/" + g.name }

// agentRole is the role of the group's agents, in their account. Two groups share the bucket's account.
func (g group) agentRole() string { return "isthmus-agent-" + g.name }

// bucketRole is a role in the bucket's account that the group's agents assume.
func (g group) bucketRole(u use) string {
	return fmt.Sprintf("isthmus-%s-%s-%s-%s", clusterName, u.share, g.name, u.role)
}

// shareRole is the group's role for the share of the game's events.
func (g group) shareRole() string { return g.bucketRole(use{shareName, g.role}) }

func layout(group string) policy.Layout {
	return policy.Layout{Bucket: bucketName, Cluster: clusterName, Share: shareName, Group: group, Region: region, Account: dataAccount}
}

// accounts are the accounts and what keeps them apart: the policies of an S3 and an STS that stand in for those of AWS, and the grants
// and bindings of the control plane.
type accounts struct {
	world    *standin.World
	server   *http.Server // S3 and STS
	url      string
	own      map[string]aws.CredentialsProvider // of each group's agents, in their account
	allowed  map[string]policy.Document         // what each role in the bucket's account may do
	stranger aws.CredentialsProvider
	member   aws.CredentialsProvider // of a person in the analytics account
	request  atomic.Pointer[Request]
	control  aws.CredentialsProvider
	operator *client.Client
	life     context.Context
	end      context.CancelFunc
	running  sync.WaitGroup
}

// startAccounts creates the accounts, their roles and the bucket.
func startAccounts(ctx context.Context, log *slog.Logger) (_ *accounts, err error) {
	w := &accounts{world: standin.New(standin.Options{Region: region}), own: map[string]aws.CredentialsProvider{}, allowed: map[string]policy.Document{}}
	w.life, w.end = context.WithCancel(context.WithoutCancel(ctx))
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen for the demo's S3 and STS: %w", err)
	}
	w.url = "http://" + listener.Addr().String()
	w.server = &http.Server{Handler: w.world, ReadHeaderTimeout: 10 * time.Second}
	w.running.Go(func() {
		if err := w.server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			log.Error("the demo's S3 and STS stopped", "error", err)
		}
	})
	if err := w.createAccounts(ctx); err != nil {
		return nil, errors.Join(err, w.stop())
	}
	return w, nil
}

// everything is the permission of an account's administrator.
var everything = policy.Document{Version: policy.Version, Statement: []policy.Statement{
	{Effect: "Allow", Action: policy.Strings{"*"}, Resource: policy.Strings{"*"}},
}}

func (w *accounts) createAccounts(ctx context.Context) error {
	w.world.Bucket(dataAccount, bucketName)
	l := layout("")
	w.world.PutObject(bucketName, l.Key(policy.Canary), []byte(policy.CanaryBody(l.Cluster)))
	control, err := policy.Permission(iam.Control, l)
	if err != nil {
		return err
	}
	w.control = w.createUser(dataAccount, "control", control)
	w.member = w.createUser(analytics.account, memberName, everything)
	w.stranger = w.createUser(strangerAccount, "admin", everything)
	for _, g := range allGroups {
		if err := w.createGroup(ctx, g); err != nil {
			return fmt.Errorf("create the account of group %s: %w", g.name, err)
		}
	}
	return nil
}

func (w *accounts) createUser(account, name string, permission policy.Document) aws.CredentialsProvider {
	key, secret := w.world.User(account, name)
	w.world.SetPermission(w.world.UserARN(account, name), permission)
	return credentials.NewStaticCredentialsProvider(key, secret, "")
}

// createGroup creates a role in the group's account, which a platform such as ECS gives to its agents, and the roles in the bucket's
// account, which the agents assume.
func (w *accounts) createGroup(ctx context.Context, g group) error {
	agent := w.world.RoleARN(g.account, g.agentRole())
	trust, err := policy.Trust(policy.TrustSpec{Principals: []string{agent}, ExternalID: g.externalID(), Group: g.name})
	if err != nil {
		return err
	}
	var roles []string
	for _, u := range g.uses {
		name, l := g.bucketRole(u), layout(g.name)
		l.Share = u.share
		if w.allowed[name], err = policy.Permission(u.role, l); err != nil {
			return err
		}
		w.world.Role(dataAccount, name, trust, w.allowed[name])
		roles = append(roles, w.world.RoleARN(dataAccount, name))
	}
	source, err := policy.Source(policy.SourceSpec{Roles: roles})
	if err != nil {
		return err
	}
	platform, err := policy.Source(policy.SourceSpec{Roles: []string{agent}})
	if err != nil {
		return err
	}
	tasks := policy.Document{Version: policy.Version, Statement: []policy.Statement{{
		Effect: "Allow", Action: policy.Strings{"sts:AssumeRole"}, Principal: &policy.Principal{AWS: policy.Strings{"arn:aws:iam::" + g.account + ":root"}},
	}}}
	w.world.Role(g.account, g.agentRole(), tasks, source)
	w.own[g.name], err = w.assume(ctx, w.createUser(g.account, "platform-"+g.name, platform), agent, "", g.name, "platform")
	return err
}

// assume returns the credentials of a role and renews them until stop.
func (w *accounts) assume(ctx context.Context, source aws.CredentialsProvider, role, externalID, group, agent string) (*creds.Provider, error) {
	o := creds.Default()
	o.RoleARN, o.ExternalID, o.Group, o.Agent, o.Source, o.STSEndpoint, o.Region = role, externalID, group, agent, source, w.url, region
	p, err := creds.New(ctx, o)
	if err != nil {
		return nil, err
	}
	w.running.Go(func() { p.Run(w.life) })
	return p, nil
}

func (w *accounts) bucketURL() string {
	return "s3://" + bucketName + "?endpoint=" + w.url + "&region=" + region
}

// configure gives the control plane its bindings, the shares, the grants and the topics. The operator's binding comes first, because
// the first binding locks out everyone without one.
func (w *accounts) configure(ctx context.Context, c Cluster) (err error) {
	if w.operator, err = c.Operator(); err != nil {
		return err
	}
	err = w.operator.PutBinding(ctx, client.Binding{
		Name: "operator", Admin: true, Match: client.Match{Method: identity.MethodMTLS, URI: "spiffe://" + clusterName + "/admin/" + adminName},
	})
	if err != nil {
		return err
	}
	if err := errors.Join(w.putShare(ctx, shareName), w.putShare(ctx, privateShare)); err != nil {
		return err
	}
	for _, g := range allGroups {
		if err := w.bind(ctx, g); err != nil {
			return err
		}
	}
	for _, g := range []group{jobsGroup, mirrorGroup, prod} {
		if err := w.grant(ctx, g); err != nil {
			return err
		}
	}
	if err := w.operator.SetListing(ctx, client.ListingChange{Share: shareName, Listed: new(true)}); err != nil {
		return err
	}
	if err := w.createTopic(ctx, topicName, shareName, partitions); err != nil {
		return err
	}
	if err := w.createMirror(ctx); err != nil {
		return fmt.Errorf("create mirror %s: %w", signupMirror, err)
	}
	return w.requestAccess(ctx, c, "a live dashboard of matches")
}

func (w *accounts) putShare(ctx context.Context, name string) error {
	share := client.Share{Name: name, Bucket: w.bucketURL(), Region: region, Account: dataAccount}
	for _, g := range allGroups {
		for _, u := range g.uses {
			if u.share == name {
				arn := w.world.RoleARN(dataAccount, g.bucketRole(u))
				share.Roles = append(share.Roles, client.ShareRole{Group: g.name, Role: string(u.role), ARN: arn, ExternalID: g.externalID()})
			}
		}
	}
	return w.operator.PutShare(ctx, share)
}

func (w *accounts) grant(ctx context.Context, g group) error {
	for _, u := range g.uses {
		grant := client.AccessGrant{Name: g.name, Group: g.name, Share: u.share, Access: string(u.role)}
		if u.share == shareName {
			grant.Create = g.role == iam.Produce
		} else {
			grant.Name += "-" + u.share
		}
		if err := w.operator.PutGrant(ctx, grant); err != nil {
			return err
		}
	}
	return nil
}

func (w *accounts) createTopic(ctx context.Context, name, share string, partitions int32) error {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = name, partitions, -1
	t.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: topic.ShareConfig, Value: &share}}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, t)
	answer, err := controlkafka.Ask[*kmsg.CreateTopicsResponse](ctx, w.operator, 7, request)
	if err == nil {
		err = kerr.ErrorForCode(answer.Topics[0].ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("create topic %s: %w", name, err)
	}
	return nil
}

// bind lets a group's agents log in.
func (w *accounts) bind(ctx context.Context, g group) error {
	return w.operator.PutBinding(ctx, client.Binding{
		Name: g.name, Group: g.name, Roles: []string{string(g.role)}, IDPrefixes: g.ids,
		Match: client.Match{Method: identity.MethodSigV4, ARN: w.world.RoleARN(g.account, g.agentRole())},
	})
}

// revoke ends a group's access in two places: its roles are denied everything, and the control plane removes its grants and bindings.
func (w *accounts) revoke(ctx context.Context, g group) error {
	for _, u := range g.uses {
		w.world.SetPermission(w.world.RoleARN(dataAccount, g.bucketRole(u)), w.allowed[g.bucketRole(u)], policy.DenyAll())
	}
	return w.operator.RevokeGroup(ctx, g.name)
}

// restore gives group analytics its access back. The binding comes last, so that its agents find their grant when they log in.
func (w *accounts) restore(ctx context.Context, c Cluster) error {
	for _, u := range analytics.uses {
		w.world.SetPermission(w.world.RoleARN(dataAccount, analytics.bucketRole(u)), w.allowed[analytics.bucketRole(u)])
	}
	if err := revocation.UnlessNotFound(w.operator.RestoreGroup(ctx, analytics.name, "")); err != nil { // a revoked group gets nothing
		return err
	}
	if err := w.requestAccess(ctx, c, "our dashboard has stopped"); err != nil {
		return err
	}
	return w.bind(ctx, analytics)
}

func (w *accounts) stop() error {
	var err error
	if w.operator != nil {
		err = w.operator.Close()
	}
	w.end()
	err = errors.Join(err, w.server.Close()) // Shutdown would wait 5 s for connections that clients opened in advance
	w.running.Wait()
	return err
}
