//go:build e2e

package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// This file is the model of what an owner means. It must import nothing of the product, and knows no grant, role or invitation.

// intentSources are all in one share.
var intentSources = []string{"orders", "prices", "refunds"}

// intentTargets are the topics that a partner may come to write. They don't exist at first, and neither does newShare.
var intentTargets = []string{"scores", "churn", inNewShare}

const inNewShare, newShare = "leads", "inbox"

// markedRecord has a text in each part that no other record or part has. The tenant's mark is only implied, because conditions read it.
type markedRecord struct {
	topic, tenant string
	serial        int
}

var markedParts = []string{"id", "tenant", "total", "email", "@key", "@header"}

func (r markedRecord) mark(part string) string {
	return fmt.Sprintf("%s/%04d/%s", r.topic, r.serial, part)
}

// cut is the tenants and the parts that pass a filter. Nil means all.
type cut struct{ tenants, parts []string }

func includes(all, some []string) bool {
	if all == nil || some == nil {
		return all == nil
	}
	return !slices.ContainsFunc(some, func(s string) bool { return !slices.Contains(all, s) })
}

func (c cut) showsMoreThan(other cut) bool {
	return !includes(other.tenants, c.tenants) || !includes(other.parts, c.parts)
}

func (c cut) isFilter() bool { return c.tenants != nil || c.parts != nil }

// dropsHalfOf reports whether a cut has no condition, or no choice of fields, where another has.
func (c cut) dropsHalfOf(other cut) bool {
	return (c.tenants == nil && other.tenants != nil) || (c.parts == nil && other.parts != nil)
}

func (c cut) pass(topic string, records []markedRecord) (marks []string) {
	for _, r := range records {
		for _, part := range markedParts {
			if r.topic == topic && includes(c.tenants, []string{r.tenant}) && includes(c.parts, []string{part}) {
				marks = append(marks, r.mark(part))
			}
		}
	}
	return marks
}

// Ends are days after the test's start.
const (
	usualEnd = 90
	ended    = -1
)

// topicTerm is what a partner shall get of one topic.
type topicTerm struct {
	cut
	copied, table bool
	write         bool // of a target, which the partner doesn't read
	tableOnly     bool
	end           int
	marks         []string // of the records that it includes so far
	used          bool     // a record has passed since its history was copied
	widened       bool     // since then
	hadTable      bool
}

func (t topicTerm) reads() bool { return !t.write && !t.tableOnly }

// intent is one partner's terms. Its methods change no value that a copy shares.
type intent struct {
	terms           map[string]topicTerm // by topic
	joined, revoked bool
	guest           bool // it reads only through the owner's agents, and needn't join
	onServers       bool // its agents have no cloud account
	records         []markedRecord
	everCopied      []string // marks that may stay at the bucket until erasure
}

type verb int

const (
	give verb = iota
	renew
	remove
	revoke
	undo
	join
	inviteAgain // a revoked guest, for one topic
	newPassword
	bypass // give a filtered topic itself, and leave the filter
)

// wish is a change that an owner asks for.
type wish struct {
	verb  verb
	topic string // empty: all
	cut
	copied, table bool
	write         bool
	atOnce        bool   // read the topic, query its table, and write the first target
	only          string // the one access that is removed: read or table
	end           int    // 0: not said
	empty         string // an option whose value is empty, as from an unset variable
	withAccount   bool   // says who may join, and changes no term
	unconfirmed   bool   // without the flags that allow showing more
}

func (m intent) withRecords(records []markedRecord) intent {
	m.terms, m.records = maps.Clone(m.terms), slices.Concat(m.records, records)
	for topic, t := range m.terms {
		m.set(topic, t, records)
	}
	return m
}

// set stores a term that also includes some further records.
func (m *intent) set(topic string, t topicTerm, records []markedRecord) {
	t.marks = slices.Concat(t.marks, t.pass(topic, records))
	t.used = t.used || len(t.marks) > 0
	if t.copied {
		m.everCopied = sortedSet(slices.Concat(m.everCopied, t.marks))
	}
	m.terms[topic] = t
}

