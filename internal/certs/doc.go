// Package certs defines the names in a cluster's certificates, and verifies them on connections between the agents of a
// group and between control nodes.
//
// A certificate has one name, a URI, in which CLUSTER is the cluster's name in lower case:
//
//	spiffe://CLUSTER/group/GROUP/agent/AGENT  an agent
//	spiffe://CLUSTER/control/NODE             a control node
//	spiffe://CLUSTER/admin/NAME               an operator
//
// Agents and operators get only client certificates, so that none of them can pose as the control plane. On a
// connection between two agents, each therefore verifies the other as a client. To share their caches, both must have
// the role fetch. To relay batches, both must have the role produce and the same binding.
//
// The serial number of a certificate has 80 random bits, and above them its epoch: the epoch of the group's keys when
// it was issued. Peers refuse epochs below the minimum that the control plane announces. This revokes certificates
// before they expire.
package certs
