package revocation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// IAM finds a role by its name alone, in the account of the credentials. With those of another account, a revocation would close a
// role of the same name there, such as that of a staging cluster, and report success.

// callerTimeout is short, because a revocation goes on without the answer.
const callerTimeout = 5 * time.Second

// awsAccount doesn't match the accounts of other servers than AWS, whose ARNs may not name them.
var awsAccount = lazyregexp.New(`^[0-9]{12}$`)

// callersAccount returns the AWS account of some credentials. A server that stands in for IAM at endpoint is asked instead of AWS.
func callersAccount(ctx context.Context, c aws.Config, endpoint string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, callerTimeout)
	defer cancel()
	got, err := sts.NewFromConfig(c, func(o *sts.Options) {
		if endpoint != "" {
			o.BaseEndpoint = &endpoint
		}
	}).GetCallerIdentity(ctx, nil)
	if err != nil {
		return "", err
	}
	return aws.ToString(got.Account), nil
}

// differ reports whether two accounts are known to differ.
func differ(a, b string) bool {
	return a != b && awsAccount.MatchString(a) && awsAccount.MatchString(b)
}

// within returns the part of a revocation that credentials of an account can carry out, and an error for each other role.
func (r Revocation) within(account string) (Revocation, error) {
	var faults []error
	r.Roles = slices.DeleteFunc(slices.Clone(r.Roles), func(role string) bool {
		if !differ(cloudsetup.AccountOfRole(role), account) {
			return false
		}
		faults = append(faults, fmt.Errorf("role %s is left as it is, because your AWS credentials are of the account %s (set AWS_PROFILE, and run this again)", role, account))
		return true
	})
	return r, errors.Join(faults...)
}

// unnamedWithin returns the roles to look for in an account, and the names of the others. A role whose account is unknown is looked for
// only where another of these roles is, unless no account is known at all.
func unnamedWithin(account string, unnamed []cloudsetup.UsualRole, named []string) (here []cloudsetup.UsualRole, elsewhere []string) {
	var known []string
	for _, role := range named {
		known = append(known, cloudsetup.AccountOfRole(role))
	}
	for _, role := range unnamed {
		known = append(known, role.Account)
	}
	stranger := !slices.Contains(known, account) && slices.ContainsFunc(known, func(other string) bool { return differ(other, account) })
	for _, role := range unnamed {
		if stranger || differ(role.Account, account) {
			elsewhere = append(elsewhere, role.Name)
		} else {
			here = append(here, role)
		}
	}
	return here, elsewhere
}
