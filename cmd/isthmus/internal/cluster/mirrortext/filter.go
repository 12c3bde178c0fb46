package mirrortext

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Filter says which records and fields a mirror gets. A person who only reads the mirror sees no conditions.
type Filter struct {
	Format            string   `json:"format,omitempty"`
	Where             []string `json:"where,omitempty"`
	Keep              []string `json:"keep,omitempty"`
	Hash              []string `json:"hash,omitempty"`
	SecretFingerprint string   `json:"secret_fingerprint,omitempty"`
	Envelope          string   `json:"envelope,omitempty"`
	// Older says whether the mirror still has records from before the filter was narrowed: OlderPresent, OlderPossible or nothing.
	Older string `json:"older_records,omitempty"`
	// Lists are those that Where names. Usually they lack their values.
	Lists []*mirrorpb.List `json:"-"`
}

// The values of Filter.Older.
const OlderPresent, OlderPossible = "present", "possible"

// WithOlder sets Older, and returns the filter.
func (f *Filter) WithOlder(older mirrorpb.Older) *Filter {
	if f != nil {
		f.Older = map[mirrorpb.Older]string{mirrorpb.Older_OLDER_PRESENT: OlderPresent, mirrorpb.Older_OLDER_POSSIBLE: OlderPossible}[older]
	}
	return f
}

// olderRecords ends every description of a filter, because the filter alone would promise too much.
func (f *Filter) olderRecords() string {
	return map[string]string{OlderPresent: "; older records show more", OlderPossible: "; older records may show more"}[f.Older]
}

// FilterOf describes a filter. It returns nil for nil, which lets everything pass.
func FilterOf(f *mirrorpb.Filter) *Filter {
	if f == nil {
		return nil
	}
	return &Filter{f.GetFormat(), f.GetWhere(), f.GetKeep(), f.GetHash(), f.GetSecretFingerprint(), f.GetEnvelope(), "", f.GetLists()}
}

// Proto is the inverse of FilterOf.
func (f *Filter) Proto() *mirrorpb.Filter {
	if f == nil {
		return nil
	}
	return &mirrorpb.Filter{Format: f.Format, Where: f.Where, Keep: f.Keep, Hash: f.Hash, SecretFingerprint: f.SecretFingerprint, Envelope: f.Envelope, Lists: f.Lists}
}

// String says in one line what passes.
func (f *Filter) String() string {
	if f == nil {
		return "everything"
	}
	var parts []string
	switch conditions := strings.Join(f.Where, " and "); {
	case f.Envelope != "" && conditions != "":
		parts = append(parts, "changes of rows where "+conditions)
	case f.Envelope != "":
		parts = append(parts, "changes of rows")
	case conditions != "":
		parts = append(parts, "records where "+conditions)
	}
	if f.Envelope == filter.DebeziumFull {
		parts = append(parts, "relies on REPLICA IDENTITY FULL")
	}
	if len(parts)+len(f.Keep)+len(f.Hash) == 0 {
		parts = append(parts, "some records")
	}
	return strings.Join(append(parts, f.Fields()), "; ") + f.olderRecords()
}

// Short says what passes in the words of the flags, such as "tenant=acme: id, total".
func (f *Filter) Short() string {
	if f == nil {
		return "everything"
	}
	text := f.ShortFields()
	if len(f.Where) > 0 {
		text = strings.Join(f.Where, " and ") + ": " + text
	} else if len(f.Keep)+len(f.Hash) == 0 { // a reader sees no conditions
		text = "some records: " + text
	}
	if f.Envelope != "" {
		text += " (" + f.Envelope + ")"
	}
	return text + f.olderRecords()
}

// ShortFields is the part of Short that names the fields.
func (f *Filter) ShortFields() string {
	fields := slices.Clone(f.Keep)
	for _, path := range f.Hash {
		fields = append(fields, "hashed "+path)
	}
	return cmp.Or(strings.Join(fields, ", "), "all fields")
}

// Fields says what passes of a record, and nothing about the conditions.
func (f *Filter) Fields() string {
	var parts []string
	if len(f.Keep) > 0 {
		parts = append(parts, "keeps "+strings.Join(f.Keep, ", "))
	}
	if len(f.Hash) > 0 {
		parts = append(parts, "hashes "+strings.Join(f.Hash, ", "))
	}
	if len(parts) == 0 {
		return "all fields, keys and headers, also future ones"
	}
	if slices.ContainsFunc(f.Keep, func(path string) bool { return strings.HasSuffix(path, "*") }) {
		parts[0] += " (* includes future fields)"
	}
	return strings.Join(parts, "; ")
}

// NeedsKeys reports whether the agents that copy a mirror read it too, because its filter judges deletes by its keys.
func (m Mirror) NeedsKeys() bool {
	rules, err := filter.Parse(m.Filter.Proto())
	return err == nil && m.State == Following && m.Group != "" && rules.NeedsKeys()
}

// Counts says what a filter has done with the records that it could judge, since it was last changed.
type Counts struct {
	Passed  int64 `json:"passed"`
	Failed  int64 `json:"failed_a_condition"`
	Lacking int64 `json:"lacked_a_field"`
	Deletes int64 `json:"withheld_tombstones"` // although readers may have their keys
}

func countsOf(c *mirrorpb.Counts) *Counts {
	if c == nil {
		return nil
	}
	return &Counts{c.GetPassed(), c.GetFailed(), c.GetLacking(), c.GetDeletes()}
}

func (c *Counts) String() string {
	if c == nil {
		return "not counted yet"
	}
	text := fmt.Sprintf("%s passed, %s failed a condition, %s lacked its field", humanize.Comma(c.Passed), humanize.Comma(c.Failed), humanize.Comma(c.Lacking))
	if c.Deletes > 0 {
		text += ", " + words.CountOf(c.Deletes, "delete") + " withheld"
	}
	return text
}

// NothingPassed returns a warning if a filter has seen records and withheld them all, because that is how a typo in a condition shows.
func (m Mirror) NothingPassed() string {
	c := cmp.Or(m.Counts, &Counts{})
	if c.Passed > 0 || c.Failed+c.Lacking+m.Unreadable == 0 || m.State != Following {
		return ""
	}
	var causes []string
	for i, n := range []int64{c.Failed, c.Lacking, m.Unreadable} {
		if n > 0 {
			causes = append(causes, humanize.Comma(n)+[]string{" failed a condition", " lacked the field of a condition", " couldn't be evaluated"}[i])
		}
	}
	check := "the spelling and the letter case"
	if c.Failed+c.Lacking == 0 {
		check = "that the values have the format and the types that the filter expects"
	}
	remedy := "Then correct it with isthmus mirror alter, which copies these records again"
	if group := m.Partner(); group != "" {
		remedy = "Then correct the filter in this command: " + m.Invite(group, m.Filter)
	}
	return fmt.Sprintf("no record has passed the filter of mirror %s so far: %s. Check %s (isthmus mirror alter %[1]s --dry-run shows why). %[4]s",
		m.Topic, strings.Join(causes, ", "), check, remedy)
}

// Unreadable describes the records of a partition that a filter has withheld, because it couldn't judge them.
type Unreadable struct {
	Count      int64     `json:"count"`
	LastOffset int64     `json:"last_offset"`
	LastReason string    `json:"last_reason"`
	LastAt     time.Time `json:"last_at,omitzero"`
}

func unreadableOf(m *mirrorpb.Misfits) *Unreadable {
	if m.GetCount() == 0 {
		return nil
	}
	return &Unreadable{m.GetCount(), m.GetLastOffset(), m.GetLastReason(), timeOf(m.GetLastAt())}
}
