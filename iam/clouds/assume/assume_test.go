package assume_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/isthmusdata/isthmus/iam/clouds/assume"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/policy"
	iamstandin "github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/test/standin"
	"github.com/isthmusdata/isthmus/internal/test/standin/federation"
)

const (
	account  = "222222222222"
	fetcher  = "fetch@acme.iam.gserviceaccount.com"
	pool     = "//iam.googleapis.com/projects/123/locations/global/workloadIdentityPools/isthmus"
	app      = "3f2504e0-4f89-41d3-9a0c-0305e82c3301"
	tenant   = "0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"
	object   = "5e2d1c0b-9a88-4776-9655-443322110000"
	own      = "11111111-9a88-4776-9655-443322110000" // client id of the machine's managed identity
	exchange = "api://AzureADTokenExchange"
	machines = "machine@home.iam.gserviceaccount.com"
	cluster  = "https://kubernetes.example"
	pod      = "system:serviceaccount:isthmus:agent"
)

// clouds are AWS, Google and Azure on loopback. Programs read proxies and authorities only once, so all tests use the same.
var clouds struct {
	*federation.Server
	services *federation.Services
	aws      *iamstandin.World
	google   *standin.Google
	azure    *standin.Azure
	ahead    clock
	tokens   sync.Map // identity by access token
}

// given returns the access tokens of an identity.
func given(identity string) (tokens []string) {
	clouds.tokens.Range(func(token, of any) bool {
		if of == identity {
			tokens = append(tokens, token.(string))
		}
		return true
	})
	return tokens
}

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		for _, prefix := range []string{"AWS_", "AZURE_", "GOOGLE_", "GCE_", "IDENTITY_"} {
			if strings.HasPrefix(name, prefix) {
				_ = os.Unsetenv(name)
			}
		}
	}
	dir, err := os.MkdirTemp("", "isthmus-test-")
	if err == nil {
		defer os.RemoveAll(dir)
		err = start(dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer clouds.Close()
	return m.Run()
}

func start(dir string) (err error) {
	clouds.aws, clouds.google, clouds.azure = iamstandin.New(iamstandin.Options{}), standin.NewGoogle(), standin.NewAzure()
	clouds.services, err = federation.New(federation.Options{AWS: clouds.aws, Now: clouds.ahead.Now, Admit: func(token, identity string) {
		clouds.google.Admit(token, identity)
		clouds.azure.Admit(token, identity)
		clouds.tokens.Store(token, identity)
	}})
	if err != nil {
		return err
	}
	if clouds.Server, err = federation.Listen(clouds.services, dir); err != nil {
		return err
	}
	for _, variable := range append(clouds.Environment(), "HOME="+dir, "AWS_EC2_METADATA_DISABLED=true") {
		name, value, _ := strings.Cut(variable, "=")
		err = errors.Join(err, os.Setenv(name, value))
	}
	return err
}

// clock is ahead of the machine's.
type clock struct {
	mu sync.Mutex
	by time.Duration
}

func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Add(c.by)
}

func (c *clock) move(by time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.by += by
}

func set(t *testing.T, variables []string) {
	t.Helper()
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
}

