package standin

import aws "github.com/aws/aws-sdk-go-v2/aws"
import policy "github.com/isthmusdata/isthmus/iam/policy"
import http "net/http"
import time "time"

type Conditional int

type Endpoint struct {
	ID      string
	VPC     string
	Account string
	Policy  *policy.Document
}

type Event struct {
	At        time.Time
	Service   Service
	Principal string
	Action    string
	Resource  string
	Status    int
	Code      string
	By        string
}

const Honoured Conditional = 0

const IAM Service = "iam"

const Ignored Conditional = 1

const KMS Service = "kms"

func New(o Options) *World { panic(0) }

type Options struct {
	Now       func() time.Time
	Moved     bool
	Region    string
	Partition string
	Org       string
	MaxBytes  int64
	MaxObject int64
	Observe   func(Event)
}

const Racy Conditional = 2

type Request struct {
	Identity string
	Action   string
	Resource string
	Policy   *policy.Document
	Owner    string
	Through  *Endpoint
}

type RoleSpec struct {
	Account     string
	Name        string
	Path        string
	Description string
	Trust       policy.Document
	Policies    map[string]policy.Document
	Tags        map[string]string
	Boundary    string
	Longest     time.Duration
}

const S3 Service = "s3"

const STS Service = "sts"

type Service string

type World struct {
	_ func() // unexported fields, which can't be compared
}

func (*World) Bucket(account string, name string)                    { panic(0) }
func (*World) BucketIn(account string, name string, region string)   { panic(0) }
func (*World) SetBucketPolicy(name string, doc policy.Document) bool { panic(0) }
func (*World) SetConditional(name string, how Conditional) bool      { panic(0) }
func (*World) SetOwner(name string, account string) bool             { panic(0) }
func (*World) Object(name string, key string) (body []byte, ok bool) { panic(0) }
func (*World) DescribeObject(name string, key string) (contentType string, kmsKey string, ok bool) {
	panic(0)
}
func (*World) PutObject(name string, key string, body []byte) (ok bool)                    { panic(0) }
func (*World) Remove(name string, key string)                                              { panic(0) }
func (*World) Keys(name string) (keys []string)                                            { panic(0) }
func (*World) Decide(request Request) error                                                { panic(0) }
func (*World) Through(e Endpoint) http.Handler                                             { panic(0) }
func (*World) GoogleToken(id string, email string, audience string) string                 { panic(0) }
func (*World) AzureToken(tenant string, object string, audience string) string             { panic(0) }
func (*World) IdentityProvider(account string, issuer string, audiences ...string)         { panic(0) }
func (*World) ManagedPolicy(account string, name string, doc policy.Document) (arn string) { panic(0) }
func (*World) SetTags(arn string, tags map[string]string) bool                             { panic(0) }
func (*World) Tags(arn string) (tags map[string]string)                                    { panic(0) }
func (*World) SetBucketKey(name string, keyARN string) bool                                { panic(0) }
func (*World) SetKeyPolicy(keyARN string, doc policy.Document)                             { panic(0) }
func (*World) KeepVersions(name string, deleted ...string) bool                            { panic(0) }
func (*World) Account(id string)                                                           { panic(0) }
func (*World) User(account string, name string) (accessKey string, secret string)          { panic(0) }
func (*World) UserARN(account string, name string) string                                  { panic(0) }
func (*World) RoleARN(account string, name string) string                                  { panic(0) }
func (*World) Role(account string, name string, trust policy.Document, permission policy.Document) (arn string) {
	panic(0)
}
func (*World) SetPermission(arn string, docs ...policy.Document) bool { panic(0) }
func (*World) SetTrust(arn string, trust policy.Document) bool        { panic(0) }
func (*World) SetLongest(arn string, longest time.Duration) bool      { panic(0) }
func (*World) UniqueID(arn string) (id string)                        { panic(0) }
func (*World) Delete(arn string)                                      { panic(0) }
func (*World) PutRole(s RoleSpec) (arn string, _ error)               { panic(0) }
func (*World) ServiceSession(role string, service string, source string, session string) (aws.Credentials, error) {
	panic(0)
}
func (*World) Issuer(account string) string { panic(0) }
func (*World) JWKS() []byte                 { panic(0) }
func (*World) Token(account string, subject string, audience string, life time.Duration) string {
	panic(0)
}
func (*World) Down(s Service, down bool)                         { panic(0) }
func (*World) Slow(s Service, by time.Duration)                  { panic(0) }
func (*World) ServeHTTP(rw http.ResponseWriter, r *http.Request) { panic(0) }
