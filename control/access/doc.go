// Package access is the part of the control plane's state that says who may do what, and records what they did.
//
// Reader answers questions, and Reader.Allow makes every decision of access control (I6). State also applies commands. Both are
// deterministic, as package control describes. They reach topics, sessions and budgets only through Lookups and Effects.
//
// # Files
//
// Start with state.go, host.go and allow.go.
//
//	config, change     the access config, and the command that changes it
//	shares, groups, grants*, offers, bindings, join_tokens, certificates, gossip_keys, topic_prefixes
//	                   what the access config holds
//	access_file*       the part of the access config that Terraform owns
//	ids, deletion      why a later group or share inherits nothing from an earlier one with its name
//	allow*, query      decisions, and their explanation
//	rights*            what people see and change
//	users*, acls*      logins, ACLs and quotas of Kafka's clients
//	sharing*           the listings, requests, reviews and the ends of grants
//	invitations*       other accounts that join
//	tables, table_logins
//	                   who may read tables
//	suspension         who waits for an operator after a restore
//	audit*             the audit log
//	snapshot*          the access config and the audit log in a snapshot
//
// In a family such as invitations*, the file without a suffix has the data and the command. The file *_reads.go answers calls, and
// *_snapshot.go writes and reads the family's section of a snapshot.
package access
