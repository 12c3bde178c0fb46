// Package security supports the tests of access control between two accounts that share only the role for a bucket. It
// uses network namespaces as VPCs and Ceph's tenants as accounts, and builds the table of attacks. The tests are in
// package e2e, and make e2e-security runs them.
//
// An attempt counts as denied only if the responsible layer refused it with its own error. Failed connections, wrong
// names, broken signatures and timeouts are not denials. For each forbidden request, the tests also send an allowed one
// with the same credentials, as a control. Controls appear in the table, but are not counted.
//
// # Terms
//
//	VPC       a network namespace behind a router that forwards nothing to the other VPC (scripts/netns.sh)
//	actor     the owner of the credentials and certificate in an attempt: produce, fetch, a stranger, or a forger
//	attempt   a forbidden request, with all the credentials that the actor really has
//	layer     the part that must deny it: the bucket (S3), the control plane, both, or eval
//	eval      the embedded S3 and STS. It enforces the generated policies that Ceph 16 doesn't support, those with an
//	          external id or s3:if-none-match
//	evidence  the layer's response
//
// # Files
//
//	table.go   the rows with their results, and the summary line of a run
//	netns.go   sockets and processes in a namespace, and the packet counters between VPCs
//	relay.go   an address that can be closed, to make only STS fail
//	ceph.go    accounts, users and roles of a Ceph object gateway
//	denied.go  what counts as a denial in each layer
package security
