// Package creds provides the credentials with which an agent accesses the bucket of a share.
//
// There are three modes:
//
//	assume        starts a session of the share's role, with the credentials that the agent has from its platform (ECS,
//	              EKS, EC2 or the environment, as in the AWS SDK)
//	web-identity  starts a session of the role with a token from a file or a function, and needs no other credentials
//	ambient       uses the credentials from the platform directly
//
// The package promises:
//
//   - Requests wait for STS only if there are no valid credentials. Credentials are renewed in the background after
//     about half of their lifetime, with jitter between agents.
//   - Credentials are used until they expire by the clock of AWS, even if STS fails meanwhile, but no longer.
//   - If a bucket refuses the credentials as expired or unknown, they are renewed at once. If it only denies access,
//     they are renewed at most once a minute.
//   - There is one request to STS at a time, with a time limit. After a failure, the next one comes after 1 s to 30 s.
//   - A session of more than 1 h that is chained from another session is refused without a request to STS.
//   - Sessions have the name GROUP-AGENT. So CloudTrail shows the agent, and trust policies can require the name.
//
// Every error is an *Error with advice and one of these classes: ErrTrustDenied, ErrStorageDenied, ErrChainedDuration,
// ErrClockSkew, ErrRegion, ErrSource, ErrRequest, ErrExpired, ErrUnavailable.
//
// Metrics, each with share and role:
//
//	isthmus_iam_credentials_expiry_seconds   Unix time at which they expire; 0: never, or there are none
//	isthmus_iam_refresh_total{result}        renewals; result is ok or the class of the error
//	isthmus_iam_refresh_duration_seconds     duration of renewals
//	isthmus_iam_denied_total{op}             requests that the bucket refused, by operation
//	isthmus_iam_clock_skew_seconds           how far the clock of AWS is ahead of this machine's
package creds
