// Package vend gets the credentials that the catalog hands to query engines. Each reaches the files of one topic's table, for an hour at
// most, and ends no later than the grant.
//
//	AWS     a session of the group's role for tables, with a session policy that has the end of the grant
//	Google  a token of the group's service account, whose life is cut to the grant, within an access boundary
//	Azure   a shared access signature for the table's directory
//
// If the share names no such role, as with a folder, there are no credentials: the catalog and the engines use their own. The catalog's own
// credentials never leave it.
package vend

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/assume"
	"github.com/isthmusdata/isthmus/iam/clouds/issue"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/awsconfig"
	"github.com/isthmusdata/isthmus/internal/objstore/azurestore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// The longest life of credentials, and the shortest that AWS allows for a session.
const longest, shortestSession = time.Hour, 15 * time.Minute

// Request describes what credentials are for.
type Request struct {
	Cluster string
	Login   string       // GROUP or GROUP/NAME
	Share   client.Share // with at most the group's role for tables
	Table   client.GrantedTable
	Refresh string // URL at which engines get new credentials
}

// Session is access to the files of a table.
type Session struct {
	Access open.Access // for the catalog itself

	// Settings and Secrets are properties of Iceberg's FileIO. Settings say where the bucket is.
	Settings, Secrets map[string]string
}

// Vendor gets sessions. Its zero value is ready to use, and its methods are safe for concurrent use.
type Vendor struct {
	STS    string                  // URL; empty: the region's
	Own    aws.CredentialsProvider // of the catalog at AWS; nil: as the SDK finds them
	Method string                  // by which the catalog logs in to the control plane, which tells its cloud
	Google string                  // service account that it acts as; empty: the machine's

	load sync.Once
	sdk  aws.Config
	err  error
}

// AWS returns the configuration with the catalog's own credentials.
func (v *Vendor) AWS(ctx context.Context) (aws.Config, error) {
	v.load.Do(func() {
		v.sdk, v.err = awsconfig.Load(context.WithoutCancel(ctx), config.WithAppID("isthmus"), config.WithCredentialsProvider(v.Own))
	})
	if v.err != nil {
		return aws.Config{}, fmt.Errorf("read the configuration of AWS: %w", v.err)
	}
	return v.sdk, nil
}

// Session asks the bucket's cloud for new credentials.
func (v *Vendor) Session(ctx context.Context, r *Request) (Session, error) {
	spec, err := open.Parse(r.Share.Bucket)
	if err != nil {
		return Session{}, err
	}
	var role client.ShareRole
	if len(r.Share.Roles) > 0 {
		role = r.Share.Roles[0]
	}
	if spec.Scheme == "s3" {
		return v.aws(ctx, r, &spec, role)
	}
	if err := spec.CheckTokens(role.ARN == ""); err != nil || role.ARN == "" || !spec.Remote() {
		return Session{}, err
	}
	end := r.end(time.Now().Add(longest))
	identity, err := assume.New(ctx, assume.Options{
		Scheme: spec.Scheme, Name: role.ARN, With: role.ExternalID, Home: machine.HomeOf(v.Method), AWS: &machine.AWS{Own: v.Own, STS: v.STS}, Google: v.Google,
		AllScopes: true, Duration: max(time.Until(end).Truncate(time.Second), time.Second), Share: r.Share.Name, Role: role.Role,
	})
	if err != nil {
		return Session{}, err
	}
	var s Session
	if identity.AddTo(&s.Access); spec.Scheme == "gs" {
		s.Secrets, err = google(ctx, r, &spec, issue.Google{Own: s.Access.Google})
	} else {
		s.Secrets, err = azure(ctx, r, &spec, s.Access, end)
	}
	return s, err
}

// end returns a time, or the end of the grant if that is earlier.
func (r *Request) end(t time.Time) time.Time {
	if until := r.Table.Until; !until.IsZero() && until.Before(t) {
		return until
	}
	return t
}

func (r *Request) scope() []iam.TableScope {
	return []iam.TableScope{{Topic: r.Table.Topic, Until: r.Table.Until}}
}

func milliseconds(t time.Time) string { return strconv.FormatInt(t.UnixMilli(), 10) }

