package control

// Rules is the version of the rules by which State.Apply decides. Newer programs replay old logs, and each command must give the same
// result as it did at first. So a change to what a command does takes the next version, and the code checks State.rules. A new leader's
// first command carries its version and its limits.
//
//	0  a log written by commit 668833f
//	1  as 0, but the log records the version
//	2  Topics are refused if their names differ from another's only in . and _.
//	   Consumer groups may commit offsets under the empty group name, and offsets of __consumer_offsets.
//	   A producer that the state does not know may start in the middle of its sequence.
//	   Ids issued by other clusters are distinguished from the cluster's own.
//	3  Topics may be compacted. Deleted topics can be restored for a while. Groups may have grants for jobs.
//	   Session numbers start at a point that differs from cluster to cluster.
//	   A producer that starts in the middle of its sequence waits longer for lower batches.
//	4  There are transactions, and grants to commit offsets in them.
//	   Bindings may match identities of Google and Azure.
//	5  Shares may name service accounts of Google and applications of Azure as roles.
//	   A transactional client can name the process that it replaces.
//	6  Of the offsets of a consumer group, the one that was sent last counts, even if a transaction ends later.
//	   A deleted consumer group or offset doesn't come back with a transaction or a restored topic.
//	   A restored topic has the offsets of transactions that were committed meanwhile.
//	   Offsets expire if no member of the consumer group reads their topic.
//	   A compaction that finds damage quarantines one index entry, not the whole segment, and no compaction replaces it.
//	   Records of aborted transactions that a log compaction has left out don't count as removed.
//	   If a process continues with a transactional id that the state has forgotten, a later process can replace it.
//	   A client that ends a transaction of a forgotten id learns whether it can continue.
//	   An agent that restarts gets the node id that was at its address, if no session is active there.
//	   In a transaction, a batch that follows missing sequence numbers is placed when its client repeats it.
//	   At the limit of transactional ids, a new id replaces an id that has no open transaction.
//	7  Agent groups have budgets and topic prefixes, and bindings have a default limit on their number of agents.
//	   The audit has a separate limit for changes of access, so other events can't push them out.
//	   At the limit for the other events, the group with the most of them loses its oldest event.
//	   The audit names the group of a grant or binding that is removed.
//	   A new cluster enforces grants from the first grant on.
//	   A producer id without an owner counts for the group that uses it.
//	   Each join token gives a binding of its own, and a copied certificate is noticed.
//	   Workers check that segments are stored, and an operator can skip the offsets of missing ones.
//	8  Kafka clients may log in as users, and have ACLs and quotas.
//	   People may have the rights view, own and member. There are listings, invitations, requests and reviews.
//	   Offsets of a consumer group stay for 30 days after its agent group's grant has ended.
//	   The audit keeps logins apart from other events until they are archived.
//	9  Topics may have tables.
//	   Groups may have grants and bucket roles for tables.
//	   Consumer groups, share groups, brokers and client metrics may have configs.
//	   Query engines may have logins, and a binding may have the right to run their catalog.
//	   Consumer groups may use the consumer protocol.
//	   There are share groups.
//	10 Snapshots have version 16.
//	   A batch may skip sequence numbers only if its agent confirms that the client has finished with all lower batches.
//	   An agent that replaces a user's password for one kind of SCRAM removes the other kind.
//	   The state notes which objects have bytes of removed records, and a compaction may leave out deleted records.
//	   The audit records changes of topics and removed records, apart from other events. A trim may have several partitions.
//	   An owner's grant to write waits until its group accepts it.
//	   Groups, shares and grants have ids, so a new one inherits nothing from a deleted one with the same name.
//	   The groups that the owners of a share have invited share their budgets, and their topic prefixes reserve nothing.
//	   A share that needs room for partitions purges its own deleted topics first.
//	   The committed offsets in deleted topics, and their consumer groups, still count against limits.
//	   A group that needs room for offsets loses those in deleted topics of shares in which it has only unasked grants, or none.
//	   The first sweep of a share at S3 is due at once.
//	   Invitations ignore the path in the ARN of a binding, as logins do.
//	   Labels say which files have created which objects.
//	   There is a schema registry. Commits name the schemas of their rows, and groups have a budget for schemas.
//	   There are mirrors, and the role mirror.
//	11 Snapshots have version 17.
//	   An access file owns shares, groups, grants and bindings. The file doesn't bring back access that people have removed.
//	12 A mirror doesn't apply the retention configs that it has copied from its source, and loses them when it stops.
//	   A mirror of Kafka notes the checksum of its last batch, and whether offsets may be missing at its source.
//	   A promotion needs the records that Kafka still has, and takes Kafka's present configs.
//	   Agents rely on the leader to accept or refuse each offset commit that they have combined into one request.
//	13 Snapshots have version 18.
//	   The state keeps what the revocation of a group has removed, and which bucket roles were closed.
//	   A review lists the open bucket roles of its share. A group with such a role counts as a reader of the share's mirrors.
//	14 A mirror counts what its filter does with records.
//	   A filtered mirror gets only the schemas that its records name. A new mirror may start after its source's log start.
//	   When the budgets of the group that copies are used up, a mirror has a reserve of its share. Each share has its own bytes for filters.
//	   The audit has the whole of a long filter, in several events.
//	15 A subject's own mode counts before the default, and a subject keeps its settings until it is deleted permanently.
//	   A schema may refer to more than 100 others.
//	   Subjects and defaults have the setting normalize. The settings of a topic's owner bind its partners.
//	   Topics with an outside registry also want GUIDs, and ids from 2^30 up. A mirror of Kafka takes those only from that registry.
//	   A mirror of Kafka without a registry notes the tags that its readers can't look up.
//	16 A topic may have 1,000 mirrors instead of 100.
//	17 Snapshots have version 19.
//	   A group may be a guest of a share, whose owners manage its users and two of its quotas.
//	   The deletion queue holds as many objects as the segment table, and a group's budget in it follows its budget of segments.
//	   A sweep fills four fifths of either at most, and queues no objects of unknown groups. A sweep whose lease expires counts as done.
//	   The queue of a table's files grows with the deletion delay, and a sweep adds no file twice.
//	   The ends of grants add at most 30 days to the life of a committed offset.
//	   A change of a grant, or an invitation, can depend on the group's grants. Deleting a mirror can purge it.
//	   A mirror notes where its partitions ended when its filter was narrowed.
//	   A mirror of Kafka notes the ends of its source, and can be promoted without it. A group may follow a source's offsets and new topics.
//	18 Snapshots have version 20.
//	   After a restore that may lack changes, groups and people are suspended until an operator resumes them.
//	   The end of a transaction ends the wait for its refused batches.
//	   A share switches to encrypted segments when its agents can read them, and the segment table keeps their secrets.
//	   Until then, no further group gets a grant to read a part of it.
//	   A mirror copies its source again when its filter hides something, or when the source turns compaction on. It stores its start.
//	   A filter may have long lists of values. An agent replaces a filter's * that covers a hashed path by a list of fields.
//	   A stopped mirror of Kafka applies the retention that it has copied. A committed offset in a failover's gap is stored as its end.
//	   While a source is followed, its subjects get their compatibility levels, and offsets in deleted topics don't end the copying.
//	   After a failover, the commit of a transaction that began at the source is refused as after a restore.
//	   A mirror notes its first record. Equal numbers get equal hashes, except in shares that have hashed under earlier rules.
//	   A filtered mirror gets the schemas that its agents derive, and notes where the records of older agents end.
//	   A topic with an outside registry takes a built-in schema for an id in its records only if that registry lacks the id,
//	   or is removed or promoted before it answers. The writer pays for that schema.
//	   Retention waits for a table, also in a mirror whose source has removed the records. A table notes when it has missed some.
//	   It also notes whether retention was due when it was created, and which of its types were chosen under these rules.
//	   Erasures remove records by their offsets, from a topic, its mirrors and their tables. The state notes where mirrors were purged.
//	   The audit has resets and deletions of offsets, configs of groups, and the values of quotas. If changes of access wait for the archive
//	   and fill their space, the author with the most loses its oldest.
//	   A second bucket may be paired with the cluster's. Every share then needs a second place, and every agent feature level 6.
const Rules = 18
