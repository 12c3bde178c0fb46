package remote

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/isthmusdata/isthmus/internal/awsconfig"
)

// mskIAM logs in at MSK with a presigned AWS request, sent as JSON. franz-go's own mechanism has no option for the region, which a private
// host name doesn't contain.
type mskIAM struct {
	region string

	mu       sync.Mutex
	provider aws.CredentialsProvider // renews credentials before they expire
}

func (*mskIAM) Name() string { return "AWS_MSK_IAM" }

func (m *mskIAM) credentials(ctx context.Context) (aws.Credentials, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.provider == nil {
		// MSK refuses credentials that are about to expire, with "Session too short".
		early := config.WithCredentialsCacheOptions(func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = 5 * time.Minute })
		loaded, err := awsconfig.Load(ctx, config.WithDefaultRegion(m.region), early)
		if err != nil {
			return aws.Credentials{}, err
		}
		m.provider = loaded.Credentials
	}
	own, err := m.provider.Retrieve(ctx)
	if !own.CanExpire {
		m.provider = nil // load the credentials again next time, because keys in a file may be rotated
	}
	return own, err
}

func (m *mskIAM) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, nil, err
	}
	own, err := m.credentials(ctx)
	if err != nil {
		return nil, nil, loginError{fmt.Errorf("find the agent's AWS credentials: %w", err)}
	}
	query := url.Values{"Action": {"kafka-cluster:Connect"}, "X-Amz-Expires": {"900"}}
	req := &http.Request{Method: http.MethodGet, Header: http.Header{}, URL: &url.URL{Scheme: "https", Host: host, Path: "/", RawQuery: query.Encode()}}
	signed, _, err := v4.NewSigner().PresignHTTP(ctx, own, req, fmt.Sprintf("%x", sha256.Sum256(nil)), "kafka-cluster", m.region, time.Now())
	if err != nil {
		return nil, nil, err
	}
	_, parameters, _ := strings.Cut(signed, "?")
	if query, err = url.ParseQuery(parameters); err != nil {
		return nil, nil, err
	}
	fields := map[string]string{"version": "2020_10_22", "host": host, "user-agent": "isthmus"}
	for name := range query {
		fields[strings.ToLower(name)] = query.Get(name)
	}
	message, err := json.Marshal(fields)
	return m, message, err
}

func (*mskIAM) Challenge(answer []byte) (done bool, _ []byte, _ error) {
	if len(answer) == 0 {
		return false, nil, errors.New("the broker has not confirmed the login")
	}
	return true, nil, nil
}
