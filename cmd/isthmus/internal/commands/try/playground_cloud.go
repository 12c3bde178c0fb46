package try

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
)

// Names in the made-up cloud.
const (
	cloudRegion = "us-east-1"
	cloudBucket = "isthmus-playground"
	cloudAdmin  = "admin" // the user that a terminal is, in each account
)

// cloud is the S3, STS and IAM of a playground with accounts.
type cloud struct {
	*standin.World
	url    string
	calls  *http.ServeMux // of commands to the playground
	server *http.Server
}

func startCloud(ctx context.Context, log *slog.Logger) (*cloud, error) {
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen for the playground's S3, STS and IAM: %w", err)
	}
	c := &cloud{World: standin.New(standin.Options{Region: cloudRegion}), url: "http://" + listener.Addr().String(), calls: http.NewServeMux()}
	c.calls.Handle("/", c.World)
	c.server = &http.Server{Handler: c.calls, ReadHeaderTimeout: 10 * time.Second}
	go func() {
		if err := c.server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			log.Error("the playground's S3, STS and IAM stopped", "error", err)
		}
	}()
	return c, nil
}

func (c *cloud) bucketURL() string {
	return "s3://" + cloudBucket + "?endpoint=" + c.url + "&region=" + cloudRegion
}

func allowing(action, resource string) policy.Document {
	return policy.Document{Version: policy.Version, Statement: []policy.Statement{{Effect: "Allow", Action: policy.Strings{action}, Resource: policy.Strings{resource}}}}
}

// createBucket creates the bucket with the canary and the policy of the Terraform module, apart from the need for TLS.
func (c *cloud) createBucket(account string) error {
	l := policy.Layout{Bucket: cloudBucket, Cluster: accountsCluster}
	guard, err := policy.Bucket(policy.BucketSpec{Layout: l})
	if err != nil {
		return err
	}
	guard.Statement = slices.DeleteFunc(guard.Statement, func(s policy.Statement) bool { return s.Sid == "DenyInsecureTransport" })
	c.Bucket(account, cloudBucket)
	c.SetBucketPolicy(cloudBucket, guard)
	c.PutObject(cloudBucket, l.Key(policy.Canary), []byte(policy.CanaryBody(l.Cluster)))
	return nil
}

// createAdmin creates an account with its administrator, and returns the variables with which AWS's SDK acts as that user.
func (c *cloud) createAdmin(account string) map[string]string {
	key, secret := c.User(account, cloudAdmin)
	c.SetPermission(c.UserARN(account, cloudAdmin), allowing("*", "*"))
	return map[string]string{"AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": secret, "AWS_REGION": cloudRegion, "AWS_ENDPOINT_URL": c.url}
}

// createIdentity creates a role for a process of an account. It returns the ARN.
func (c *cloud) createIdentity(account, name string, permission policy.Document) string {
	trust := policy.Document{Version: policy.Version, Statement: []policy.Statement{{
		Effect: "Allow", Action: policy.Strings{"sts:AssumeRole"}, Principal: &policy.Principal{AWS: policy.Strings{c.UserARN(account, cloudAdmin)}},
	}}}
	return c.Role(account, name, trust, permission)
}

// createControl creates the control plane's role, with the policy of the Terraform module. It returns the role's credentials.
func (c *cloud) createControl(owner play.Account) (aws.CredentialsProvider, error) {
	permission, err := policy.Permission(iam.Control, policy.Layout{Bucket: cloudBucket, Cluster: accountsCluster})
	if err != nil {
		return nil, err
	}
	// The module names the bucket's key. Here the user may choose one later, and the journal must go on.
	permission.Statement = append(permission.Statement, policy.Statement{
		Sid: "UseKey", Effect: "Allow", Action: policy.Strings{"kms:Decrypt", "kms:GenerateDataKey"}, Resource: policy.Strings{"*"},
		Condition: policy.Conditions{"StringEquals": {"kms:ViaService": {"s3." + cloudRegion + ".amazonaws.com"}}},
	})
	return c.assume(owner, c.createIdentity(owner.ID, "isthmus-"+accountsCluster+"-control", permission)), nil
}

// assume returns the credentials of a role, as the administrator of an account gets them.
func (c *cloud) assume(a play.Account, role string) aws.CredentialsProvider {
	admin := credentials.NewStaticCredentialsProvider(a.Env["AWS_ACCESS_KEY_ID"], a.Env["AWS_SECRET_ACCESS_KEY"], "")
	api := sts.New(sts.Options{Region: cloudRegion, BaseEndpoint: &c.url, Credentials: admin})
	return aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(api, role), func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = time.Minute })
}