// atAWS gives this process the credentials of a role, as a platform such as ECS does for a task.
func atAWS(t *testing.T, may policy.Document) {
	t.Helper()
	read := func(statement string) policy.Document {
		doc, err := policy.Parse([]byte(`{"Version":"2012-10-17","Statement":[` + statement + `]}`))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	clouds.aws.Account(account)
	key, secret := clouds.aws.User(account, "platform")
	clouds.aws.SetPermission(clouds.aws.UserARN(account, "platform"), read(`{"Effect":"Allow","Action":"sts:AssumeRole","Resource":"*"}`))
	role := clouds.aws.Role(account, "agent", read(`{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"arn:aws:iam::`+account+`:root"}}`), may)
	platform := sts.New(sts.Options{Region: "eu-west-1", Credentials: credentials.NewStaticCredentialsProvider(key, secret, "")})
	out, err := platform.AssumeRole(t.Context(), &sts.AssumeRoleInput{RoleArn: &role, RoleSessionName: aws.String("task-1")})
	if err != nil {
		t.Fatal(err)
	}
	set(t, []string{
		"AWS_ACCESS_KEY_ID=" + *out.Credentials.AccessKeyId, "AWS_SECRET_ACCESS_KEY=" + *out.Credentials.SecretAccessKey,
		"AWS_SESSION_TOKEN=" + *out.Credentials.SessionToken, "AWS_REGION=eu-west-1",
	})
}

// source is what isthmus iam source-policy prints.
func source(t *testing.T, s policy.SourceSpec) policy.Document {
	t.Helper()
	doc, err := policy.Source(s)
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func atGoogle(t *testing.T) {
	set(t, clouds.services.AtGoogle(clouds.Server, federation.GoogleAccount{Email: machines, ID: "112233445566778899001"}))
}

func atAzure(t *testing.T) {
	set(t, clouds.services.AtAzure(clouds.Server, federation.AzureMember{Tenant: tenant, Client: own, Object: object}))
}

// inPod writes the token of a pod.
func inPod(t *testing.T) (file string) {
	t.Helper()
	token, err := clouds.services.Token(cluster, pod, exchange)
	if err != nil {
		t.Fatal(err)
	}
	file = filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte(token+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// openWith opens the bucket that belongs to the identity.
func openWith(t *testing.T, o assume.Options) (objstore.Store, error) {
	t.Helper()
	c, err := assume.New(t.Context(), o)
	if err != nil {
		return nil, err
	}
	var by open.Access
	c.AddTo(&by)
	url, handler := "gs://bucket?", "google"
	if o.Scheme == "azblob" {
		url, handler = "azblob://bucket?account=acme&", "azure"
	}
	var server *standin.Server
	if handler == "google" {
		clouds.google.AddBucket("bucket")
		clouds.google.AllowAll(o.Name)
		server, err = standin.Listen(clouds.google, t.TempDir())
	} else {
		clouds.azure.AddContainer("acme", "bucket")
		clouds.azure.AllowAll(o.Name)
		server, err = standin.Listen(clouds.azure, t.TempDir())
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	spec, err := open.Parse(url + server.Options())
	if err == nil {
		spec, err = spec.By(by)
	}
	if err != nil {
		t.Fatal(err)
	}
	store, err := spec.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	return store, nil
}

// use stores an object with the identity.
func use(t *testing.T, o assume.Options) error {
	t.Helper()
	store, err := openWith(t, o)
	if err != nil {
		return err
	}
	return store.PutNew(t.Context(), strings.ReplaceAll(t.Name(), "/", "-")+fmt.Sprint(time.Now().UnixNano()), nil, 0)
}

// TestFromEverywhere: a process of each cloud reaches a bucket at Google and one at Azure, once the identity trusts it. Until then, the
// error names the command that creates the trust.
func TestFromEverywhere(t *testing.T) {
	azureIssuer := "https://login.microsoftonline.com/" + tenant + "/v2.0"
	for name, c := range map[string]struct {
		be          func(*testing.T)
		home        machine.Home
		file        bool
		provider    federation.Provider
		member      string // at Google
		issuer, sub string // at Azure
	}{
		"AWS": {
			func(t *testing.T) { atAWS(t, source(t, policy.SourceSpec{Azure: true})) }, machine.HomeAWS, false, federation.Provider{AWSAccount: account},
			"principalSet:" + pool + "/attribute.aws_role/arn:aws:sts::" + account + ":assumed-role/agent", clouds.aws.Issuer(account), clouds.aws.RoleARN(account, "agent"),
		},
		"Google":    {atGoogle, machine.HomeGoogle, false, federation.Provider{}, "serviceAccount:" + machines, "https://accounts.google.com", "112233445566778899001"},
		"Azure":     {atAzure, machine.HomeAzure, false, federation.Provider{Issuer: azureIssuer, Audience: "fb60f99c-7a34-4190-8149-302f77469936"}, "principal:" + pool + "/subject/" + object, azureIssuer, object},
		"Azure pod": {func(t *testing.T) { t.Setenv("AZURE_FEDERATED_TOKEN_FILE", inPod(t)) }, machine.HomeAzure, false, federation.Provider{Issuer: cluster, Audience: exchange}, "principal:" + pool + "/subject/" + pod, cluster, pod},
		"pod":       {func(*testing.T) {}, machine.HomeAWS, true, federation.Provider{Issuer: cluster, Audience: exchange}, "principal:" + pool + "/subject/" + pod, cluster, pod},
	} {
		t.Run(name, func(t *testing.T) {
			c.be(t)
			if got := machine.HomeOf("mtls"); got != c.home {
				t.Errorf("the home of %s is %s", name, got)
			}
			short := strings.ToLower(strings.ReplaceAll(name, " ", "-"))
			google := assume.Options{Scheme: "gs", Name: short + "-" + fetcher, With: pool + "/providers/" + short, Home: c.home}
			azure := assume.Options{Scheme: "azblob", Name: app[:len(app)-len(short)] + short, With: tenant, Home: c.home}
			if c.file {
				google.TokenFile, azure.TokenFile = inPod(t), inPod(t)
			}
			if c.home != machine.HomeGoogle {
				mustSay(t, use(t, google), objstore.ErrDenied, google.With, "providers create-")
			}
			clouds.services.AddProvider(google.With, c.provider)
			mustSay(t, use(t, google), objstore.ErrDenied, "gcloud iam service-accounts add-iam-policy-binding "+google.Name, "--member "+c.member)
			clouds.services.LetImpersonate(c.member, google.Name)
			if err := use(t, google); err != nil {
				t.Errorf("at Google: %v", err)
			}

			mustSay(t, use(t, azure), objstore.ErrDenied, "no such application", tenant)
			clouds.services.AddCredential(tenant, azure.Name, "https://other.example", "other")
			mustSay(t, use(t, azure), objstore.ErrDenied, "az ad app federated-credential create", "issuer "+c.issuer, "subject "+c.sub)
			clouds.services.AddCredential(tenant, azure.Name, c.issuer, c.sub)
			if err := use(t, azure); err != nil {
				t.Errorf("at Azure: %v", err)
			}
			if c.issuer == azureIssuer {
				azure.With = "9" + tenant[1:]
				clouds.services.AddCredential(azure.With, azure.Name, c.issuer, c.sub)
				mustSay(t, use(t, azure), objstore.ErrDenied, "another tenant", "--issue-bucket-tokens")
			}
		})
	}
}

// mustSay checks an error of a bucket.
func mustSay(t *testing.T, err, class error, words ...string) {
	t.Helper()
	if !errors.Is(err, class) {
		t.Errorf("%v, want %v", err, class)
		return
	}
	for _, word := range words {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("the error doesn't say %q: %v", word, err)
		}
	}
}

// TestAttachedIdentity: a machine of Azure has the identity of the share itself, so nothing is exchanged.
func TestAttachedIdentity(t *testing.T) {
	const attached = "22222222-9a88-4776-9655-443322110000"
	set(t, clouds.services.AtAzure(clouds.Server, federation.AzureMember{Tenant: tenant, Client: attached, Object: object}))
	before := clouds.services.Asked(federation.Azure)
	if err := use(t, assume.Options{Scheme: "azblob", Name: attached, With: tenant, Home: machine.HomeAzure}); err != nil {
		t.Error(err)
	}
	if n := clouds.services.Asked(federation.Azure) - before; n != 0 {
		t.Errorf("%d tokens were exchanged", n)
	}
}

// TestServicesUnreachable: a token is used until it expires, even while the services are unreachable. A bucket that refuses it gets another.
func TestServicesUnreachable(t *testing.T) {
	atGoogle(t)
	const name = "away@acme.iam.gserviceaccount.com"
	clouds.services.LetImpersonate("serviceAccount:"+machines, name)
	registry := prometheus.NewRegistry()
	metrics, err := creds.NewMetrics(registry)
	if err != nil {
		t.Fatal(err)
	}
	store, err := openWith(t, assume.Options{
		Scheme: "gs", Name: name, Home: machine.HomeGoogle, Share: "orders", Role: "fetch", Metrics: metrics, Clock: creds.WallClock(clouds.ahead.Now),
	})
	if err != nil {
		t.Fatal(err)
	}
	keys := 0
	put := func() error {
		keys++
		return store.PutNew(t.Context(), fmt.Sprintf("%s-%d", t.Name(), keys), nil, 0)
	}
	if err := put(); err != nil {
		t.Fatal(err)
	}
	if n := testutil.ToFloat64(refreshes(t, registry, "ok")); n != 1 {
		t.Errorf("%v renewals are counted, want 1", n)
	}
	clouds.services.Down(federation.GoogleIAM, true)
	t.Cleanup(func() { clouds.services.Down(federation.GoogleIAM, false) })
	clouds.ahead.move(59 * time.Minute)
	if err := put(); err != nil {
		t.Errorf("a minute before the token expires: %v", err)
	}
	clouds.ahead.move(time.Minute)
	mustSay(t, put(), objstore.ErrUnavailable, "tokens of service accounts", "503")
	if n := testutil.ToFloat64(refreshes(t, registry, "unavailable")); n == 0 {
		t.Error("no failed renewal is counted")
	}
	clouds.services.Down(federation.GoogleIAM, false)
	clouds.ahead.move(time.Minute) // longer than the pause after a failure
	if err := put(); err != nil {
		t.Errorf("the service is back: %v", err)
	}

	before := clouds.services.Asked(federation.GoogleIAM)
	for _, token := range given(name) {
		clouds.google.Revoke(token)
	}
	if err := put(); err != nil {
		t.Errorf("after the token was revoked: %v", err)
	}
	if n := clouds.services.Asked(federation.GoogleIAM) - before; n != 1 {
		t.Errorf("%d new tokens after one was revoked", n)
	}
}

func refreshes(t *testing.T, registry *prometheus.Registry, result string) prometheus.Collector {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	sum := prometheus.NewCounter(prometheus.CounterOpts{Name: "sum"})
	for _, f := range families {
		for _, m := range f.GetMetric() {
			for _, l := range m.GetLabel() {
				if f.GetName() == "isthmus_iam_refresh_total" && l.GetName() == "result" && l.GetValue() == result {
					sum.Add(m.GetCounter().GetValue())
				}
			}
		}
	}
	return sum
}

// TestNoIdentityOfItsOwn: a process that can't prove its own identity says what is missing, and takes no other credentials.
func TestNoIdentityOfItsOwn(t *testing.T) {
	const provider = pool + "/providers/none"
	for name, c := range map[string]struct {
		variable string
		options  assume.Options
		says     []string
	}{
		"AWS to Google":     {"", assume.Options{Scheme: "gs", Name: fetcher, With: provider, Home: machine.HomeAWS}, []string{"no credentials of AWS", "AWS_PROFILE"}},
		"AWS to Azure":      {"", assume.Options{Scheme: "azblob", Name: app, With: tenant, Home: machine.HomeAWS}, []string{"no credentials of AWS", "AWS_PROFILE"}},
		"Google":            {"GOOGLE_APPLICATION_CREDENTIALS=/none.json", assume.Options{Scheme: "gs", Name: fetcher, Home: machine.HomeGoogle}, []string{"no credentials of Google", "/none.json"}},
		"a token in a file": {"", assume.Options{Scheme: "azblob", Name: app, With: tenant, TokenFile: "/none"}, []string{"/none"}},
	} {
		t.Run(name, func(t *testing.T) {
			if c.variable != "" {
				set(t, []string{c.variable})
			}
			mustSay(t, use(t, c.options), objstore.ErrDenied, c.says...)
		})
	}
	t.Run("a role that may get no tokens", func(t *testing.T) {
		atAWS(t, source(t, policy.SourceSpec{Roles: []string{"arn:aws:iam::111111111111:role/fetch"}, Cluster: "main"}))
		mustSay(t, use(t, assume.Options{Scheme: "azblob", Name: app, With: tenant, Home: machine.HomeAWS}), objstore.ErrDenied, "allow this agent's own role sts:GetWebIdentityToken", exchange)
	})
	t.Run("a machine with narrow scopes", func(t *testing.T) {
		set(t, clouds.services.AtGoogle(clouds.Server, federation.GoogleAccount{Email: machines, ID: "1", Narrow: true}))
		mustSay(t, use(t, assume.Options{Scheme: "gs", Name: fetcher, Home: machine.HomeGoogle}), objstore.ErrDenied, "--scopes cloud-platform")
	})
	t.Run("no provider", func(t *testing.T) {
		mustSay(t, use(t, assume.Options{Scheme: "gs", Name: fetcher, Home: machine.HomeAWS}), creds.ErrRequest, "workloadIdentityPools", "AWS")
	})
}
