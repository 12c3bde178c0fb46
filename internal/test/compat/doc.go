// Package compat checks that this version keeps what released versions promised to their users.
//
// A release is recorded once, by the program and the source of that release, into a folder of testdata:
//
//	surface.txt     one promise per line: commands, flags (including hidden and deprecated ones), variables, configuration keys,
//	                defaults, JSON fields, exit codes, HTTP routes, metrics, and the inputs and outputs of the Terraform modules
//	api/            the exported Go names outside internal/, as declarations without code, and the gRPC API
//	cluster.tar.gz  a small cluster as the release stored it, with what its users read from it; optional
//
// Recording a release removes its promises from the earlier records. So the newest record is complete, and the others have only
// their stored cluster and the promises that later releases changed.
//
// Each release in internal/test/releases has a record. One more record is of a commit that wasn't released; releases_test.go says why.
//
// A check asks the current program and source for the same things. It uses the program as its users do: it runs
// commands, starts a cluster on loopback, and reads what they print. Additions always pass, as do moved types with an alias.
// Something that is gone or changed fails, unless exceptions.txt names it with a reason. An exception that nothing
// needs fails too. Where an exported name mentions a type below internal/, apidiff compares only that type's name, and not its fields
// or methods.
//
// The package runs no code of the roles, so that it can record any version.
package compat