func (v *Vendor) aws(ctx context.Context, r *Request, spec *open.Spec, role client.ShareRole) (Session, error) {
	sdk, err := v.AWS(ctx)
	if err != nil {
		return Session{}, err
	}
	region := cmp.Or(spec.S3.Region, r.Share.Region, sdk.Region)
	s := Session{
		Access:   open.Access{Region: region, Owner: r.Share.Account, Credentials: sdk.Credentials},
		Settings: map[string]string{"client.region": region, "s3.region": region},
	}
	if maps.DeleteFunc(s.Settings, func(_, value string) bool { return value == "" }); spec.S3.PathStyle {
		s.Settings["s3.path-style-access"] = "true"
	}
	if spec.S3.Endpoint != "" { // without the slash, ClickHouse looks for the metadata under a wrong key
		s.Settings["s3.endpoint"] = strings.TrimSuffix(spec.S3.Endpoint, "/") + "/"
	}
	if role.ARN == "" {
		return s, nil
	}
	partition, _, _ := strings.Cut(strings.TrimPrefix(role.ARN, "arn:"), ":")
	narrow, err := policy.TableSession(policy.Layout{
		Partition: partition, Bucket: spec.S3.Bucket, Prefix: spec.Prefix, Cluster: r.Cluster, Share: r.Share.Name, Group: role.Group,
		Region: region, KMSKey: r.Share.KMSKey, Account: cmp.Or(r.Share.Account, spec.S3.BucketOwner),
	}, r.scope())
	if err != nil {
		return Session{}, fmt.Errorf("write the session policy: %w", err)
	}
	o := creds.Default()
	o.RoleARN, o.ExternalID, o.Policy, o.Source, o.STSEndpoint, o.Near = role.ARN, role.ExternalID, narrow.JSON(), sdk.Credentials, v.STS, region
	o.Group, o.Agent = role.Group, "catalog"+strings.TrimPrefix(r.Login, role.Group) // so that CloudTrail shows the login
	o.Share, o.Role = r.Share.Name, role.Role
	now := time.Now()
	o.Duration = max(r.end(now.Add(longest)).Sub(now), shortestSession)
	provider, err := creds.New(ctx, o)
	if err != nil {
		return Session{}, err
	}
	got, err := provider.Retrieve(ctx)
	if err != nil {
		return Session{}, err
	}
	s.Access.Credentials = credentials.StaticCredentialsProvider{Value: got}
	s.Secrets = map[string]string{
		"s3.access-key-id": got.AccessKeyID, "s3.secret-access-key": got.SecretAccessKey, "s3.session-token": got.SessionToken,
		"s3.session-token-expires-at-ms": milliseconds(r.end(got.Expires)), "client.refresh-credentials-endpoint": r.Refresh,
	}
	return s, nil
}

func google(ctx context.Context, r *Request, spec *open.Spec, issuer issue.Google) (map[string]string, error) {
	layout := policy.Layout{Bucket: spec.GCS.Bucket, Prefix: spec.Prefix, Cluster: r.Cluster, Share: r.Share.Name}
	token, err := issuer.NarrowToTables(ctx, layout, r.scope())
	if err != nil {
		return nil, err
	}
	return map[string]string{
		"gcs.oauth2.token": token.Value, "gcs.oauth2.token-expires-at": milliseconds(r.end(token.Expiry)), "gcs.oauth2.refresh-credentials-endpoint": r.Refresh,
	}, nil
}

// azure names the signature in three ways, because engines and their versions look for different ones.
func azure(ctx context.Context, r *Request, spec *open.Spec, by open.Access, end time.Time) (map[string]string, error) {
	c := spec.Azure
	c.Credential = by.Azure
	query, err := azurestore.DelegateDirectory(ctx, c, strings.Trim(spec.Prefix+"/"+r.Table.Prefix, "/"), "rl", end)
	if err != nil {
		return nil, err
	}
	host := c.Account + ".dfs.core.windows.net"
	return map[string]string{
		"adls.sas-token." + host: query, "adls.sas-token." + c.Account: query, "adls.sas-token": query, "adls.account-name": c.Account,
		"adls.sas-token-expires-at-ms." + host: milliseconds(end), "adls.refresh-credentials-endpoint": r.Refresh,
	}, nil
}