// after returns the terms that a wish asks for, and whether it must be granted. Otherwise it must be refused.
func (m intent) after(x wish) (_ intent, granted bool) {
	m.terms = maps.Clone(m.terms)
	switch x.verb {
	case give:
		granted = m.give(x)
		if x.atOnce {
			m.give(wish{topic: intentTargets[0], write: true, end: x.end})
		}
		m.joined = m.joined || m.guest
		return m, granted && !m.revoked && x.empty == ""
	case bypass:
		return m, false
	case inviteAgain:
		for topic, t := range m.terms {
			t.end = ended
			m.terms[topic] = t
		}
		m.revoked = false
		return m, m.give(x)
	case renew:
		for topic, t := range m.terms {
			if topic == cmp.Or(x.topic, topic) {
				t.end = x.end
				m.terms[topic] = t
			}
		}
		return m, !m.revoked && len(m.terms) > 0
	case remove:
		t := m.terms[x.topic]
		t.table, t.tableOnly = x.only != "table", x.only == "read"
		if m.terms[x.topic] = t; x.only == "" {
			delete(m.terms, x.topic)
		}
	case revoke, undo:
		m.revoked = x.verb == revoke
	case join:
		m.joined = true
	}
	return m, true
}

func (m *intent) give(x wish) (granted bool) {
	old, had := m.terms[x.topic]
	t := topicTerm{cut: x.cut, copied: x.copied, table: x.table || x.atOnce, write: x.write, end: cmp.Or(x.end, old.end, m.earliestEnd())}
	history := m.records
	if had && old.copied == x.copied {
		t.table, t.hadTable = t.table || old.table, old.hadTable
		inUse := old.used && (old.hadTable || m.joined)
		if sameFilter := !x.showsMoreThan(old.cut); !old.showsMoreThan(x.cut) && (inUse || sameFilter) { // otherwise the history is copied again
			history, t.used, t.marks, t.widened = nil, old.used, old.marks, old.widened || !sameFilter
		}
	}
	t.hadTable = t.hadTable || t.table
	m.set(x.topic, t, history)
	return !x.unconfirmed || !old.copied || !x.showsMoreThan(old.cut)
}

// rebuilt returns the same terms in a cluster that has no records yet.
func (m intent) rebuilt() intent {
	m.terms, m.records, m.everCopied = maps.Clone(m.terms), nil, nil
	for topic, t := range m.terms {
		t.marks, t.used, t.widened = nil, false, false
		m.terms[topic] = t
	}
	return m
}

func (m intent) earliestEnd() (end int) {
	for _, t := range m.terms {
		end = min(cmp.Or(end, t.end), t.end)
	}
	return cmp.Or(end, usualEnd)
}

func (m intent) has(is func(topicTerm) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(m.terms)), is)
}

func isDirect(t topicTerm) bool { return !t.copied && !t.write }

func (m intent) reachesBucket() bool { return !m.guest && !m.onServers }

// mixes reports whether a partner who reaches the bucket has a topic without a copy beside a filtered one.
func (m intent) mixes() bool {
	return m.reachesBucket() && m.has(isDirect) && m.has(topicTerm.isFilter)
}

// readPath is a way in which a partner reads a topic, or its copy. At the bucket, the marks don't tell those apart.
type readPath struct {
	source string
	copied bool
	by     string
}

// expected returns the marks that the partner must get, and those that it may get. They differ only at the bucket, which keeps deleted
// records for an hour, and stays open after an end.
func (m intent) expected() (must, may map[readPath][]string) {
	must, may = map[readPath][]string{}, map[readPath][]string{}
	if m.revoked {
		return must, may
	}
	for _, topic := range intentSources {
		t, has := m.terms[topic]
		atBucket := readPath{source: topic, by: byBucket}
		if has && t.end != ended {
			if t.reads() {
				must[readPath{topic, t.copied, byAgents}] = t.marks
			}
			if t.reads() && t.copied {
				must[atBucket] = t.marks
			}
			if t.table {
				must[readPath{topic, t.copied, byTable}] = t.marks
			}
		}
	}
	if !m.joined { // the role for tables trusts the invited account at once
		maps.DeleteFunc(must, func(way readPath, _ []string) bool { return way.by != byTable })
		return nil, must
	}
	if !m.reachesBucket() {
		maps.DeleteFunc(must, func(way readPath, _ []string) bool { return way.by != byAgents })
		return must, must
	}
	maps.Copy(may, must)
	for _, topic := range intentSources {
		if m.has(func(t topicTerm) bool { return t.copied }) {
			may[readPath{source: topic, by: byBucket}] = m.everCopied
		}
	}
	return must, may
}

// writable returns the sorted topics that the partner must be able to write. It may write no other.
func (m intent) writable() (topics []string) {
	for topic, t := range m.terms {
		if t.write && t.end != ended && m.joined && !m.revoked {
			topics = append(topics, topic)
		}
	}
	slices.Sort(topics)
	return topics
}

// standsStill reports whether the copy of a topic must get no records, because the partner's access to it has ended.
func (m intent) standsStill(topic string) bool {
	t := m.terms[topic]
	return t.copied && (t.end == ended || m.revoked)
}
