package identity

import context "context"
import x509 "crypto/x509"
import aws "github.com/aws/aws-sdk-go-v2/aws"
import sts "github.com/aws/aws-sdk-go-v2/service/sts"
import http "net/http"
import time "time"

func Audience(clusterID string) string { panic(0) }

type Authenticator interface {
	Authenticate(ctx context.Context, c Challenge, proof []byte, peer Peer) (Proven, error)
	Method() string
}

type Azure struct {
	signatures
	_ func() // unexported fields, which can't be compared
}

func (*Azure) Method() string { panic(0) }
func (*Azure) Authenticate(ctx context.Context, c Challenge, proof []byte, peer Peer) (Proven, error) {
	panic(0)
}
func (*Azure) Audiences() []string { panic(0) }

type AzureSource struct {
	_ func() // unexported fields, which can't be compared
}

func (*AzureSource) Method() string                                         { panic(0) }
func (*AzureSource) Proof(ctx context.Context, c Challenge) ([]byte, error) { panic(0) }

func AzureTenant(issuer string) string { panic(0) }

type Bearer struct {
	Issuer string
	_      int // unexported fields
}

type BearerClaims struct {
	All     map[string]any
	Expires time.Time
}

type BearerKeys struct {
	_ int // unexported fields
}

func (*BearerKeys) Verify(ctx context.Context, now time.Time, t Bearer, keysURL string) (BearerClaims, error) {
	panic(0)
}

type CallLimits struct {
	Source  Rate
	Key     Rate
	Overall Rate
}

type Challenge struct {
	Server string
	Nonce  []byte
	Claim  Claim
}

func CheckBearerURLs(issuer string, keys string) error { panic(0) }

func CheckIssuer(url string) error { panic(0) }

func CheckProvider(issuer string) error { panic(0) }

type Claim struct {
	Group string
	Agent string
	Roles []string
	CSR   []byte
}

func (Claim) Digest() [32]byte { panic(0) }

type Endpoints struct {
	Authorization string
	Token         string
	Keys          string
	BasicAuth     bool
}

var ErrClock error

var ErrLimited error

var ErrMalformed error

var ErrRefused error

var ErrUnavailable error

type Error struct {
	Class  error
	Reason string
	Try    string
	Cause  error
}

func (*Error) Error() string   { panic(0) }
func (*Error) Unwrap() []error { panic(0) }

type Google struct {
	signatures
}

func (*Google) Method() string { panic(0) }
func (*Google) Authenticate(ctx context.Context, c Challenge, proof []byte, peer Peer) (Proven, error) {
	panic(0)
}

const GoogleIssuer = "https://accounts.google.com"

type GoogleSource struct {
	_ func() // unexported fields, which can't be compared
}

func (*GoogleSource) Method() string                                         { panic(0) }
func (*GoogleSource) Proof(ctx context.Context, c Challenge) ([]byte, error) { panic(0) }

func GroupsLeftOut(claims map[string]any) bool { panic(0) }

func IsAzureID(s string) bool { panic(0) }

type Issuer struct {
	URL     string
	JWKS    string
	Account string
}

func IssuerOf(proof []byte) (string, error) { panic(0) }

type MTLS struct {
	_ func() // unexported fields, which can't be compared
}

func (*MTLS) Method() string { panic(0) }
func (*MTLS) Of() []string   { panic(0) }
func (*MTLS) Authenticate(_ context.Context, c Challenge, proof []byte, peer Peer) (Proven, error) {
	panic(0)
}

func Match(r MatchRule, p Proven) bool { panic(0) }

type MatchRule struct {
	Method   string
	ARN      string
	UniqueID string
	Issuer   string
	Subject  string
	URI      string
}

func (MatchRule) Validate() error { panic(0) }

const MaxSessionToken = 8192

const MethodAzure = "azure-oidc"

const MethodGoogle = "google-oidc"

const MethodMTLS = "mtls"

const MethodOIDC = "aws-oidc"

func MethodOfIssuer(url string) string { panic(0) }

const MethodSigV4 = "aws-sigv4"

func NewAzure(o OIDCOptions, audiences ...string) (*Azure, error) { panic(0) }

func NewAzureSource(audience string, token func(ctx context.Context, audience string) (string, error)) *AzureSource {
	panic(0)
}

