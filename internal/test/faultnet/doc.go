// Package faultnet is a network that tests can cut and disturb: TCP proxies in front of an address. A client that is to
// notice the faults connects to the proxy's address. That needs neither root nor a network namespace.
package faultnet
