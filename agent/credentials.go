package agent

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// Credentials configures how an agent gets credentials for buckets.
type Credentials struct {
	Mode        string // a creds.Mode; empty: as the share and the agent's login suggest
	STSEndpoint string // URL; empty: the region's
	Audience    string // of the tokens of Google and Azure for STS; empty: see audience
	Duration    time.Duration
	Narrow      bool // limit each session with a session policy, at Google with an access boundary

	Own    aws.CredentialsProvider // of the agent's own account; nil: as the AWS SDK finds them
	Google *http.Client            // for Google's token service, if Narrow is set; nil: the library's

	// Set after the agent's login.

	loginMethod   string // by which it logged in
	loginAudience string // of its tokens for azure-oidc
	loginAs       string // the service account at Google that it acts as; empty: the machine's
}

func defaultCredentials() Credentials {
	return Credentials{Duration: creds.Default().Duration}
}

func (c *Credentials) check() error {
	var faults []error
	if mode := creds.Mode(c.Mode); mode != "" && mode != issued && !slices.Contains(creds.Modes(), mode) {
		faults = append(faults, fmt.Errorf("--credentials %q: write assume, web-identity, ambient or issued", c.Mode))
	}
	if c.Audience != "" && (c.Mode == string(creds.Assume) || c.Mode == string(creds.Ambient)) {
		faults = append(faults, fmt.Errorf("--sts-audience is for tokens of Google and Azure, which --credentials %s doesn't use", c.Mode))
	}
	if c.Duration < 15*time.Minute || c.Duration > 12*time.Hour {
		faults = append(faults, fmt.Errorf("--session-duration %v: AWS allows 15m to 12h, but at most 1h if the agent itself uses a role", c.Duration))
	}
	if c.STSEndpoint != "" && !strings.HasPrefix(c.STSEndpoint, "https://") && !strings.HasPrefix(c.STSEndpoint, "http://") {
		faults = append(faults, fmt.Errorf("--sts-endpoint %q: write https://HOST", c.STSEndpoint))
	}
	return errors.Join(faults...)
}

// options returns how to get credentials for a role of a share. If the role has no ARN, the agent uses its own credentials.
func (c *Credentials) options(cluster string, share client.Share, role client.ShareRole, agent string) (creds.Options, error) {
	o := creds.Default()
	o.Duration, o.STSEndpoint, o.Near = c.Duration, c.STSEndpoint, share.Region
	if spec, err := open.Parse(share.Bucket); err == nil && o.Near == "" { // opening the store reports a wrong URL
		o.Near = spec.S3.Region
	}
	o.Group, o.Agent, o.Share, o.Role, o.Source = role.Group, agent, share.Name, role.Role, c.Own
	var cloud string
	o.Mode, cloud = c.mode(role)
	switch {
	case o.Mode == creds.Ambient:
		return o, nil
	case role.ARN == "":
		return o, fmt.Errorf("share %s names no IAM role for group %s to %s, which --credentials %s needs (name one: isthmus share alter %s --role %s/%s=ARN)",
			share.Name, role.Group, role.Role, c.Mode, share.Name, role.Group, role.Role)
	}
	o.RoleARN, o.ExternalID = role.ARN, role.ExternalID
	if o.Mode == creds.WebIdentity {
		if err := c.webIdentity(&o, cloud); err != nil {
			return o, err
		}
	}
	if !c.Narrow {
		return o, nil
	}
	doc, err := sessionPolicy(cluster, share, role)
	if err != nil {
		return o, fmt.Errorf("write the session policy for %s: %w", role.ARN, err)
	}
	o.Policy = doc.JSON()
	return o, nil
}

// sessionPolicy allows what an agent needs at a share in one role, and nothing else.
func sessionPolicy(cluster string, share client.Share, role client.ShareRole) (policy.Document, error) {
	as, err := iam.ParseRole(role.Role)
	if err != nil {
		return policy.Document{}, err
	}
	spec, err := open.Parse(share.Bucket)
	if err != nil {
		return policy.Document{}, err
	}
	return policy.Session(as, layoutOf(cluster, share, role, spec))
}

// layoutOf returns where the objects of a share are, as policies describe it.
func layoutOf(cluster string, share client.Share, role client.ShareRole, spec open.Spec) policy.Layout {
	region := cmp.Or(spec.S3.Region, share.Region)
	account := cmp.Or(share.Account, spec.S3.BucketOwner)
	_, rest, _ := strings.Cut(role.ARN, ":")
	partition, _, _ := strings.Cut(rest, ":")
	return policy.Layout{
		Partition: partition, Bucket: spec.S3.Bucket, Prefix: spec.Prefix, Cluster: cluster, Share: share.Name, Group: role.Group,
		Region: region, KMSKey: share.KMSKey, Account: account,
	}
}
