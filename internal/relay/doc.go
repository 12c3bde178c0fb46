// Package relay carries record batches from one produce agent to another of its group and zone, and the answers back. Agents that
// get few records use it to write one segment together. Package produce decides when.
//
// # Guarantees
//
//   - The target gets the batches of a link in the order in which they were sent.
//   - Every batch gets exactly one answer. If the link breaks first, the answer says that the outcome is unknown.
//   - Both ends send something every second, and close a link on which they hear nothing for 5 s.
//   - Both ends check the other's certificate in the handshake, and again every second.
//
// # Terms
//
//	link    one TLS connection between the two agents
//	target  the agent that stores the batches
package relay
