// Package compat checks that this version keeps what released versions promised to their users.
//
// A release is recorded once, by the program and the source of that release, into a folder of testdata:
//
//	surface.txt      one promise per line: the commands and flags that --help shows, variables, configuration keys, defaults,
//	                 JSON fields, exit codes, HTTP routes, metrics, and the inputs and outputs of the Terraform modules
//	api/             the gRPC API
//	cluster.tar.gz   a small cluster as the release stored it, with its journal, and what its users read from it
//	backup.tar.gz    the same with only a backup in place of the data directory and the journal
//	diskless.tar.gz  the same of a diskless control node that has crashed
//
// Only the newest release has surface.txt and api. The stored data of every release stays, and must open and restore.
//
// Each release in internal/test/releases has a record. One more record is of a commit that wasn't released; releases_test.go says why.
//
// A check asks the current program and source for the same things. It uses the program as its users do: it runs
// commands, starts a cluster on loopback, and reads what they print. Additions always pass. Something that is gone or changed fails,
// unless exceptions.txt names it with a reason. An exception that nothing needs fails too.
//
// The package runs no code of the roles, so that it can record any version.
package compat
