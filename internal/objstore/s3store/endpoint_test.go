package s3store

import (
	"context"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	endpoints "github.com/aws/smithy-go/endpoints"
)

type countedRules struct {
	s3.EndpointResolverV2
	runs atomic.Int64
}

func (c *countedRules) ResolveEndpoint(ctx context.Context, params s3.EndpointParameters) (endpoints.Endpoint, error) {
	c.runs.Add(1)
	return c.EndpointResolverV2.ResolveEndpoint(ctx, params)
}

// echo answers each request with its URL and the scope of its signature.
type echo struct{}

var scope = regexp.MustCompile(`^\S+ Credential=[^/]*/\d+|, Signature=.*`)

func (echo) Do(r *http.Request) (*http.Response, error) {
	text := r.URL.String() + " " + scope.ReplaceAllString(r.Header.Get("Authorization"), "")
	if r.URL.Query().Has("session") {
		text = "<CreateSessionResult><Credentials><AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey><SessionToken>c</SessionToken>" +
			"<Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></CreateSessionResult>"
	}
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(text))}, nil
}

// TestGETsRunTheRulesOnce, and go where the SDK's own would go, with the same kind of signature.
func TestGETsRunTheRulesOnce(t *testing.T) {
	for _, bucket := range []string{"plain", "with.dots", "fast--euw1-az1--x-s3"} {
		c := Default()
		c.Bucket, c.Region, c.Credentials = bucket, "eu-west-1", credentials.NewStaticCredentialsProvider("key", "secret", "")
		s, err := New(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		client := s3.New(s.client.Options(), func(o *s3.Options) { o.HTTPClient, o.ExpressCredentials = echo{}, nil })
		rules := &countedRules{EndpointResolverV2: s.readEndpoint.rules}
		s.readEndpoint.rules = rules
		get := func(key string, options ...func(*s3.Options)) string {
			out, err := client.GetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String(bucket), Key: aws.String(key)}, options...)
			if err != nil {
				t.Error(err)
				return ""
			}
			text, err := io.ReadAll(out.Body)
			if err != nil {
				t.Error(err)
			}
			return string(text)
		}
		get("first", s.forReads)
		var all sync.WaitGroup
		for _, key := range []string{"a", "b/c d", "e/../f", "a"} {
			all.Go(func() {
				if got, want := get(key, s.forReads), get(key); got != want || !strings.Contains(got, "/eu-west-1/s3") {
					t.Errorf("sent %s\nwant %s", got, want)
				}
			})
		}
		all.Wait()
		if runs := rules.runs.Load(); runs != 1 {
			t.Errorf("%s: the rules ran %d times", bucket, runs)
		}
	}
}
