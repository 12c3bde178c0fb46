package standin_test

import (
	"bytes"
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsiam "github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
)

const (
	allowAll  = `{"Effect":"Allow","Action":"*","Resource":"*"}`
	secretKey = "arn:aws:kms:us-east-1:" + data + ":key/secrets"
	tasks     = "ecs-tasks.amazonaws.com"
)

// behind returns a configuration with AWS's own host names, all of which lead to a handler.
func (w *fixture) behind(t *testing.T, h http.Handler, c aws.Credentials) aws.Config {
	server := httptest.NewTLSServer(h)
	t.Cleanup(server.Close)
	transport := server.Client().Transport.(*http.Transport)
	transport.TLSClientConfig.ServerName = "example.com" // of httptest's certificate
	transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, server.Listener.Addr().String())
	}
	config := w.config(c)
	config.BaseEndpoint, config.HTTPClient = nil, server.Client()
	return config
}

func TestVirtualHostThroughAnEndpoint(t *testing.T) {
	w := newFixture(t)
	w.Bucket(data, "acme")
	w.Bucket(data, "other")
	w.SetBucketKey("acme", secretKey)
	w.SetBucketPolicy("acme", document(t, `{"Effect":"Deny","Principal":"*","Action":"s3:*","Resource":"*","Condition":{"StringNotEquals":{"aws:SourceVpce":"vpce-1","aws:VpceAccount":"`+prod+`"}}}`))
	only := document(t, `{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::acme/*"}`)
	user := w.user(data, "writer", document(t, allowAll))
	inside := w.behind(t, w.Through(standin.Endpoint{ID: "vpce-1", VPC: "vpc-1", Account: prod, Policy: &only}), user)
	put := func(c aws.Config, bucket string) error {
		_, err := s3.NewFromConfig(c).PutObject(t.Context(), &s3.PutObjectInput{Bucket: &bucket, Key: aws.String("a/pin"), Body: strings.NewReader("x"), ContentType: aws.String("text/plain")})
		return err
	}
	if err := put(inside, "acme"); err != nil { // the endpoint's policy doesn't apply to S3's use of the key
		t.Fatal(err)
	}
	if kind, key, ok := w.DescribeObject("acme", "a/pin"); !ok || kind != "text/plain" || key != secretKey {
		t.Errorf("the object has the type %q and the key %q", kind, key)
	}
	mustCode(t, put(inside, "other"), "AccessDenied")
	mustCode(t, put(w.behind(t, w, user), "acme"), "AccessDenied")
	_, err := sts.NewFromConfig(inside).GetCallerIdentity(t.Context(), nil)
	mustCode(t, err, "AccessDenied")
}

