// Package logins checks the logins of Kafka clients that agents relay, and issues their tickets.
//
// A check needs only the state and keys that all control nodes share. It writes nothing, so any node can answer any step. Only the
// counts of wrong answers and the keys of token issuers are in a node's memory.
//
// A sealed state carries a SCRAM exchange from its first step to the second. A ticket proves a login in later calls. Both have a MAC
// that binds them to the cluster, group, agent, process and connection. A ticket also names the password, rule or issuer that admitted
// its user. A change of the password ends it. After a change of the rule or issuer, it stays valid if its evidence still suffices.
package logins
