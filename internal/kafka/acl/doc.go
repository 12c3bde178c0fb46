// Package acl decides what Kafka clients may do. Agents and the control plane share it.
//
// # Guarantees
//
//   - A decision equals that of Apache Kafka's StandardAuthorizer without allow.everyone.if.no.acl.found: a super user may
//     do everything, an ACL that denies wins over one that allows, and without an ACL the answer is no. The one difference is that
//     ACLs for * also cover names that begin with *, which Kafka skips.
//   - A decision depends only on names, never on whether a resource exists. So it reveals nothing.
//   - A decision takes a few binary searches in the ACLs of one principal, and allocates nothing.
//   - A Policy never changes, so any number of goroutines may read it.
//
// # Terms
//
//	principal  who a client is: "User:" and a name. "User:*" in an ACL means everybody
//	resource   a topic, consumer group, transactional id, or the cluster
//	policy     the ACLs, super users and mode of one group of agents
//	denial     something that a client tried, and that the ACLs don't allow
package acl