func TestDataKeys(t *testing.T) {
	w := newFixture(t)
	w.SetKeyPolicy(secretKey, document(t,
		`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::`+data+`:root"},"Action":"kms:*","Resource":"*","Condition":{"Null":{"kms:EncryptionContext:cluster":false}}}`,
		`{"Effect":"Allow","Principal":{"AWS":"`+w.UserARN(data, "named")+`"},"Action":"kms:Decrypt","Resource":"*"}`))
	as := func(account, name string, docs ...policy.Document) *kms.Client {
		return kms.NewFromConfig(w.config(w.user(account, name, docs...)))
	}
	node, about := as(data, "node", document(t, allowAll)), map[string]string{"cluster": "main"}
	made, err := node.GenerateDataKey(t.Context(), &kms.GenerateDataKeyInput{KeyId: aws.String(secretKey), KeySpec: "AES_256", EncryptionContext: about})
	if err != nil || len(made.Plaintext) != 32 {
		t.Fatal(made, err)
	}
	sealed, err := node.Encrypt(t.Context(), &kms.EncryptInput{KeyId: aws.String(secretKey), Plaintext: made.Plaintext, EncryptionContext: about})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		client *kms.Client
		about  map[string]string
		code   string
	}{
		"both policies allow it":   {node, about, ""},
		"the key names the user":   {as(data, "named"), about, ""},
		"only the key's allows it": {as(data, "idle"), about, "AccessDeniedException"},
		"only the user's does":     {node, nil, "AccessDeniedException"},
		"another account":          {as(prod, "stranger", document(t, allowAll)), about, "AccessDeniedException"},
		"another context":          {node, map[string]string{"cluster": "test"}, "InvalidCiphertextException"},
	} {
		for _, blob := range [][]byte{made.CiphertextBlob, sealed.CiphertextBlob} {
			got, err := c.client.Decrypt(t.Context(), &kms.DecryptInput{CiphertextBlob: blob, EncryptionContext: c.about})
			if (err == nil) != (c.code == "") || (err == nil && !bytes.Equal(got.Plaintext, made.Plaintext)) || (err != nil && codeOf(err) != c.code) {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestOnlyAReplicaDecryptsInAnotherRegion(t *testing.T) {
	w := newFixture(t)
	client := kms.NewFromConfig(w.config(w.user(data, "node", document(t, allowAll))))
	key := func(region, id string) *string {
		arn := "arn:aws:kms:" + region + ":" + data + ":key/" + id
		w.SetKeyPolicy(arn, document(t, `{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::`+data+`:root"},"Action":"kms:*","Resource":"*"}`))
		return &arn
	}
	for ids, replicas := range map[[2]string]bool{{"mrk-1", "mrk-1"}: true, {"mrk-1", "mrk-2"}: false, {"1", "1"}: false} {
		sealed, err := client.Encrypt(t.Context(), &kms.EncryptInput{KeyId: key("us-east-1", ids[0]), Plaintext: []byte("secret")})
		if err != nil {
			t.Fatal(err)
		}
		request := &kms.DecryptInput{KeyId: key("eu-west-1", ids[1]), CiphertextBlob: sealed.CiphertextBlob}
		got, err := client.Decrypt(t.Context(), request, func(o *kms.Options) { o.Region = "eu-west-1" })
		if !replicas {
			mustCode(t, err, "IncorrectKeyException")
		} else if err != nil || string(got.Plaintext) != "secret" {
			t.Errorf("the replica decrypts %v: %v", got, err)
		}
	}
}

func TestRoleOfATask(t *testing.T) {
	w := newFixture(t)
	allows := func(action string) policy.Document {
		return document(t, `{"Effect":"Allow","Action":"`+action+`","Resource":"*"}`)
	}
	spec := standin.RoleSpec{
		Account: prod, Name: "task", Path: "/team/", Policies: map[string]policy.Document{"first": allows("logs:*")},
		Trust: document(t, `{"Effect":"Allow","Principal":{"Service":"`+tasks+`"},"Action":"sts:AssumeRole","Condition":{"StringEquals":{"aws:SourceAccount":"`+prod+`"}}}`),
	}
	role, err := w.PutRole(spec)
	if err != nil {
		t.Fatal(err)
	}
	const task = "arn:aws:ecs:us-east-1:" + prod + ":task/main/1"
	for _, c := range [][2]string{{"ec2.amazonaws.com", task}, {tasks, ""}, {tasks, strings.Replace(task, prod, data, 1)}} {
		if _, err := w.ServiceSession(role, c[0], c[1], "task-1"); err == nil {
			t.Errorf("%v gets a session", c)
		}
	}
	session, err := w.ServiceSession(role, tasks, task, "task-1")
	if err != nil {
		t.Fatal(err)
	}
	admin := awsiam.NewFromConfig(w.config(w.user(prod, "admin", document(t, allowAll))))
	if _, err := admin.PutRolePolicy(t.Context(), &awsiam.PutRolePolicyInput{RoleName: &spec.Name, PolicyName: aws.String("added"), PolicyDocument: aws.String(allows("ecr:*").JSON())}); err != nil {
		t.Fatal(err)
	}
	spec.Policies = map[string]policy.Document{"second": allows("secretsmanager:*")}
	if _, err := w.PutRole(spec); err != nil {
		t.Fatal(err)
	}
	if _, err := w.sts(session).GetCallerIdentity(t.Context(), nil); err != nil {
		t.Errorf("the session after a change of its role: %v", err)
	}
	const own, foreign = "arn:aws:ecr:us-east-1:" + prod + ":repository/a", "arn:aws:ecr:us-east-1:" + data + ":repository/a"
	account, closed := document(t, `{"Effect":"Allow","Principal":{"AWS":"`+prod+`"},"Action":"*","Resource":"*"}`), policy.Document{}
	pull := document(t, `{"Effect":"Allow","Principal":{"AWS":"`+prod+`"},"Action":"ecr:BatchGetImage"}`) // as ECR's, it names no resource
	for i, c := range []struct {
		standin.Request
		allowed bool
	}{
		{standin.Request{Action: "ecr:BatchGetImage", Resource: own}, true},
		{standin.Request{Action: "secretsmanager:GetSecretValue", Resource: "*"}, true},
		{standin.Request{Action: "logs:PutLogEvents", Resource: "*"}, false},
		{standin.Request{Action: "logs:PutLogEvents", Resource: "*", Policy: &account}, false},
		{standin.Request{Action: "ecr:BatchGetImage", Resource: foreign}, false},
		{standin.Request{Action: "ecr:BatchGetImage", Resource: foreign, Policy: &pull}, true},
		{standin.Request{Action: "ecr:BatchGetImage", Resource: own, Through: &standin.Endpoint{ID: "vpce-1", Policy: &closed}}, false},
	} {
		c.Identity = role
		if err := w.Decide(c.Request); (err == nil) != c.allowed {
			t.Errorf("request %d: %v", i, err)
		}
	}
	spec.Boundary = "arn:aws:iam::" + prod + ":policy/missing"
	if _, err := w.PutRole(spec); err == nil {
		t.Error("a boundary that doesn't exist is accepted")
	}
}
