package machine

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"

	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/awsconfig"
)

// sessionLife is the longest session that AWS allows from another session.
const sessionLife = time.Hour

// AWSRole has the credentials of one role of this machine's own account. If the machine has that role, they are the machine's. Otherwise it
// assumes the role, as a person does who tries an agent on their own computer. It finds out which when it is first needed.
type AWSRole struct {
	ARN     string
	STS     string // URL; empty: as the SDK finds it
	Region  string // for STS, if the environment names none
	Profile string // of the machine's credentials; empty: as the SDK finds it

	mu    sync.Mutex
	found aws.CredentialsProvider
}

// Retrieve implements aws.CredentialsProvider.
func (r *AWSRole) Retrieve(ctx context.Context) (aws.Credentials, error) {
	provider, err := r.provider(ctx)
	if err != nil {
		return aws.Credentials{}, err
	}
	key, err := provider.Retrieve(ctx)
	if err != nil && strings.Contains(err.Error(), "AccessDenied") {
		return key, &identity.Error{
			Class: identity.ErrRefused, Reason: fmt.Sprintf("this machine neither has the role %s nor may assume it: %v", r.ARN, err),
			Try: "give the role to the machine, task or pod, or name your identity in its trust policy",
		}
	}
	return key, err
}

func (r *AWSRole) provider(ctx context.Context) (aws.CredentialsProvider, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.found != nil {
		return r.found, nil
	}
	found, err := awsconfig.Load(ctx, config.WithSharedConfigProfile(r.Profile))
	if err != nil {
		return nil, lasting(err)
	}
	found.Region = cmp.Or(found.Region, r.Region, anyRegion)
	own := &AWS{STS: r.STS, found: &found}
	caller, err := own.Caller(ctx)
	if err != nil {
		return nil, err
	}
	if r.found = found.Credentials; !IsSessionOf(caller, r.ARN) {
		r.found = aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(own.client(found), r.ARN, func(o *stscreds.AssumeRoleOptions) {
			o.RoleSessionName, o.Duration = "isthmus", sessionLife
		}), func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = sessionLife / 4 })
	}
	return r.found, nil
}

// IsSessionOf reports whether an ARN as STS reports it is that of a session of a role.
func IsSessionOf(caller, role string) bool {
	part := strings.SplitN(role, ":", 6)
	return len(part) == 6 && strings.Contains(caller, "::"+part[4]+":assumed-role/"+role[strings.LastIndex(role, "/")+1:]+"/")
}
