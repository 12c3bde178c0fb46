package cloudsetup

import (
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/aws-sdk-go-v2/service/sts/types"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
)

const owner, guest = "222222222222", "333333333333"

// cloud is a simulated AWS.
type cloud struct {
	*standin.World
	t *testing.T
	o Options
}

func newCloud(t *testing.T) *cloud {
	w := standin.New(standin.Options{})
	server := httptest.NewServer(w)
	t.Cleanup(server.Close)
	none := filepath.Join(t.TempDir(), "none")
	for name, value := range map[string]string{"AWS_CONFIG_FILE": none, "AWS_SHARED_CREDENTIALS_FILE": none, "AWS_PROFILE": "", "AWS_SESSION_TOKEN": "", "AWS_REGION": "us-east-1"} {
		t.Setenv(name, value)
	}
	return &cloud{w, t, Options{IAMEndpoint: server.URL, STSEndpoint: server.URL}}
}

func (c *cloud) document(statements string) policy.Document {
	c.t.Helper()
	d, err := policy.Parse([]byte(`{"Version":"2012-10-17","Statement":[` + statements + `]}`))
	if err != nil {
		c.t.Fatal(err)
	}
	return d
}

const everything = `{"Effect":"Allow","Action":"*","Resource":"*"}`

// logIn gives this process the credentials of the account's administrator, with these permissions.
func (c *cloud) logIn(account, statements string) aws.Credentials {
	key, secret := c.User(account, "admin")
	c.SetPermission(c.UserARN(account, "admin"), c.document(statements))
	c.t.Setenv("AWS_ACCESS_KEY_ID", key)
	c.t.Setenv("AWS_SECRET_ACCESS_KEY", secret)
	return aws.Credentials{AccessKeyID: key, SecretAccessKey: secret}
}

// assume begins a session of a role. Its tags are transitive, as those of EKS Pod Identity are.
func (c *cloud) assume(as aws.Credentials, role, externalID string, tags ...string) (aws.Credentials, error) {
	in := &sts.AssumeRoleInput{RoleArn: &role, RoleSessionName: aws.String("lab-1"), TransitiveTagKeys: tags}
	if externalID != "" {
		in.ExternalId = &externalID
	}
	for _, key := range tags {
		in.Tags = append(in.Tags, types.Tag{Key: &key, Value: aws.String("x")})
	}
	out, err := sts.New(sts.Options{Region: "us-east-1", BaseEndpoint: &c.o.STSEndpoint, Credentials: credentials.StaticCredentialsProvider{Value: as}}).AssumeRole(c.t.Context(), in)
	if err != nil {
		return aws.Credentials{}, err
	}
	return aws.Credentials{AccessKeyID: *out.Credentials.AccessKeyId, SecretAccessKey: *out.Credentials.SecretAccessKey, SessionToken: *out.Credentials.SessionToken}, nil
}

// session creates a role that may do what the statements say, and returns a session of it.
func (c *cloud) session(account, name, statements string, tags ...string) aws.Credentials {
	c.t.Helper()
	key, secret := c.User(account, "platform")
	c.SetPermission(c.UserARN(account, "platform"), c.document(everything))
	arn := c.Role(account, name, c.document(`{"Effect":"Allow","Principal":{"AWS":"`+account+`"},"Action":"sts:*"}`), c.document(statements))
	session, err := c.assume(aws.Credentials{AccessKeyID: key, SecretAccessKey: secret}, arn, "", tags...)
	if err != nil {
		c.t.Fatal(err)
	}
	return session
}

func (c *cloud) expect(what string, allowed bool, as aws.Credentials, role, externalID string, tags ...string) {
	c.t.Helper()
	if _, err := c.assume(as, role, externalID, tags...); (err == nil) != allowed || (err != nil && !strings.Contains(err.Error(), "AccessDenied")) {
		c.t.Errorf("%s: %v, want allowed: %v", what, err, allowed)
	}
}

