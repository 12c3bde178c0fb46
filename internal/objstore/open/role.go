package open

import (
	"fmt"
	"regexp"
	"strings"
)

var (
	awsRole        = regexp.MustCompile(`^arn:[a-z-]+:iam::[^:]*:role/.+$`)
	serviceAccount = regexp.MustCompile(`^[a-z0-9-]+@[a-z0-9.-]+\.gserviceaccount\.com$`)
	googleProvider = regexp.MustCompile(`^//iam\.googleapis\.com/projects/[0-9]+/locations/global/workloadIdentityPools/[a-z0-9-]+/providers/[a-z0-9-]+$`)
	uuid           = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
)

const googleService = "//iam.googleapis.com/"

// TidyRole returns an identity as CheckRole expects it. People copy ids in upper case, and gcloud prints the names of workload identity
// providers without their service.
func (s Spec) TidyRole(name, with string) (tidyName, tidyWith string) {
	switch s.Scheme {
	case "gs":
		with = strings.TrimPrefix(with, "https:")
		if strings.HasPrefix(with, "projects/") {
			with = googleService + with
		}
		return strings.ToLower(name), with
	case "azblob":
		return strings.ToLower(name), strings.ToLower(with)
	}
	return name, with
}

// CheckRole checks the identity that agents assume to reach the bucket, and what they have to name with it:
//
//	s3      the ARN of a role, and its external id
//	gs      the email address of a service account. Agents outside of Google Cloud also name a workload identity provider
//	azblob  the client id of an application, and its tenant
//
// Other buckets have no roles.
func (s Spec) CheckRole(name, with string) error {
	switch s.Scheme {
	case "s3":
		if !awsRole.MatchString(name) {
			return fmt.Errorf("%q is not the ARN of a role: write arn:aws:iam::111111111111:role/NAME", name)
		}
	case "gs":
		if !serviceAccount.MatchString(name) {
			return fmt.Errorf("%q is not a service account: write NAME@PROJECT.iam.gserviceaccount.com", name)
		}
		if with != "" && !googleProvider.MatchString(with) {
			return fmt.Errorf("%q is not a workload identity provider: write //iam.googleapis.com/projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER", with)
		}
	case "azblob":
		if !uuid.MatchString(name) || !uuid.MatchString(with) {
			return fmt.Errorf("%q is not an application of Azure: write CLIENT-ID,TENANT-ID", name+","+with)
		}
	default:
		return fmt.Errorf("%s:// buckets have no roles: leave it out", s.Scheme)
	}
	return nil
}
