package sim

// requiredEvents lists the situations that the faults are meant to cause. A situation that no run reaches is not checked. Every code change
// reshuffles what the seeds do, so an event is required only in a series much longer than it usually takes to occur.
var requiredEvents = []struct {
	seeds int
	what  []string
}{
	{40, []string{
		"abandoned", "relayed", "link lost", "hedge won", "asked for the end", "drained", "swept", "restarted from a snapshot",
		"no memory", "full target", "transactional batch overtaken",
		"orphan found", "late result refused", "compacted", "offsets without records", "records deleted", "topic restored",
		"offset fetched", "offset expired that nobody reads", "commit refused", "fenced", "group answer lost", "overdue offset commit refused",
		"expired", "bumped", "code 0", "code 19", "code 45", "deposed", "foreign object", "frozen",
		"byzantine answered", "byzantine gone", "byzantine ended", "byzantine out of order", "byzantine unauthorized",
		"watched", "watch overrun", "watch reset", "partition removed", "peer answered", "damaged",
		"topic deleted", "topic created again", "came from another cluster", "sarama gave up", "retention set", "out of range", "unknown topic", "storage error",
		"tenant placed", "tenant denied", "tenant logged out", "foreign producer denied",
		"restored into a copy", "hole in a copy", "restored from a copy that is behind",
		"transaction open after a restore", "resumed after a restore", "revocation undone by a restore",
		"disk lost", "restored beside a leader", "restored twice in a row", "last second lost", "object deleted", "superseded", "session over after a restore", "zombie after a restore", "transactional producer recovers after a restore",
		"transaction committed", "transaction aborted", "transaction timed out", "transaction timeout refused", "aborted records skipped",
		"transactional batch given up", "transactional commit answered twice", "transactions wait for an older agent", "older agent refused",
		"offset moved while a transaction is open", "offset of an open transaction deleted", "offset committed in a deleted topic",
		"refused batch aborted",
		"epoch renewed", "sequence skipped", "transaction number reused", "zombie", "nothing committed", "compacted with transactions", "damaged in a compaction with transactions", "index full of transactions",
		"object found missing", "object found again", "consumers reported", "unreadable records skipped", "fault forgotten",
		"late table result refused", "aborted record left out of a table", "column promoted", "row deleted",
		"derived schema named",
		"schema noted", "schema copied", "outside GUID copied", "id of another cluster copied", "hashes collide", "subject purged", "tags relayed",
		"mirrored", "stale row", "mirror merged", "mirror restored", "mirror trimmed", "filter changed",
		"bypass of a filter refused", "misfit counted", "sieve full", "sieve stopped",
		"outcome 1", "outcome 2", "outcome 3", "outcome 4", // answered, gone, session ended, out of order
	}},
	{400, []string{"partitions trimmed together", "trimmed after a refused partition", "schemas restored", "schemas don't fit", "more tags than a commit takes"}},
	{400, []string{"mirror missed offsets", "mirror stopped", "promoted", "late records", "position imported", "Kafka rewound", "tombstone removed"}},
	{100, []string{
		"share with plain objects switched", "grant waits for encryption", "partner waits for a rewrite", "older agent shut out",
		"key of a merged extent", "encrypted share restored", "secret restored",
	}},
	{200, []string{"copy restored", "table at the standby", "deleted at the standby", "late records kept", "standby frozen before a request"}},
	{200, []string{"erasure done", "tombstone erased", "row erased", "running erasure restored", "erased record is only in leftover bytes"}},
	{100, []string{
		"entry in the table", "snapshot while the log is in the table", "moved back from a table that fails",
		"successor waits for the table", "table emptied", "table restored from a backup",
		"restore reads a table that is sound", "restore refuses a table that is emptied", "restore refuses a table that is restored",
		"restore refuses a table that is put back", "restore refused without the table", "entries lost without the table",
		"diskless cluster restored, complete true",
	}},
	{1000, interruptions()},
	{100, []string{"read while the journal stalls"}},
	{400, []string{"table falls silent", "too much for the table", "table created again", "diskless cluster restored, complete false"}},
	{100, []string{"gap estimated", "rows in flight at a failover", "copy refused"}},
	{200, []string{"alias changed in flight", "alias closed in flight"}},
	{200, []string{"batch redirected", "plain batch redirected", "batch behind a redirected one", "connection retired"}},
	{200, []string{
		"agents replaced together", "agents replaced one by one", "agents disagree", "draining beside a released agent", "silent address",
		"coordinator moved", "load checked", "plain batch behind a refused one",
	}},
	{400, []string{"filter changed with a trim", "mirror copies again", "readers wait for a mirror", "agents find the start of a mirror",
		"mirror starts inside a batch", "tombstone for a withheld record", "delete passed by its key", "delete passed for a lost key"}},
	{500, []string{"older copy found late", "older copy restarts when nobody remembers", "start with a shortened log", "frozen target", "success concluded", "late sweep refused", "session forgotten", "finished by another process", "index nearly full with transactions", "compaction refused", "code 46", "clock not trusted", "index full", "object gone", "tail lost", "time found", "gone", "row expired", "table missed records", "log compacted beside a table"}},
}

// interruptions lists each step of a move and of a takeover, for a process that dies there and for one that freezes.
func interruptions() (all []string) {
	for _, how := range []string{" dies as it ", " freezes as it "} {
		for _, request := range []string{readsID, blanksSlot, movesToTable, writesSlot, storesEntries, movesBack, checksTurn} {
			all = append(all, "leader"+how+request)
		}
		for _, request := range []string{takesTurn, checksTurn, readsID, readsSlot, writesSlot, movesBack, storesFence} {
			all = append(all, "successor"+how+request)
		}
	}
	return all
}

// Unreached lists the events that a series of this length should have reached, but did not.
func Unreached(seen map[string]int, seeds int) (missing []string) {
	for _, group := range requiredEvents {
		for _, what := range group.what {
			if seeds >= group.seeds && seen[what] == 0 {
				missing = append(missing, what)
			}
		}
	}
	return missing
}