func (c *cloud) apply(p *Plan, err error) client.ShareRole {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
	role, err := p.Apply(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	return role
}

func agentFacts() client.BucketRoleFacts {
	return client.BucketRoleFacts{
		Cluster: "main", Share: client.Share{Name: "orders", Bucket: "s3://orders?region=eu-west-1"}, Group: "lab", Access: "fetch", BucketAccount: owner,
		Agents: []client.Match{{Method: "aws-sigv4", ARN: "arn:aws:iam::" + guest + ":role/isthmus-agent-lab"}},
	}
}

func offerOf(bucketRole string) client.Offer {
	return client.Offer{Cluster: "main", Agents: agentFacts().Agents, BucketKind: "s3", Invitation: client.Invitation{
		Name: "lab-fetch-orders", Account: client.Account{Cloud: client.CloudAWS, ID: guest}, Grant: client.AccessGrant{Group: "lab"}, BucketRole: bucketRole,
	}}
}

func TestPodWhoseRoleHasAPath(t *testing.T) {
	c := newCloud(t)
	c.logIn(owner, everything)
	role := c.apply(BucketRole(agentFacts(), c.o))
	pod := c.session(guest, "team/a/isthmus-agent-lab", `{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}`, "eks-cluster-name", "kubernetes-pod-uid")
	c.logIn(guest, everything)
	if agents := c.apply(Agents(offerOf(role.ARN), c.o, c.UserARN(guest, "admin"))); !strings.HasSuffix(agents.ARN, ":role/team/a/isthmus-agent-lab") {
		t.Errorf("the agents' role is %s", agents.ARN)
	}
	c.expect("the pod", true, pod, role.ARN, role.ExternalID)
	for _, key := range []string{policy.AccessTag, "ISTHMUS:access", "team"} {
		c.expect("with the tag "+key, false, pod, role.ARN, role.ExternalID, key)
	}
	for _, name := range []string{"not-isthmus-agent-lab", "isthmus-agent-lab/other", "team/isthmus-agent-lab2"} {
		c.expect(name, false, c.session(guest, name, everything, "eks-cluster-name"), role.ARN, role.ExternalID)
	}
	table := c.apply(func() (*Plan, error) { c.logIn(owner, everything); return BucketRole(tableFacts("s3://orders"), c.o) }())
	c.expect("an engine", true, c.session(guest, "engine", everything), table.ARN, table.ExternalID)
	c.expect("an engine with tags", false, c.session(guest, "engine", everything, "eks-cluster-name"), table.ARN, table.ExternalID)
	if got := c.Tags(table.ARN)[policy.AccessTag]; got != "main/orders/table" {
		t.Errorf("the table role has the tag %q", got)
	}
}

func TestOwnerWhoMayNotTagRoles(t *testing.T) {
	c, f := newCloud(t), agentFacts()
	c.logIn(owner, everything+`,{"Effect":"Deny","Action":"iam:TagRole","Resource":"*"}`)
	p, err := BucketRole(f, c.o)
	role := c.apply(p, err)
	if !strings.Contains(p.Lacks, "iam:TagRole") || len(c.Tags(role.ARN)) > 0 {
		t.Errorf("the note is %q, and the tags are %v", p.Lacks, c.Tags(role.ARN))
	}
	f.Share.KMSKey = "arn:aws:kms:eu-west-1:" + owner + ":key/1"
	if p, err = BucketRole(f, c.o); err != nil {
		t.Fatal(err)
	}
	if _, err = p.Apply(t.Context()); err == nil || !strings.Contains(err.Error(), "iam:TagRole") {
		t.Errorf("with a key: %v", err)
	}
	c.logIn(owner, everything)
	if c.apply(p, nil); p.Lacks != "" || c.Tags(role.ARN)[policy.AccessTag] != "main/orders/fetch" {
		t.Errorf("after the repair, the note is %q, and the tags are %v", p.Lacks, c.Tags(role.ARN))
	}
}

func TestAccountThatRequiresABoundary(t *testing.T) {
	c := newCloud(t)
	for account, plan := range map[string]func(Options) (*Plan, error){
		owner: func(o Options) (*Plan, error) { return BucketRole(agentFacts(), o) },
		guest: func(o Options) (*Plan, error) {
			return Agents(offerOf(c.RoleARN(owner, "r")), o, c.UserARN(guest, "admin"))
		},
	} {
		o := c.o
		boundary := c.ManagedPolicy(account, "boundary", c.document(everything))
		c.logIn(account, everything+`,{"Effect":"Deny","Action":["iam:CreateRole","iam:PutRolePolicy"],"Resource":"*","Condition":{"StringNotEquals":{"iam:PermissionsBoundary":"`+boundary+`"}}}`)
		p, err := plan(o)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := p.Apply(t.Context()); err == nil || !strings.Contains(err.Error(), "--permissions-boundary") {
			t.Errorf("without a boundary: %v", err)
		}
		o.PermissionsBoundary = boundary
		p, err = plan(o)
		checkForms(t, p, err, boundary)
		c.apply(p, nil)
	}
	c.Role(owner, "r", c.document(`{"Effect":"Allow","Principal":{"AWS":"`+guest+`"},"Action":"sts:AssumeRole"}`), c.document(everything))
	agent, err := c.assume(c.logIn(guest, everything), c.RoleARN(guest, "isthmus-agent-lab"), "")
	if err != nil {
		t.Fatal(err)
	}
	c.expect("within the boundary", true, agent, c.RoleARN(owner, "r"), "")
	o := c.o
	o.PermissionsBoundary = c.ManagedPolicy(guest, "narrow", c.document(`{"Effect":"Allow","Action":"s3:*","Resource":"*"}`))
	c.apply(Agents(offerOf(c.RoleARN(owner, "r")), o, c.UserARN(guest, "admin")))
	c.expect("beyond the new boundary", false, agent, c.RoleARN(owner, "r"), "")
	for _, text := range []string{"boundary", "arn:aws:iam::" + owner + ":role/b", "arn:aws:iam::" + owner + ":policy/${x}"} {
		if CheckBoundary(text) == nil {
			t.Errorf("%s is taken for a boundary", text)
		}
	}
}

func TestManyPeopleJoin(t *testing.T) {
	c := newCloud(t)
	c.logIn(guest, everything)
	name := func(i int) string { return fmt.Sprintf("AWSReservedSSO_AdministratorAccess_%016d", i) }
	join := func(i int) error {
		p, err := Agents(offerOf(""), c.o, "arn:aws:sts::"+guest+":assumed-role/"+name(i)+"/ada")
		if err == nil {
			_, err = p.Apply(t.Context())
		}
		return err
	}
	joined := 0
	for ; joined < 100 && join(joined) == nil; joined++ {
	}
	if err := join(joined); joined != 18 || err == nil || !strings.Contains(err.Error(), "remove those who no longer use it") {
		t.Errorf("%d have joined, then: %v", joined, err)
	}
	if err := join(0); err != nil {
		t.Errorf("the first joins again: %v", err)
	}
	for i := range joined + 1 {
		c.expect(name(i), i < joined, c.session(guest, "aws-reserved/sso.amazonaws.com/"+name(i), everything), c.RoleARN(guest, "isthmus-agent-lab"), "")
	}
}

// Whoever fitted into the trust that release 04c68b18 wrote must still fit, whatever the length of their names.
func TestServicesTakeNoMoreRoomInTheTrust(t *testing.T) {
	assume := policy.Strings{"sts:AssumeRole"}
	released := policy.Document{Version: policy.Version, Statement: []policy.Statement{
		{Sid: "Machines", Effect: "Allow", Action: assume, Principal: &policy.Principal{Service: policy.Strings{"ec2.amazonaws.com", "ecs-tasks.amazonaws.com"}}},
		{Sid: "Pods", Effect: "Allow", Action: append(assume, "sts:TagSession"), Principal: &policy.Principal{Service: policy.Strings{"pods.eks.amazonaws.com"}}},
	}}
	trust := agentsTrust(awsRole{partition: "aws", account: guest}, "")
	trust.Statement = trust.Statement[:len(trust.Statement)-1]
	size := func(d policy.Document) int { return len(strings.Join(strings.Fields(d.JSON()), "")) } // IAM ignores white space
	if size(trust) > size(released) {
		t.Errorf("the services take %d characters instead of %d", size(trust), size(released))
	}
}

func TestTrustKeepsWhatOthersWrote(t *testing.T) {
	r := awsRole{partition: "aws", account: guest}
	joiner := func(name string) policy.Statement {
		return agentsTrust(r, "arn:aws:iam::"+guest+":user/"+name).Statement[1]
	}
	edited := joiner("bo")
	edited.Condition["Bool"] = map[string]policy.Strings{"aws:MultiFactorAuthPresent": {"true"}}
	const unknown = `{"Sid":"JoinedByHand","Effect":"Deny","NotPrincipal":{"AWS":"x"},"Action":"sts:TagSession"}`
	have := strings.TrimSuffix(policy.Document{Version: policy.Version, Statement: []policy.Statement{joiner("al"), edited}}.JSON(), "]}") + "," + unknown + "]}"
	got, err := addTrust(have, joiner("cy"))
	merged := `["arn:aws:iam::` + guest + `:user/al","arn:aws:iam::` + guest + `:user/cy"]`
	if err != nil || !strings.Contains(got, merged) || !strings.Contains(got, unknown) || !strings.Contains(got, `user/bo"]},"Bool"`) {
		t.Fatalf("%s, %v", got, err)
	}
	for _, name := range []string{"al", "bo", "cy"} {
		if again, err := addTrust(got, joiner(name)); again != "" || err != nil {
			t.Errorf("%s joins again: %s, %v", name, again, err)
		}
	}
}

func TestTableRoleForDatabricksAndTheConsole(t *testing.T) {
	c, f := newCloud(t), tableFacts("s3://orders")
	f.Catalogs = []client.Match{{Method: "aws-sigv4", ARN: c.RoleARN(owner, "catalog")}}
	c.logIn(owner, everything)
	engine, catalog := c.session(guest, "sso/engine", everything), c.session(owner, "apps/catalog", everything)
	plan := func(externalID string, principals ...string) (*Plan, error) {
		o := c.o
		o.Principals, o.ExternalID = principals, externalID
		return BucketRole(f, o)
	}
	itself := func(what string, allowed bool, role client.ShareRole) {
		t.Helper()
		session, err := c.assume(engine, role.ARN, role.ExternalID)
		if err != nil {
			t.Fatal(err)
		}
		c.expect(what, allowed, session, role.ARN, role.ExternalID)
	}
	role := c.apply(plan(""))
	itself("the role itself, by default", false, role)
	c.expect("no external id, by default", false, engine, role.ARN, "")

	p, err := plan("theirs", c.RoleARN(guest, "engine"), "self")
	checkForms(t, p, err, "AssumeItself")
	role = c.apply(p, err)
	f.Share.Roles = []client.ShareRole{role}
	if role = c.apply(plan("")); role.ExternalID != "theirs" { // as after a new grant
		t.Errorf("the share names %+v", role)
	}
	itself("the role itself", true, role)
	c.expect("the old external id", false, engine, role.ARN, "main/lake")
	c.expect("the catalog", true, catalog, role.ARN, "theirs")

	role = c.apply(plan("none", c.RoleARN(guest, "engine")))
	itself("the role itself, no longer named", false, role)
	c.expect("the console", true, engine, role.ARN, "")
	c.expect("another role in the console", false, c.session(guest, "other", everything), role.ARN, "")
	c.expect("the catalog without an external id", false, catalog, role.ARN, "")
	if _, err := plan("none", guest); err == nil {
		t.Error("a whole account needs no external id")
	}
}

// fakeAWS logs its commands. The one that $FAILS names fails with the error $WITH, as the AWS CLI does.
const fakeAWS = `#!/bin/sh
echo "$2" >>"$LOG"
case "$*" in
  *"$FAILS"*) case "$WITH $*" in NoSuchEntity*--query*) ;; *) echo "An error occurred ($WITH) when calling the operation" >&2; exit 254 ;; esac ;;
esac
case "$*" in
  *"--query Account"*) echo 222222222222 ;;
  *Role.Description*) echo "isthmus: cluster main, share orders, group lab, fetch" ;;
  *) echo None ;;
esac
`

func TestScriptStopsAtErrors(t *testing.T) {
	dir, f := t.TempDir(), agentFacts()
	if err := os.WriteFile(filepath.Join(dir, "aws"), []byte(fakeAWS), 0o700); err != nil {
		t.Fatal(err)
	}
	f.Agents, f.AzureAudience = append(f.Agents, client.Match{Method: "azure-oidc", Issuer: tenant, Subject: tenant}), "api://x"
	p, err := BucketRole(f, Options{PermissionsBoundary: "arn:aws:iam::" + owner + ":policy/b"})
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		fails, with, creates, says string // says is empty if the error must show and stop the script
	}{
		{"get-role", "NoSuchEntity", "create-role", "None"}, {"add-client-id", "NoSuchEntity", "create-open-id-connect-provider", "None"},
		{"tag-role", "AccessDenied", "", "lacks the tag"}, {"tag-role", "Throttling", "", ""},
		{"get-caller-identity", "ExpiredToken", "", ""}, {"add-client-id", "AccessDenied", "", ""}, {"get-role", "AccessDenied", "", ""},
		{"Role.Description", "Throttling", "", ""}, {"Role.PermissionsBoundary", "Throttling", "", ""}, {"put-role-permissions-boundary", "AccessDenied", "", ""},
	} {
		log := filepath.Join(dir, fmt.Sprint(i))
		cmd := exec.Command("sh", "-c", p.Shell())
		cmd.Env = []string{"PATH=" + dir, "LOG=" + log, "FAILS=" + c.fails, "WITH=" + c.with}
		said, failed := cmd.CombinedOutput()
		ran, err := os.ReadFile(log)
		if err != nil {
			t.Fatal(err)
		}
		stops, created := c.says == "", regexp.MustCompile(`create-\S+`).FindAllString(string(ran), -1)
		last := "(" + c.with + ") when calling the operation\n"
		if (failed != nil) != stops || strings.Contains(string(ran), "put-role-policy") == stops || strings.Join(created, " ") != c.creates ||
			!strings.Contains(string(said), c.says) || (stops && !strings.HasSuffix(string(said), last)) {
			t.Errorf("%s fails with %s: %v\n%s\nafter\n%s", c.fails, c.with, failed, said, ran)
		}
	}
}

