package vend

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cloud.google.com/go/auth"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/clouds/issue"
	"github.com/isthmusdata/isthmus/iam/policy"
	aws "github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/test/standin"
)

const granted = "main/tables/shop/paid/1/data/a"

var others = []string{"main/tables/shop/paid-late/1/data/a", "main/tables/other/paid/1/data/a", "main/data/shop/prod/segment"}

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// request asks for the table of the topic paid, whose grant ends in five minutes.
func request(bucket string, roles ...client.ShareRole) *Request {
	return &Request{
		Cluster: "main", Login: "lab/spark", Share: client.Share{Name: "shop", Bucket: bucket, Roles: roles},
		Table: client.GrantedTable{Topic: "paid", Prefix: "main/tables/shop/paid/1/", Until: time.Now().Add(5 * time.Minute).Truncate(time.Second)},
	}
}

// onlyReadsTheTable checks what access to a bucket allows.
func onlyReadsTheTable(t *testing.T, store objstore.Store) {
	t.Helper()
	must(store.GetRange(t.Context(), granted, 0, -1))(t)
	for _, key := range others {
		if _, err := store.GetRange(t.Context(), key, 0, -1); !errors.Is(err, objstore.ErrDenied) {
			t.Errorf("read %s: %v", key, err)
		}
	}
	if err := store.PutNew(t.Context(), granted+"2", nil, 0); !errors.Is(err, objstore.ErrDenied) {
		t.Errorf("write: %v", err)
	}
	if err := store.Delete(t.Context(), granted); !errors.Is(err, objstore.ErrDenied) {
		t.Errorf("delete: %v", err)
	}
}

// TestSessionsOfAWS are narrow even if the role may do everything, and end with the grant although AWS has none that short.
func TestSessionsOfAWS(t *testing.T) {
	for name, value := range map[string]string{"AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull, "AWS_PROFILE": "", "AWS_EC2_METADATA_DISABLED": "true"} {
		t.Setenv(name, value)
	}
	const account = "111111111111"
	var later atomic.Int64
	world := aws.New(aws.Options{Moved: true, Now: func() time.Time { return time.Now().Add(time.Duration(later.Load())) }})
	server := httptest.NewServer(world)
	defer server.Close()
	world.Bucket(account, "stream")
	for _, key := range append(others, granted) {
		world.PutObject("stream", "eu/"+key, []byte("x"))
	}
	all := must(policy.Parse([]byte(`{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}`)))(t)
	key, secret := world.User(account, "catalog")
	world.SetPermission(world.UserARN(account, "catalog"), all)
	trust := must(policy.Parse(fmt.Appendf(nil, `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": %q},
		"Condition": {"StringEquals": {"sts:ExternalId": "main/lab", "sts:RoleSessionName": "lab-catalog-spark"}}}]}`, world.UserARN(account, "catalog"))))(t)
	v := &Vendor{STS: server.URL, Own: credentials.NewStaticCredentialsProvider(key, secret, "")}
	bucket := "s3://stream/eu?region=us-east-1&endpoint=" + server.URL

	if s := must(v.Session(t.Context(), request(bucket)))(t); len(s.Secrets) > 0 || s.Settings["s3.endpoint"] != server.URL+"/" {
		t.Errorf("without a role: %+v", s)
	}
	r := request(bucket, client.ShareRole{Group: "lab", Role: "table", ARN: world.Role(account, "table", trust, all), ExternalID: "main/lab"})
	got := must(v.Session(t.Context(), r))(t).Secrets
	store := must(open.With(t.Context(), bucket, open.Access{
		Credentials: credentials.NewStaticCredentialsProvider(got["s3.access-key-id"], got["s3.secret-access-key"], got["s3.session-token"]),
	}))(t)
	defer store.Close()
	onlyReadsTheTable(t, store)
	later.Store(int64(6 * time.Minute))
	if _, err := store.GetRange(t.Context(), granted, 0, -1); !errors.Is(err, objstore.ErrDenied) || got["s3.session-token-expires-at-ms"] != milliseconds(r.Table.Until) {
		t.Errorf("after the grant's end: %v, expiry %s", err, got["s3.session-token-expires-at-ms"])
	}
}

type signature string

func (s signature) Query(context.Context) (string, error) { return string(s), nil }
func (signature) Invalidate()                             {}

type googleToken string

func (g googleToken) Token(context.Context) (*auth.Token, error) {
	return &auth.Token{Value: string(g), Expiry: time.Now().Add(time.Hour)}, nil
}

func TestTokensOfGoogle(t *testing.T) {
	g := standin.NewGoogle()
	server := must(standin.Listen(g, t.TempDir()))(t)
	defer server.Close()
	g.AddBucket("stream")
	g.AllowAll("table")
	g.Admit("wide", "table")
	bucket := "gs://stream/eu?" + server.Options()
	wide := must(open.With(t.Context(), bucket, open.Access{Google: googleToken("wide")}))(t)
	defer wide.Close()
	for _, key := range append(others, granted) {
		must(0, wide.PutNew(t.Context(), key, nil, 0))(t)
	}
	got := must(google(t.Context(), request(bucket), new(must(open.Parse(bucket))(t)), issue.Google{Own: googleToken("wide"), Client: server.Client()}))(t)
	store := must(open.With(t.Context(), bucket, open.Access{Google: googleToken(got["gcs.oauth2.token"])}))(t)
	defer store.Close()
	onlyReadsTheTable(t, store)
}

func TestSignaturesOfAzure(t *testing.T) {
	a := standin.NewAzure()
	server := must(standin.Listen(a, t.TempDir()))(t)
	defer server.Close()
	a.AddContainer("acme", "stream")
	a.AllowAll("table")
	for _, variable := range must(a.Environment(server, "table"))(t) {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
	r := request("azblob://stream/eu?account=acme&" + server.Options())
	got := must(azure(t.Context(), r, new(must(open.Parse(r.Share.Bucket))(t)), open.Access{}, r.end(time.Now().Add(longest))))(t)
	q := must(url.ParseQuery(got["adls.sas-token.acme.dfs.core.windows.net"]))(t)
	if q.Get("sr") != "d" || q.Get("sdd") != "6" || q.Get("sp") != "rl" || q.Get("se") != r.Table.Until.UTC().Format(time.RFC3339) {
		t.Errorf("the signature is %v", q)
	}
	wide := must(open.With(t.Context(), r.Share.Bucket, open.Access{}))(t)
	defer wide.Close()
	for _, key := range append(others, granted) {
		must(0, wide.PutNew(t.Context(), key, nil, 0))(t)
	}
	store := must(open.With(t.Context(), r.Share.Bucket, open.Access{SAS: signature(q.Encode())}))(t)
	defer store.Close()
	onlyReadsTheTable(t, store)
}
