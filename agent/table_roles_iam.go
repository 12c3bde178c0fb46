package agent

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	awsiam "github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/isthmusdata/isthmus/iam/clouds/iamapi"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/awsconfig"
	"github.com/isthmusdata/isthmus/internal/awsregion"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// iamTimeout bounds a request to IAM, with its retries and the session that it needs.
const iamTimeout = 20 * time.Second

// iamTags is IAM, as the role jobs of one share reaches it.
type iamTags struct {
	sdk      aws.Config
	endpoint string // empty: that of AWS
}

// roleTags returns IAM for the role jobs of a share. It uses a session of its own, because the one for the bucket may be limited to that.
func (s *stores) roleTags(ctx context.Context, name string) (roleTags, error) {
	s.mu.Lock()
	share, granted := s.shares[name]
	s.mu.Unlock()
	if !granted {
		s.Missing()
		return nil, errors.New("the share's grant has not reached the agent yet")
	}
	spec, err := open.Parse(share.Bucket)
	if err != nil {
		return nil, err
	}
	if spec.Scheme != "s3" {
		return nil, fmt.Errorf("the role is one of AWS, but the share is in %s://", spec.Scheme)
	}
	role := s.roleOf(share, "jobs")
	o, err := s.Credentials.options(s.Cluster, share, role, s.Agent)
	if err != nil {
		return nil, err
	}
	if o.Policy != "" {
		session, err := policy.UntagSession(layoutOf(s.Cluster, share, role, spec))
		if err != nil {
			return nil, fmt.Errorf("write the session policy for %s: %w", role.ARN, err)
		}
		o.Policy = session.JSON()
	}
	provider, err := creds.New(ctx, o)
	if err != nil {
		return nil, err
	}
	sdk, err := awsconfig.Load(ctx, config.WithCredentialsProvider(provider))
	if err != nil {
		return nil, fmt.Errorf("read the AWS configuration: %w", err)
	}
	return iamTags{sdk, otherServer(s.Credentials.STSEndpoint, spec.S3.Endpoint)}, nil
}

// otherServer returns the first endpoint that is not one of AWS, or "". Such servers have IAM where they have STS and S3.
func otherServer(endpoints ...string) string {
	for _, endpoint := range endpoints {
		u, err := url.Parse(endpoint)
		other := err == nil && u.Host != "" && !strings.HasSuffix(u.Hostname(), ".api.aws")
		for _, id := range awsregion.IDs() {
			p, _ := awsregion.PartitionByID(id)
			other = other && !strings.HasSuffix(u.Hostname(), "."+p.Domain)
		}
		if other {
			return endpoint
		}
	}
	return ""
}

// client returns a client for the partition of a role, in which IAM has one endpoint for all regions, and the role's name.
func (i iamTags) client(arn string) (*iamapi.Client, *string) {
	id, _, _ := strings.Cut(strings.TrimPrefix(arn, "arn:"), ":")
	return iamapi.New(i.sdk, func(o *awsiam.Options) {
		o.Region = "us-east-1"
		if p, ok := awsregion.PartitionByID(id); ok {
			o.Region = p.Region
		}
		if o.BaseEndpoint == nil && i.endpoint != "" { // AWS_ENDPOINT_URL_IAM comes first
			o.BaseEndpoint = &i.endpoint
		}
	}), aws.String(arn[strings.LastIndex(arn, "/")+1:])
}

// Tags implements roleTags.
func (i iamTags) Tags(ctx context.Context, arn string) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, iamTimeout)
	defer cancel()
	api, name := i.client(arn)
	tags := map[string]string{}
	for pages := api.RoleTags(name); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, tag := range page.Tags {
			tags[aws.ToString(tag.Key)] = aws.ToString(tag.Value)
		}
	}
	return tags, nil
}

// Untag implements roleTags.
func (i iamTags) Untag(ctx context.Context, arn string, keys []string) error {
	ctx, cancel := context.WithTimeout(ctx, iamTimeout)
	defer cancel()
	api, name := i.client(arn)
	_, err := api.UntagRole(ctx, &awsiam.UntagRoleInput{RoleName: name, TagKeys: keys})
	return err
}
