// Package cloudpolicy writes what limits a role to its objects in Google Cloud Storage and Azure Blob Storage. Package
// iam/policy does the same for AWS.
//
// Google has custom roles, and bindings with conditions in CEL. Listing is checked at the bucket, where a condition can't
// see the prefix, so it is allowed for managed folders. Azure has custom roles, and conditions of role assignments.
//
// docs/evidence/iam-truth-table-clouds.md shows what each role can do. Its test lets the stores send their requests to a server
// that evaluates the policies.
package cloudpolicy
