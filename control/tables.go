package control

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// tableCatalog holds the Iceberg tables of topics. A table is hidden while its topic is deleted, and dropped when the topic is purged. A
// dropped table stays in the state until a worker has deleted its files a second time, a day later, to catch files that arrived late.
type tableCatalog struct {
	byNumber cow.Map[uint64, *controlpb.Table] // the values are immutable
	last     uint64                            // the last number given to a table

	// These fields are derived from byNumber.
	byTopic map[topic.ID]uint64 // the number of each topic's table, except dropped tables
	byShare base.Counts

	watch func(before, after *controlpb.Table) // see State.WatchObjects; nil: nobody does
}

// The limits on tables. Tables that were dropped within the last day still count.
const (
	MaxTables        = 2000
	MaxTablesOfShare = 250
	// maxTableRetention keeps a table's retention within the range of a time.Duration.
	maxTableRetention = 200 * 365 * 24 * 60 * base.Minute
)

func newTableCatalog() tableCatalog {
	return tableCatalog{byTopic: map[topic.ID]uint64{}, byShare: base.Counts{}}
}

// put adds or replaces a table.
func (tc *tableCatalog) put(t *controlpb.Table) {
	before, replaced := tc.byNumber.Set(t.GetNumber(), t)
	if !replaced {
		tc.byShare.Add(t.GetShare(), 1)
	}
	if tc.watch != nil {
		tc.watch(before, t)
	}
	if id := topic.ID(t.GetTopicId()); t.GetDropped() == 0 {
		tc.byTopic[id] = t.GetNumber()
	} else if tc.byTopic[id] == t.GetNumber() {
		delete(tc.byTopic, id)
	}
}

func (tc *tableCatalog) remove(t *controlpb.Table) {
	tc.byNumber.Delete(t.GetNumber())
	tc.byShare.Add(t.GetShare(), -1)
	if id := topic.ID(t.GetTopicId()); tc.byTopic[id] == t.GetNumber() {
		delete(tc.byTopic, id)
	}
}

// of returns the table of a topic, or nil.
func (tc *tableCatalog) of(id topic.ID) *controlpb.Table {
	t, _ := tc.byNumber.Get(tc.byTopic[id])
	return t
}

// ofShare returns the tables of a share, including dropped ones.
func (tc *tableCatalog) ofShare(share string) (all []*controlpb.Table) {
	tc.byNumber.Scan(func(_ uint64, t *controlpb.Table) bool {
		if t.GetShare() == share {
			all = append(all, t)
		}
		return true
	})
	return all
}

// changeTables applies a TablesCommand.
func (s *State) changeTables(c *controlpb.TablesCommand, by *controlpb.Author, r *Result) {
	switch {
	case s.rules < base.TableRules:
		r.setStatus(base.Refuse(kafka.UnsupportedVersion, "a table %s", base.NeedsUpgrade))
	case c.GetFinish() != nil:
		s.finishTables(c.GetFinish(), r)
	default:
		r.setStatus(s.changeTable(c, by))
	}
}

func (s *State) changeTable(c *controlpb.TablesCommand, by *controlpb.Author) base.Status {
	change := c.GetChange()
	entry, ok := s.topics.byName.Get(change.GetTopic())
	if !ok {
		return base.Refuse(kafka.UnknownTopicOrPartition, "there is no topic %.250q", change.GetTopic())
	}
	have := s.tables.of(entry.topic.ID)
	var detail string
	switch {
	case change.GetCreate() != nil:
		if len(c.GetUuid()) != 16 {
			return base.Status{Code: kafka.InvalidRequest}
		}
		if why := s.checkNewTable(entry.topic, change.GetCreate()); why.Code != 0 {
			return why
		}
		s.addTable(entry, s.withLayout(change.GetCreate(), table.Standard), c.GetUuid())
		detail = "create table %s: " + s.describeTableSettings(change.GetCreate())
	case have == nil:
		return base.Refuse(kafka.UnknownTopicOrPartition, "topic %s has no table: isthmus table create %[1]s creates one", entry.topic.Name)
	case change.GetAlter() != nil:
		if why := s.checkNewSettings(change.GetAlter()); why.Code != 0 {
			return why
		}
		have = proto.CloneOf(have)
		// Setting Backlog makes a worker write the table at once, so that new columns appear even if no new record arrives.
		settings := s.withLayout(change.GetAlter(), have.GetSettings().GetLayout())
		s.noteNewTypes(settings, have.GetSettings())
		have.Settings, have.Backlog = settings, true
		s.tables.put(have)
		detail = "alter table %s: " + s.describeTableSettings(change.GetAlter())
	case change.GetDelete():
		s.dropTable(entry.topic.ID)
		detail = "delete table %s"
	default:
		return base.Status{Code: kafka.InvalidRequest}
	}
	e := access.TopicEvent(cmp.Or(by, &controlpb.Author{Identity: c.GetIdentity()}), &entry.topic, fmt.Sprintf(detail, entry.topic.Name))
	e.Kind = access.AuditChange
	s.access.Record(e)
	return base.Status{}
}

