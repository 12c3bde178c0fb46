package run

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// restoreReport describes the result of a restore.
type restoreReport struct {
	Cluster        string           `json:"cluster"`
	ClusterID      string           `json:"cluster_id"`
	Incarnation    uint32           `json:"incarnation"`
	Taken          time.Time        `json:"taken"`                       // time of the last command
	Complete       bool             `json:"complete"`                    // the state has everything that was acknowledged
	MissingSeconds float64          `json:"missing_seconds"`             // records acknowledged in this final period may be missing
	Gap            string           `json:"gap,omitempty"`               // in the journal: everything after Taken is lost
	WithoutTable   string           `json:"without_log_table,omitempty"` // why the end of the log could not be read from its table
	Topics         int              `json:"topics"`
	IndexEntries   int64            `json:"index_entries"`
	Authority      string           `json:"authority"` // restored, or new
	Pin            string           `json:"pin"`
	IssueAgain     []string         `json:"issue_again,omitempty"`       // because the authority is new
	Unindexed      []string         `json:"unindexed"`                   // stored, but not in the index
	NotCompared    []string         `json:"not_compared,omitempty"`      // shares that could not be listed
	Missing        []string         `json:"missing"`                     // in the index, but not stored
	Dropped        map[string]int64 `json:"dropped,omitempty"`           // records of missing objects, by topic
	Aborted        []string         `json:"aborted,omitempty"`           // transactional ids whose transaction was open
	Open           []string         `json:"open_transactions,omitempty"` // the same, if they stay open
	Shares         []restoredShare  `json:"shares,omitempty"`            // that have moved, or are outside the cluster's bucket
	Holes          []control.Hole   `json:"holes,omitempty"`
	Undone         []undoneChange   `json:"undone,omitempty"`
	NotSeen        []string         `json:"not_seen,omitempty"` // what Holes and Undone may lack

	Move     string `json:"move,omitempty"`     // switch or failover; empty for a restore
	Unpaired string `json:"unpaired,omitempty"` // the bucket that is no longer the standby

	Suspended       []string `json:"suspended,omitempty"` // groups
	PeopleSuspended bool     `json:"people_suspended,omitempty"`

	copied   bool             // the bucket is not the one in which the state was written
	backup   bool             // the state is from a file
	later    bool             // the archive has changes that the state lacks
	earlier  time.Time        // of the state of an earlier restore, if that is the only one that may have lost something
	unlisted map[string]error // shares that have moved to a place that may be empty
}

// noteLosses describes what the new incarnation will lack. Call it before that begins.
func (p *restoreReport) noteLosses(restored *raft.Restored) {
	var open []string
	restored.State.EachOpenTransaction(func(t control.Transaction) bool { open = append(open, t.ID); return true })
	all := func(*controlpb.UndoneChange) bool { return true }
	waits := restored.State.Suspension() // after an earlier restore, which this one may only repeat with other options
	p.Undone = undoneOf(waits.GetUndone(), all)
	if restored.State.Complete(restored.Origin) {
		if p.Open, p.Complete = open, waits == nil; !p.Complete {
			p.earlier = time.UnixMilli(waits.GetSince()).UTC()
		}
		return
	}
	p.Aborted = open
	p.Undone = append(p.Undone, undoneOf(restored.State.Undoes(restored.Origin.Later), all)...)
	p.later = len(restored.Origin.Later) > 0
	p.NotSeen = append(p.NotSeen, "revocations, narrower filters, erasures, deletions of topics, trims and tombstones after the time of the state are undone. "+
		"restore sees no tombstones, and only the changes that the audit's archive in this bucket has: repeat them all before you resume a group")
}

// lost says what the restore has lost, and no more than it knows.
func (p *restoreReport) lost() string {
	after := "everything that was acknowledged after " + p.Taken.Format(time.RFC3339)
	switch {
	case p.Complete && len(p.Missing) > 0:
		return "nothing but the records of missing objects"
	case p.Complete:
		return "nothing"
	case !p.earlier.IsZero():
		return "what an earlier restore has lost, whose state was of " + p.earlier.Format(time.RFC3339)
	case p.Move == moveFailover:
		return after + ". When the old bucket answers again, isthmus recover lists those records"
	case p.Gap != "":
		return after + ", because " + p.Gap
	case p.backup:
		return after + ", the time of the backup"
	case p.WithoutTable != "" && p.MissingSeconds > journal.DefaultPolicy().Lag.Seconds(): // the table is far ahead
		return after + ", because " + p.WithoutTable
	case p.WithoutTable != "" && p.copied:
		return after + ", which is about a second, or more if this copy of the bucket is behind, because " + p.WithoutTable
	case p.WithoutTable != "":
		return after + ", usually the last second before the leader stopped, because " + p.WithoutTable
	case p.copied:
		return after + ", if this copy of the bucket is behind"
	case p.later:
		return after + ": the audit's archive has later changes than the journal"
	}
	return after + ", for up to a second: the journal was asynchronous, or nodes of two versions could lead"
}

