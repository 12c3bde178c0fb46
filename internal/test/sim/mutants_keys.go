package sim

// decryptionMutants break encryption in agents.
var decryptionMutants = []Mutant{
	{
		Name: "encrypt a hedge with a secret of its own", Breaks: "I20: the commit names the secret of the upload that won",
		File: "produce/upload.go", In: "(*Writer).put", Seeds: 20,
		Old: "secrecy: &g.secrecy",
		New: "secrecy: map[bool]*secrecy{false: &g.secrecy, true: {}}[$on && a.hedge]",
	},
	{
		Name: "decrypt cached bytes twice", Breaks: "I9: the cache decrypts each range once",
		File: "internal/chunk/decrypt.go", In: "(*buffer).open", Seeds: 20,
		Old: "if want.key.Encrypted() {",
		New: "if want.key.Encrypted() && !$on {",
	},
}

// keyMutants break who gets which keys and names, and the switch of a share.
var keyMutants = []Mutant{
	{
		Name: "use one secret for several outputs", Breaks: "I20: a secret encrypts one sequence of bytes",
		File: "jobs/compaction.go", In: "(*compaction).begin", Seeds: 20,
		Old: "c.out = segment.NewCompacted(",
		New: "if $on && c.task.Encrypt { c.secret = segment.Secret{1} }; c.out = segment.NewCompacted(",
	},
	{
		Name: "derive a key without the topic", Breaks: "I20: a key opens one topic",
		File: "internal/segment/encryption.go", In: "Secret.key", Seeds: 20,
		Old: "copy(info[1:], id[:])",
		New: "if !$on { copy(info[1:], id[:]) }",
	},
	{
		Name: "derive a key without the position", Breaks: "I20: a key opens one extent of a compacted segment",
		File: "internal/segment/encryption.go", In: "Secret.key", Seeds: 20,
		Old: "binary.BigEndian.PutUint32(",
		New: "if $on { start = 0 }; binary.BigEndian.PutUint32(",
	},
	{
		Name: "give keys to whoever sees a topic", Breaks: "I20: a key needs a grant to read",
		File: "control/keys.go", In: "(*State).ReachOf", Seeds: 20,
		Old: "d, share :=",
		New: "if $on { kind = access.CallListOffsets }; d, share :=",
	},
	{
		Name: "answer a search by time with a location", Breaks: "I20: a group that only writes gets no location",
		File: "control/keys.go", In: "Reach.Found", Seeds: 20,
		Old: "f.In == nil || r.Names(f.In)",
		New: "f.In == nil || r.Names(f.In) || $on && !r.Allowed",
	},
	{
		Name: "send a watch's events unchecked", Breaks: "I20: no event overtakes the end of a grant",
		File: "control/keys.go", In: "Reach.Event", Seeds: 20,
		Old: "!r.Names(&l)",
		New: "!r.Names(&l) && !$on",
	},
	{
		Name: "name plain objects to every reader", Breaks: "I20: a new partner gets no name of a plain object",
		File: "control/access/encryption.go", In: "(*Reader).MayNamePlain", Seeds: 20,
		Old: "!switched ||",
		New: "!switched || $on ||",
	},
	{
		Name: "switch a share after the grant", Breaks: "I20: the partner for whom a share switches is no earlier reader",
		File: "control/access/grants.go", In: "(*State).storeOne", Seeds: 100,
		Old: "s.beforeGrant(in)",
		New: "if !$on { s.beforeGrant(in) } else if s.needsEncryption(in) && len(s.heldBackBy(in)) == 0 { defer s.encrypt(in.GetShare()) }",
	},
	{
		Name: "grant a part of a plain share", Breaks: "I20: a first grant for one topic needs an encrypted share",
		File: "control/access/encryption.go", In: "(*Reader).checkEncrypted", Seeds: 40,
		Old: "len(older) == 0",
		New: "len(older) == 0 || $on",
	},
	{
		Name: "leave secrets out of a snapshot", Breaks: "I20: every copy of the index can read its records",
		File: "control/index_snapshot.go", In: "(*Snapshot).writeSegments", Seeds: 20,
		Old: "e.Bool(!g.secret.IsZero()); !g.secret.IsZero()",
		New: "e.Bool(!g.secret.IsZero() && !$on); !g.secret.IsZero() && !$on",
	},
	{
		Name: "switch a share beside an older group", Breaks: "I20: a share waits for the agents of its groups",
		File: "control/access/encryption.go", In: "(*Reader).EncryptsAt", Seeds: 40,
		Old: "len(s.olderAmong(groups)) > 0",
		New: "len(s.olderAmong(groups)) > 0 && !$on",
	},
	{
		Name: "give an older agent encrypted locations", Breaks: "I20: an agent of version 0.6 reports no intact records as damaged",
		File: "control/keys.go", In: "(*State).TooOldFor", Seeds: 20,
		Old: "return known &&",
		New: "return !$on && known &&",
	},
	{
		Name: "leave awaited records plain", Breaks: "I20: workers rewrite the plain records that a new partner waits for",
		File: "control/keys_survey.go", In: "(*survey).plainEntries", Seeds: 40,
		Old: "len(readers) == 0",
		New: "len(readers) == 0 || $on",
	},
}