func TestBoundaryOfARoleMadeByHand(t *testing.T) {
	c := newCloud(t)
	c.logIn(guest, everything)
	agent := c.session(guest, "isthmus-agent-lab", everything)
	bucketRole := c.Role(owner, "r", c.document(`{"Effect":"Allow","Principal":{"AWS":"`+guest+`"},"Action":"sts:AssumeRole"}`), c.document(everything))
	o, offer := c.o, offerOf(bucketRole)
	o.PermissionsBoundary = c.ManagedPolicy(guest, "narrow", c.document(`{"Effect":"Allow","Action":"s3:*","Resource":"*"}`))
	p, err := Agents(offer, o, c.UserARN(guest, "admin"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.Apply(t.Context()); err == nil || !strings.Contains(err.Error(), "leave out --permissions-boundary") {
		t.Errorf("applied: %v", err)
	}
	c.expect("what the role did before", true, agent, bucketRole, "")

	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "aws"), []byte(strings.ReplaceAll(fakeAWS, owner, guest)), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("sh", "-c", p.Shell())
	cmd.Env = []string{"PATH=" + dir, "LOG=" + filepath.Join(dir, "log"), "FAILS=put-role", "WITH=Changed"}
	if said, err := cmd.CombinedOutput(); err == nil || !strings.HasSuffix(string(said), "leave out --permissions-boundary\n") {
		t.Errorf("printed: %v, %s", err, said)
	}

	offer.Agents[0].ARN = c.RoleARN(guest, "app")
	for _, offer.Invitation.BucketRole = range []string{bucketRole, ""} {
		if p, err := Agents(offer, o, c.UserARN(guest, "admin")); err != nil || !strings.Contains(p.Note+strings.Join(p.Creates, ""), "--permissions-boundary") {
			t.Errorf("a bound role: %+v, %v", p, err)
		}
	}
}

func TestTrustWithoutRoomForPaths(t *testing.T) {
	c := newCloud(t)
	c.logIn(owner, everything)
	plan := func(group string, agents int) (*Plan, error) {
		f := agentFacts()
		f.Group = group
		for i := range agents - 1 {
			f.Agents = append(f.Agents, client.Match{Method: "aws-sigv4", ARN: c.RoleARN(guest, fmt.Sprint("isthmus-agent-", i))})
		}
		return BucketRole(f, c.o)
	}
	p, err := plan("many", 20)
	checkForms(t, p, err, "no room")
	for range 2 { // the second time, it loses nothing
		if c.apply(p, nil); !strings.Contains(p.Lacks, "no room") {
			t.Errorf("a full trust: the note is %q", p.Lacks)
		}
	}
	p, err = plan("lab", 2)
	role := c.apply(p, err)
	if p.Lacks != "" {
		t.Errorf("a short trust: the note is %q", p.Lacks)
	}
	if p, err = plan("lab", 20); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Apply(t.Context()); err == nil || !strings.Contains(err.Error(), "would lose") {
		t.Errorf("a trust that grows: %v", err)
	}
	c.expect("an agent with a path", true, c.session(guest, "team/isthmus-agent-lab", everything), role.ARN, role.ExternalID)
}