// withLayout returns a copy of a table's settings. If they name no layout, the copy gets the given one, from LayoutRules on. A layout
// (standard, nested or classic) decides the names and types of new columns.
func (s *State) withLayout(x *controlpb.TableSettings, layout string) *controlpb.TableSettings {
	if x = proto.CloneOf(x); s.rules >= base.LayoutRules {
		x.Layout = cmp.Or(x.GetLayout(), layout)
	}
	return x
}

// noteNewTypes tells the types that are chosen now from those of version 0.6, which may have further columns.
func (s *State) noteNewTypes(x, before *controlpb.TableSettings) {
	if s.rules < base.TableHoldRules {
		return
	}
	for _, c := range x.GetColumns() {
		c.Converts = !slices.ContainsFunc(before.GetColumns(), func(old *controlpb.TableColumn) bool {
			return !old.GetConverts() && old.GetSource() == c.GetSource() && old.GetType() == c.GetType()
		})
	}
}

// describeTableSettings describes valid settings for the audit. Its text is part of the replicated state and must not change.
func (s *State) describeTableSettings(x *controlpb.TableSettings) string {
	text := fmt.Sprintf("format %s, freshness %d ms, retention %d ms, %d chosen columns", x.GetFormat(), x.GetFreshnessMs(), x.GetRetentionMs(), len(x.GetColumns()))
	if s.rules >= base.LayoutRules && x.GetLayout() != "" {
		text += ", layout " + x.GetLayout()
	}
	return text
}

// CheckTable returns why a topic can't get a table with the settings, or why its table can't change to them. The topic need not exist yet.
func (s *State) CheckTable(t topic.Topic, settings *controlpb.TableSettings) (code int16, reason string) {
	var why base.Status
	switch {
	case s.rules < base.TableRules:
		why = base.Refuse(kafka.InvalidConfig, "a table %s", base.NeedsUpgrade)
	case s.rules < base.LayoutRules && cmp.Or(settings.GetLayout(), table.Classic) != table.Classic:
		why = base.Refuse(kafka.InvalidConfig, "a layout %s", base.NeedsUpgrade)
	case s.tables.of(t.ID) != nil:
		why = s.checkNewSettings(settings)
	default:
		why = s.checkNewTable(t, settings)
	}
	return why.Code, why.Reason
}

func (s *State) checkNewTable(t topic.Topic, settings *controlpb.TableSettings) base.Status {
	name, share := t.Name, t.Share
	switch {
	case s.tables.of(t.ID) != nil:
		return base.Refuse(kafka.TopicAlreadyExists, "topic %s has a table already: isthmus table alter changes it", name)
	case strings.HasPrefix(name, "."):
		return base.Refuse(kafka.InvalidTopicException, "topic %s can't have a table, because engines take a name that begins with a dot for a hidden folder", name)
	case s.roomForTable(share).Code != 0:
		return s.roomForTable(share)
	}
	sh, _ := s.access.Share(share)
	if _, err := table.Location(sh.PB.GetBucket(), ""); err != nil {
		return base.Refuse(kafka.InvalidConfig, "%v", err)
	}
	return s.checkNewSettings(settings)
}

