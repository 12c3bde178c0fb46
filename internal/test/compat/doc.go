// Package compat checks that this version keeps what released versions promised to their users.
//
// A release is recorded once, by the program and the source of that release, into a folder of testdata:
//
//	surface.txt     one promise a line: commands, flags, variables, configuration keys, defaults, JSON fields, exit
//	                codes, HTTP routes, metrics, and the inputs and outputs of the Terraform modules
//	api/            the exported Go names outside internal/, as declarations without code, and the gRPC API
//	cluster.tar.gz  a small cluster as the release stored it, with what its users read from it
//
// A check asks the present program and source for the same things. It uses the program as its users do: it runs
// commands, starts a cluster on loopback, and reads what they print. Something new is never a fault. Something that
// is gone or changed is one, unless exceptions.txt names it with a reason; and an exception that nothing needs is a
// fault too.
//
// The package runs no code of the roles, so that it can record any version.
package compat
