// Package faultnet provides TCP proxies with which tests can cut or disturb the network. A client that should see the
// faults connects to the proxy instead of the real address. This needs neither root nor a network namespace.
//
// Writes counts how often a program writes to its connections.
package faultnet