func (s *State) roomForTable(share string) base.Status {
	switch {
	case s.tables.byShare[share] >= MaxTablesOfShare:
		return base.Refuse(kafka.PolicyViolation, "share %s has %d tables, the most that a share can have, including those that were deleted within the last day", share, MaxTablesOfShare)
	case s.tables.byNumber.Len() >= MaxTables:
		return base.Refuse(kafka.PolicyViolation, "there are %d tables, the most that a cluster can have, including those that were deleted within the last day", MaxTables)
	}
	return base.Status{}
}

// checkNewSettings checks a table's settings. It checks the layout of the columns (standard, nested or classic) only once all control nodes
// know that setting, because older nodes accept any value.
func (s *State) checkNewSettings(x *controlpb.TableSettings) base.Status {
	if s.rules >= base.LayoutRules && !slices.Contains([]string{"", table.Standard, table.Nested, table.Classic}, x.GetLayout()) {
		return base.Refuse(kafka.InvalidConfig, "layout %.40q: use standard, nested or classic", x.GetLayout())
	}
	return checkTableSettings(x)
}

// checkTableSettings checks a table's settings. For tests, it allows a freshness (the time between updates of the table) as low as a
// second. The server applies its own minimum.
func checkTableSettings(x *controlpb.TableSettings) base.Status {
	switch format := x.GetFormat(); {
	case format != table.Raw && format != table.JSON && format != table.Registry:
		return base.Refuse(kafka.InvalidConfig, "format %.40q: use raw, json or registry", format)
	case x.GetFreshnessMs() < time.Second.Milliseconds() || x.GetFreshnessMs() > table.MaxFreshness.Milliseconds():
		return base.Refuse(kafka.InvalidConfig, "the freshness must be between a minute and a day")
	case x.GetRetentionMs() < -1 || x.GetRetentionMs() > maxTableRetention:
		return base.Refuse(kafka.InvalidConfig, "the retention must be between 0 and 200 years, or forever")
	case format == table.Raw && len(x.GetColumns()) > 0:
		return base.Refuse(kafka.InvalidConfig, "a table with the format raw has no columns for fields: use json or registry")
	}
	seen := map[string]bool{}
	for _, c := range x.GetColumns() {
		if seen[c.GetSource()] {
			return base.Refuse(kafka.InvalidConfig, "field %.40q has two types", c.GetSource())
		}
		seen[c.GetSource()] = true
	}
	return checkColumns(x.GetColumns())
}

func checkColumns(columns []*controlpb.TableColumn) base.Status {
	if len(columns) > table.MaxColumns {
		return base.Refuse(kafka.InvalidConfig, "%d columns: a table has at most %d", len(columns), table.MaxColumns)
	}
	for _, c := range columns {
		switch {
		case max(len(c.GetSource()), len(c.GetName())) > table.MaxSource:
			return base.Refuse(kafka.InvalidConfig, "field %.40q has a name of more than %d bytes", c.GetSource(), table.MaxSource)
		case !table.ValidType(c.GetType()):
			return base.Refuse(kafka.InvalidConfig, "field %.40q: %.40q is no type: use %s", c.GetSource(), c.GetType(), table.Types)
		}
	}
	return base.Status{}
}

// addTable adds a table that starts at the log start of each partition.
func (s *State) addTable(entry *topicEntry, settings *controlpb.TableSettings, uuid []byte) {
	s.tables.last++
	now := s.clock.StateTime
	t := &controlpb.Table{
		Number: s.tables.last, Uuid: uuid, TopicId: entry.topic.ID[:], Topic: entry.topic.Name, Share: entry.topic.Share, Settings: settings,
		Created: now, Maintained: now, Swept: now, Backlog: true,
	}
	for _, slot := range entry.slots {
		p := s.index.partitions.At(slot)
		t.Partitions = append(t.Partitions, &controlpb.TablePartition{First: p.logStart, Next: p.logStart})
		t.CreatedLate = t.GetCreatedLate() || s.retentionDue(p, &entry.topic)
	}
	s.tables.nameTable(t)
	s.tables.put(proto.CloneOf(t))
	s.scheduleHeld(entry.topic.ID)
}

