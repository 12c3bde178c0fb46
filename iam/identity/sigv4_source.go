package identity

import (
	"context"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/isthmusdata/isthmus/internal/awsregion"
)

// SigV4Source signs a GetCallerIdentity call with the agent's credentials and does not send it.
type SigV4Source struct {
	credentials aws.CredentialsProvider
	region      string
	now         func() time.Time
}

// NewSigV4Source needs the credentials of the agent's own account, not those of a bucket's role, which do
// not identify the agent. It signs for the region, unless the challenge names only others.
func NewSigV4Source(credentials aws.CredentialsProvider, region string, now func() time.Time) *SigV4Source {
	return &SigV4Source{credentials: credentials, region: region, now: now}
}

func (s *SigV4Source) Method() string { return MethodSigV4 }

func (s *SigV4Source) Proof(ctx context.Context, c Challenge) ([]byte, error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	if !validRegion(s.region) {
		return nil, failf(ErrMalformed, "set AWS_REGION", "the login needs an AWS region, but %.40q is not one", s.region)
	}
	if s.credentials == nil {
		return nil, failf(ErrUnavailable, "", "the login needs AWS credentials, but there are none")
	}
	keys, err := s.credentials.Retrieve(ctx)
	if err != nil {
		return nil, causef(ErrUnavailable, err, "the agent needs a role of its own account: a task role, pod identity, an instance profile, or AWS_* variables",
			"get credentials to prove the agent's identity")
	}
	region := s.regionFor(c)
	at := s.now().UTC().Truncate(time.Second)
	proof := signed{accessKey: keys.AccessKeyID, date: at.Format(dateLayout), region: region, token: keys.SessionToken}
	r := call(ctx, &url.URL{Scheme: "https", Host: stsHost(region)}, c, proof)
	if err := v4.NewSigner().SignHTTP(ctx, keys, r, callBodyHash, "sts", region, at); err != nil {
		return nil, causef(ErrUnavailable, err, "", "sign the proof of identity")
	}
	signature, ok := strings.CutPrefix(r.Header.Get("Authorization"), proof.authorization())
	if !ok {
		return nil, failf(ErrMalformed, "", "the signature does not cover the headers that the server will send")
	}
	proof.signature = signature
	if _, _, err := parseSigned(proof.encode()); err != nil {
		return nil, err // the server would return the same error
	}
	return proof.encode(), nil
}

// regionFor returns the region for which to sign. Control nodes often reach only the STS of their own region, and a switch changes that.
// The region becomes a part of the signed host, so the server can only choose among those of the source's own partition.
func (s *SigV4Source) regionFor(c Challenge) string {
	if slices.Contains(c.STSRegions, s.region) {
		return s.region
	}
	for _, region := range c.STSRegions {
		if p, known := awsregion.PartitionOf(region); known && validRegion(region) && p.ID == partitionOf(s.region).ID {
			return region
		}
	}
	return s.region
}