// differences returns the rows about what the operator must settle.
func (p *restoreReport) differences() (rows [][]any) {
	for _, h := range p.Holes {
		text := fmt.Sprintf("%s of topic %s, partition %d, within offsets %d to %d", words.Plural(h.Records, "record"), h.Topic, h.Partition, h.First, h.Last)
		if h.Deleted {
			text += " (a deleted topic)"
		}
		if h.MaySplit {
			text += "; a transaction was committed later, and may be split"
		}
		rows = append(rows, []any{"hole", text})
	}
	for _, s := range p.Shares {
		if s.From == "" {
			rows = append(rows, []any{"share stays", fmt.Sprintf("%s in %s, and gets new records there", s.Name, s.Bucket)})
		} else {
			rows = append(rows, []any{"share moved", fmt.Sprintf("%s from %s to %s", s.Name, s.From, s.Bucket)})
		}
		for _, note := range s.Notes {
			rows = append(rows, []any{"", note})
		}
	}
	if p.Unpaired != "" {
		rows = append(rows, []any{"no standby", p.Unpaired + " has no copy of the moved shares: pair the cluster again with isthmus standby create"})
	}
	for _, u := range p.Undone {
		rows = append(rows, u.row())
	}
	for _, text := range p.NotSeen {
		rows = append(rows, []any{"not seen", text})
	}
	return rows
}

func (p *restoreReport) print(o *cli.Operator, r *restoring) error {
	if o.JSON {
		return o.Print(p, "", nil)
	}
	rows := [][]any{
		{"cluster", fmt.Sprintf("%s (%s), incarnation %d", p.Cluster, p.ClusterID, p.Incarnation)},
		{"state", fmt.Sprintf("of %s, with %s and %d index entries", p.Taken.Format(time.RFC3339), words.Plural(int64(p.Topics), "topic"), p.IndexEntries)},
		{"lost", p.lost()},
	}
	if p.Move != "" {
		rows = append(rows, []any{"active bucket", r.BucketURL})
	}
	if len(p.Open) > 0 {
		rows = append(rows, []any{"transactions", fmt.Sprintf("%d still open: their clients can commit them", len(p.Open))})
	}
	if len(p.Missing) > 0 {
		what := "consumers wait for their records; restore again with --drop-missing if they are permanently lost"
		if p.Move != "" {
			what = "consumers wait for their records; the old bucket may have them, so copy them here before you think of --drop-missing"
		}
		if p.Dropped != nil {
			what = "their records were removed from the index"
		}
		rows = append(rows, []any{"missing objects", fmt.Sprintf("%d: %s", len(p.Missing), what)})
	}
	for _, name := range slices.Sorted(maps.Keys(p.Dropped)) {
		rows = append(rows, []any{"", fmt.Sprintf("%d records of topic %s", p.Dropped[name], name)})
	}
	rows = append(rows, p.differences()...)
	rows = append(rows, []any{"not in the index", words.Plural(int64(len(p.Unindexed)), "stored object")})
	for _, key := range p.Unindexed[:min(len(p.Unindexed), 20)] {
		rows = append(rows, []any{"", key})
	}
	if len(p.Aborted) > 0 {
		rows = append(rows, []any{"aborted", fmt.Sprintf("%d transactions that were open: their clients must write them again", len(p.Aborted))})
	}
	for _, id := range p.Aborted[:min(len(p.Aborted), 20)] {
		rows = append(rows, []any{"", id})
	}
	for _, why := range p.NotCompared {
		rows = append(rows, []any{"not compared", why + " (run isthmus control check with credentials that may list it)"})
	}
	if p.Authority == "new" {
		rows = append(rows, []any{"authority", "new: agents and tools that have --control-pin or --control-ca need the new one, " + p.Pin})
	}
	for _, what := range p.IssueAgain {
		rows = append(rows, []any{"issue again", what})
	}
	start := fmt.Sprintf("isthmus control --data-dir %s --bucket %s", shell.Quote(r.Raft.Dir), shell.Quote(r.BucketURL))
	if r.Raft.Diskless {
		start = fmt.Sprintf("isthmus control --diskless --bucket %s", shell.Quote(r.BucketURL))
	}
	if r.SecretsKey != "" { // without it, the next restore would have no authority
		start += " --secrets-key " + shell.Quote(r.SecretsKey)
	}
	if r.Cluster != defaultControlConfig().Cluster {
		start += " --cluster " + r.Cluster
	}
	if p.Move != "" {
		rows = append(rows, []any{"control nodes", "those that wait at this bucket start by themselves. If there are none, start one:"}, []any{"", start})
	} else {
		rows = append(rows, []any{"start it with", start})
	}
	if r.Raft.Diskless && p.Move == "" {
		rows = append(rows, []any{"", "and the other options that the nodes had, such as --log-table"})
	}
	if len(p.Suspended) > 0 || p.PeopleSuspended {
		rows = append(rows, []any{"suspended", suspendedText(p.Suspended, p.PeopleSuspended)},
			[]any{"then", "check each one's access, and let it in: isthmus control resume --help"})
	}
	if p.PeopleSuspended {
		rows = append(rows, []any{"", "your own binding is suspended too, so log in with a certificate: isthmus control admin-cert --help"})
	}
	return o.Print(nil, "", rows)
}