// dropTable drops the table of a topic, if it has one.
func (s *State) dropTable(id topic.ID) {
	if t := s.tables.of(id); t != nil {
		s.tables.put(&controlpb.Table{
			Number: t.GetNumber(), Uuid: t.GetUuid(), TopicId: t.GetTopicId(), Topic: t.GetTopic(), Share: t.GetShare(), Dropped: max(s.clock.StateTime, 1),
			StoresUntil: t.GetStoresUntil(),
		})
		s.scheduleHeld(id)
	}
}

// tableRestored rebuilds the table of a topic that was restored under another name. This is needed because the keys of the table's files
// contain the topic's name, and IAM policies grant access by that name.
func (s *State) tableRestored(entry *topicEntry) {
	if s.tables.of(entry.topic.ID).GetTopic() != entry.topic.Name {
		s.rebuildTable(entry, "the restored topic")
	}
}

// rebuildTable replaces a topic's table, if it has one, by a new one with the same settings. what names the topic for the audit.
func (s *State) rebuildTable(entry *topicEntry, what string) {
	t := s.tables.of(entry.topic.ID)
	if t == nil {
		return
	}
	s.dropTable(entry.topic.ID)
	uuid := sha256.Sum256(t.GetUuid())
	if why := s.checkNewTable(entry.topic, t.GetSettings()); why.Code != 0 {
		s.access.Record(&controlpb.AuditEvent{Kind: access.AuditChange, Share: t.GetShare(), Topic: entry.topic.Name, Detail: what + " has no table: " + why.Reason})
		return
	}
	s.addTable(entry, t.GetSettings(), uuid[:16])
}

// recordsDeleted applies a DeleteRecords to a topic's table, even if the table keeps rows longer than the topic does. It returns the new
// log starts of only those partitions in which the table has further rows to delete.
func (s *State) recordsDeleted(id topic.ID, starts []*controlpb.LogStart) (raised []*controlpb.LogStart) {
	t := s.tables.of(id)
	if t == nil {
		return nil
	}
	t = proto.CloneOf(t)
	for _, x := range starts {
		growTable(t, int(x.GetIndex())+1)
		if p := t.GetPartitions()[x.GetIndex()]; x.GetOffset() > p.GetDeleted() {
			p.Deleted, raised = x.GetOffset(), append(raised, x)
		}
	}
	s.tables.put(t)
	return raised
}

// growTable gives a table the partitions that its topic has gained since the table last changed.
func growTable(t *controlpb.Table, partitions int) {
	for len(t.GetPartitions()) < partitions {
		t.Partitions = append(t.Partitions, &controlpb.TablePartition{})
	}
}

// forgetShare forgets the tables of a removed share. Their files stay in the bucket, like the share's other objects.
func (tc *tableCatalog) forgetShare(share string) {
	for _, t := range tc.ofShare(share) {
		tc.remove(t)
	}
}

// ForgetGroup does nothing, because tables belong to shares, not to groups.
func (*tableCatalog) ForgetGroup(string) {}

type tablesSnapshot struct {
	byNumber *cow.Map[uint64, *controlpb.Table]
	last     uint64
}

// Since, Snapshot and Read implement base.Part.
func (*tableCatalog) Since() uint64 { return 12 }

func (tc *tableCatalog) Snapshot() func(*base.Encoder) {
	sn := tablesSnapshot{tc.byNumber.Copy(), tc.last}
	return sn.write
}

func (sn *tablesSnapshot) write(e *base.Encoder) {
	e.Uint(sn.last)
	base.WriteMessages(e, sn.byNumber, e.Uint)
}

func (tc *tableCatalog) Read(d *base.Decoder) {
	tc.last = d.Uint()
	var stored cow.Map[uint64, *controlpb.Table]
	base.ReadMessages(d, &stored, func() uint64 { return d.UpTo(tc.last, "table") })
	for number, t := range base.Each(&stored, 0) {
		if number == 0 || number != t.GetNumber() || len(t.GetUuid()) != 16 || len(t.GetTopicId()) != len(topic.ID{}) ||
			(t.GetDropped() == 0 && checkTableSettings(t.GetSettings()).Code != 0) {
			d.Fail("table %d is invalid", number)
			return
		}
		tc.put(t)
	}
}
