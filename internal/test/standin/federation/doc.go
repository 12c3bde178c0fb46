// Package federation stands in for the services of Google and Azure that exchange proofs of identity for access tokens, for tests.
//
//	sts.googleapis.com              exchanges tokens and signed calls of AWS STS, through a workload identity provider
//	iamcredentials.googleapis.com   gives tokens of service accounts to those who may impersonate them
//	login.microsoftonline.com       gives tokens of applications to those whom their federated credentials name
//	sts.REGION.amazonaws.com        is the World of package iam/standin, which also checks the signed calls
//
// Programs reach these hosts through a proxy on loopback. Environment returns the variables for it. Every program reads them only once,
// so they must be set before its first request.
//
// The services also stand in for the metadata servers of Google and Azure: AtGoogle and AtAzure return variables that name them.
//
// Signatures, issuers, audiences and subjects are checked. Like Azure, the services accept tokens with the algorithm RS256 only.
// No identity is trusted until a test adds it.
package federation
