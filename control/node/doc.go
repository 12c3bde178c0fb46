// Package node builds and runs a control node: one process, or a part of one, that is a member of the control plane.
//
// It is the counterpart of package agent. Package server holds the node's logic and is handed everything that it needs. This package
// supplies those parts from a configuration: the bucket and its credentials, the login methods, the key for secrets, and the HTTP
// routes for health and metrics.
//
// A node opens its HTTP addresses before it touches the bucket. So /readyz reports what a slow start waits for, and a node whose port
// is in use never claims a prefix of the bucket.
package node
