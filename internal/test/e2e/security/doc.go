// Package security helps to test access control between two accounts that share only the role for a bucket. It uses
// network namespaces as VPCs and Ceph's tenants as accounts, and collects the table of attacks.
//
// A row of the table counts as denied only if its layer denied the request with its own error. Failed connections,
// wrong names, broken signatures and timeouts are not denials. For each forbidden request, the tests also send an
// allowed one with the same credentials, as a control. Controls are in the table, but not counted.
//
// # Terms
//
//	VPC       network namespace behind a router that forwards nothing to the other VPC (scripts/netns.sh)
//	actor     whose credentials and certificate an attempt uses: produce, fetch, a stranger, or a stranger with forged ones
//	attempt   a forbidden request, with all credentials that the actor really has
//	layer     who must deny it: the bucket (S3), the control plane, both, or eval
//	eval      the embedded S3 and STS. It enforces the generated policies that Ceph 16 doesn't support: those with an external
//	          id or s3:if-none-match
//	evidence  the layer's response
//
// # Reading order
//
//	table.go      the rows with their results, and the last line of a run
//	netns.go      sockets and processes in a namespace, and the counters between VPCs
//	relay.go      an address that can be closed, to make only STS fail
//	ceph.go       accounts, users and roles of a Ceph object gateway
//	denied.go     what counts as a denial, by layer
//
// The tests are in package e2e (walls_*_test.go); make e2e-security runs them.
package security
