// Package cluster holds the tests that run whole clusters and use them as Kafka clients and operators do. They need only Go:
//
//	go test -race -tags e2e ./internal/test/e2e/cluster
//
// Control nodes and agents run in the test's process, where the race detector sees them, but all connections use sockets. Commands run
// as the real program: the one that ISTHMUS_BIN names, or else one that the tests build.
//
// The packages that answer requests test the details. These tests check that the parts work together.
package cluster