func NewBearerKeys(t http.RoundTripper) *BearerKeys { panic(0) }

func NewCertificate() Source { panic(0) }

func NewGoogle(o OIDCOptions) (*Google, error) { panic(0) }

func NewGoogleSource(token func(ctx context.Context, audience string) (string, error)) *GoogleSource {
	panic(0)
}

func NewMTLS(domains map[string]*x509.CertPool, now func() time.Time) *MTLS { panic(0) }

func NewOIDC(o OIDCOptions) (*OIDC, error) { panic(0) }

func NewOIDCSource(client WebIdentity) *OIDCSource { panic(0) }

func NewProvider(issuer string, clientID string) *Provider { panic(0) }

func NewSigV4(o SigV4Options) (*SigV4, error) { panic(0) }

func NewSigV4Source(credentials aws.CredentialsProvider, region string, now func() time.Time) *SigV4Source {
	panic(0)
}

type OIDC struct {
	signatures
	_ func() // unexported fields, which can't be compared
}

func (*OIDC) Method() string { panic(0) }
func (*OIDC) Authenticate(ctx context.Context, c Challenge, proof []byte, peer Peer) (Proven, error) {
	panic(0)
}

type OIDCOptions struct {
	Issuers      []Issuer
	RequireBound bool
	Insecure     bool
	Limits       CallLimits
	Now          func() time.Time
	Transport    http.RoundTripper
}

type OIDCSource struct {
	_ int // unexported fields
}

func (*OIDCSource) Method() string                                         { panic(0) }
func (*OIDCSource) Proof(ctx context.Context, c Challenge) ([]byte, error) { panic(0) }

func ParseBearer(raw []byte) (Bearer, error) { panic(0) }

type Peer struct {
	Address      string
	Certificates []*x509.Certificate
}

type Person struct {
	Issuer string
	Name   string
	Claims map[string][]string
}

func (Person) GroupsLeftOut() bool                                { panic(0) }
func (Person) Has(issuer string, claim string, value string) bool { panic(0) }

type Proven struct {
	Method   string
	ARN      string
	UniqueID string
	Account  string
	Issuer   string
	Subject  string
	URI      string
	Bound    bool
	Expires  time.Time
}

func (Proven) Name() string { panic(0) }

type Provider struct {
	_ int // unexported fields
}

func (*Provider) Client() *http.Client                                            { panic(0) }
func (*Provider) Endpoints(ctx context.Context, now time.Time) (Endpoints, error) { panic(0) }
func (*Provider) Verify(ctx context.Context, now time.Time, raw string, nonce string) (Person, error) {
	panic(0)
}

type Rate struct {
	PerSecond float64
	Burst     int
}

func Retriable(err error) bool { panic(0) }

func SameIssuer(configured string, said string) bool { panic(0) }

type SigV4 struct {
	_ func() // unexported fields, which can't be compared
}

func (*SigV4) Regions() []string { panic(0) }
func (*SigV4) Method() string    { panic(0) }
func (*SigV4) Authenticate(ctx context.Context, c Challenge, proof []byte, peer Peer) (Proven, error) {
	panic(0)
}

type SigV4Options struct {
	Regions   []string
	Endpoint  string
	Insecure  bool
	Limits    CallLimits
	Now       func() time.Time
	Transport http.RoundTripper
}

type SigV4Source struct {
	_ func() // unexported fields, which can't be compared
}

func (*SigV4Source) Method() string                                         { panic(0) }
func (*SigV4Source) Proof(ctx context.Context, c Challenge) ([]byte, error) { panic(0) }

type Source interface {
	Method() string
	Proof(ctx context.Context, c Challenge) ([]byte, error)
}

func SourceOf(address string) string { panic(0) }

const TooManyGroups = "the provider left the groups out of the token, as Entra ID does above 200: let it send only the groups that are assigned to the application, or use app roles and the claim roles"

func VouchesForEmail(issuer string, claims map[string]any) bool { panic(0) }

type WebIdentity interface {
	GetWebIdentityToken(ctx context.Context, in *sts.GetWebIdentityTokenInput, o ...func(*sts.Options)) (*sts.GetWebIdentityTokenOutput, error)
}

type signatures struct {
	_ func() // unexported fields, which can't be compared
}

func (*signatures) Of() []string { panic(0) }
