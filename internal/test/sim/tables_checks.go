package sim

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// tablesChecks reads each table after each task, as an engine would, and compares it with what was placed.
type tablesChecks struct {
	t             *tables
	w             *World
	log           map[topic.Partition][]tableRecord // by offset
	placedAt      map[topic.Partition][]int64       // state time, by offset
	starts        map[topic.Partition]int64         // the log starts after the last command
	deleted       map[topic.Partition]int64         // by DeleteRecords
	files         map[string][]tableRow             // by key; files never change
	had           map[uint64]map[tableRow]bool      // by table: its rows after the last task
	queued        map[string]bool                   // TABLE/NAME of the files that were queued for deletion
	session, task uint64                            // of the last lease for tables
}

// tableRecord is what is at an offset.
type tableRecord struct {
	value string // as the table should show it
	open  bool   // in a transaction that has not ended
	row   bool   // it is committed, and no marker
}

type tableRow struct {
	partition int32
	offset    int64
	value     string
}

func newTablesChecks(t *tables) *tablesChecks {
	return &tablesChecks{
		t: t, w: t.w, log: map[topic.Partition][]tableRecord{}, deleted: map[topic.Partition]int64{}, files: map[string][]tableRow{}, had: map[uint64]map[tableRow]bool{},
		queued: map[string]bool{}, placedAt: map[topic.Partition][]int64{}, starts: map[topic.Partition]int64{},
	}
}

func (k *tablesChecks) applied(s *state.State, c *controlpb.Command, r state.Result) {
	for _, e := range r.Events {
		for i := range e.Locations {
			l := &e.Locations[i]
			for k.placed(l); len(k.placedAt[l.Partition]) < len(k.log[l.Partition]); {
				k.placedAt[l.Partition] = append(k.placedAt[l.Partition], s.Time())
			}
		}
	}
	defer k.checkRetention(s)
	switch d := c.GetDeleteRecords(); {
	case d != nil:
		for _, x := range k.w.checkTrims(s, d, r) {
			k.deleted[x.partition] = max(k.deleted[x.partition], int64(x.asked))
		}
	case len(c.GetFinishTask().GetPartitions()) > 0 && !r.LeaseOver:
		k.w.saw("log compacted beside a table")
	case r.Task.Kind == controlpb.TaskKind_TASK_KIND_TABLES:
		if _, running := s.Leased(k.session, k.task); running {
			k.w.violated("I8: task %d begins while task %d writes the same tables, so a sweep could take its files for garbage", r.Task.Number, k.task)
		}
		k.session, k.task = c.GetLeaseTask().GetSession(), r.Task.Number
	case c.GetTables().GetFinish() == nil:
	case r.LeaseOver:
		k.w.saw("late table result refused")
	default:
		for _, t := range s.Tables() {
			k.compare(s, t)
			k.checkGarbage(t)
		}
	}
}

func (k *tablesChecks) placed(l *segment.Location) {
	log := k.log[l.Partition]
	if l.Marker.Kind != segment.NoMarker { // there is one transactional producer
		for i := range log {
			if log[i].open {
				log[i].open, log[i].row = false, l.Marker.Kind == segment.Committed
			}
		}
		k.log[l.Partition] = append(log, tableRecord{})
		return
	}
	for rest := k.w.bytesAt(k.w.bucket.objects[segment.Key(clusterName, l.Object)], l); len(rest) > 0; {
		b, more, err := record.Split(rest)
		if rest = more; err != nil {
			k.w.violated("I3: bytes of %s: %v", l.Object.ID, err)
			return
		}
		for r, err := range record.Records(b, 1<<20) {
			if err != nil {
				k.w.violated("I3: a record of %s: %v", l.Object.ID, err)
			}
			value := string(r.Value)
			if n, isJSON := strings.CutPrefix(value, `{"n": `); isJSON && l.Partition.Topic == ordersID {
				value, _, _ = strings.Cut(strings.ReplaceAll(n, `"`, ""), ",")
			}
			log = append(log, tableRecord{value: value, open: b.IsTransactional(), row: !b.IsTransactional()})
		}
	}
	k.log[l.Partition] = log
}

// checkRetention checks that a record which the table lacks is removed only by a trim, or after retention has waited for the table.
func (k *tablesChecks) checkRetention(s *state.State) {
	x, _ := s.TopicByID(ordersID)
	t := s.TableOf(ordersID)
	for i := range x.Partitions {
		p, next := topic.Partition{Topic: ordersID, Index: i}, int64(0)
		if int(i) < len(t.GetPartitions()) {
			next = t.GetPartitions()[i].GetNext()
		}
		start := int64(startOf(s, p))
		if t != nil && start > max(k.starts[p], next, k.deleted[p]) {
			from := k.placedAt[p][start-1] + ordersRetention.Milliseconds()
			if !t.GetCreatedLate() { // such a table doesn't renew the hold
				from = max(from, t.GetCreated())
			}
			if until := from + tableWait.Milliseconds(); s.Time() < until {
				k.w.violated("I13: retention has removed offset %d of partition %d, which the table lacks, %d ms early", start-1, i, until-s.Time())
			}
		}
		k.starts[p] = start
	}
}

// lake reads the bucket without delays and faults.
type lake struct {
	objstore.Putter // nil: the checks store nothing
	objects         map[string][]byte
}

// GetRange implements objstore.Getter for whole objects.
func (l lake) GetRange(_ context.Context, key string, _, _ int64) ([]byte, error) {
	body, there := l.objects[key]
	if !there {
		return nil, objstore.ErrNotFound
	}
	return body, nil
}

func (b *bucket) openTable(t *controlpb.Table) (*iceberg.Place, *iceberg.Table, error) {
	prefix := table.Prefix(clusterName, t.GetShare(), t.GetTopic(), [16]byte(t.GetUuid()))
	place := &iceberg.Place{Store: lake{objects: b.objects}, Prefix: prefix, URL: "gs://lake/" + strings.TrimSuffix(prefix, "/")}
	opened, err := iceberg.Open(context.Background(), place, t.GetCommit().GetPointer())
	return place, opened, err
}

// rows returns the rows of a table.
func (k *tablesChecks) rows(t *controlpb.Table) (all []tableRow, err error) {
	place, opened, err := k.w.bucket.openTable(t)
	if err != nil {
		return nil, err
	}
	files, err := opened.Files(context.Background())
	schema := opened.Schema()
	if slices.ContainsFunc(schema, func(c iceberg.Column) bool { return c.Name == "n__long" }) {
		k.w.saw("column promoted")
	}
	for i := 0; err == nil && i < len(files); i++ {
		key := place.Prefix + files[i].Name
		if k.files[key] == nil || k.w.bucket.objects[key] == nil {
			err = place.EachRow(context.Background(), &files[i], schema, func(r *iceberg.Row) error {
				row := tableRow{r.Partition, r.Offset, string(r.Value)}
				if r.Value == nil {
					row.value = numberOf(schema, r)
				}
				k.files[key] = append(k.files[key], row)
				return nil
			})
		}
		all = append(all, k.files[key]...)
	}
	return all, err
}

// numberOf returns the field n of a row. The column with that name must have all its values.
func numberOf(schema iceberg.Schema, r *iceberg.Row) string {
	for i, c := range schema {
		if c.Name == "n" && !r.Fields[i].IsNull() {
			return r.Fields[i].String()
		}
	}
	return ""
}

// checkGarbage checks that no snapshot needs a file that has just been queued for deletion.
func (k *tablesChecks) checkGarbage(t *controlpb.Table) {
	var needed map[string]bool
	for _, g := range t.GetGarbage() {
		for _, name := range g.GetNames() {
			key := fmt.Sprint(t.GetNumber(), "/", name)
			if k.queued[key] || t.GetCommit() == nil {
				continue
			}
			if k.queued[key] = true; needed == nil {
				var err error
				if _, needed, err = k.referenced(t); err != nil {
					k.w.violated("I8: a snapshot of table %s can't be read: %v", t.GetTopic(), err)
					return
				}
			}
			if needed[name] {
				k.w.violated("I8: table %s will delete %s, which a snapshot needs", t.GetTopic(), name)
			}
		}
	}
}

// referenced returns the prefix of a table's keys, and the names of the files that its snapshots need.
func (k *tablesChecks) referenced(t *controlpb.Table) (prefix string, names map[string]bool, err error) {
	place, opened, err := k.w.bucket.openTable(t)
	if err == nil {
		names, err = opened.Referenced(context.Background())
	}
	return place.Prefix, names, err
}

// compare checks that a table has each committed record between its first and next offsets exactly once, and nothing else after them.
func (k *tablesChecks) compare(s *state.State, t *controlpb.Table) {
	var rows []tableRow
	if t.GetCommit() != nil {
		var err error
		if rows, err = k.rows(t); err != nil || int64(len(rows)) != t.GetCommit().GetRows() {
			k.w.violated("table %s should have %d rows, and has %d: %v", t.GetTopic(), t.GetCommit().GetRows(), len(rows), err)
			return
		}
	}
	id, has := topic.ID(t.GetTopicId()), map[tableRow]bool{}
	for _, row := range rows {
		log, p := k.log[topic.Partition{Topic: id, Index: row.partition}], t.GetPartitions()[row.partition]
		switch {
		case has[row]:
			k.w.violated("table %s has %v twice", t.GetTopic(), row)
		case row.offset >= p.GetNext() || row.offset < p.GetErased():
			k.w.violated("table %s has %v, outside of %v", t.GetTopic(), row, p)
		case log[row.offset] != tableRecord{value: row.value, row: true}:
			k.w.violated("table %s has %v, where the topic has %+v", t.GetTopic(), row, log[row.offset])
		}
		has[row] = true
	}
	for i, p := range t.GetPartitions() {
		at := topic.Partition{Topic: id, Index: int32(i)}
		if start := startOf(s, at); p.GetFirst() > int64(start) {
			k.w.violated("table %s begins at %d, and partition %d at %d", t.GetTopic(), p.GetFirst(), i, start)
		}
		for offset := p.GetFirst(); offset < p.GetNext(); offset++ {
			if r := k.log[at][offset]; r.open || (r.row && !has[tableRow{at.Index, offset, r.value}]) {
				k.w.violated("table %s lacks offset %d of partition %d, which is %+v", t.GetTopic(), offset, i, r)
			} else if !r.row && r.value != "" {
				k.w.saw("aborted record left out of a table")
			}
		}
		if p.GetMissed() > 0 {
			k.w.saw("table missed records")
		}
	}
	k.kept(t, has)
}

// kept checks that a table that keeps its rows forever loses only those that DeleteRecords has removed.
func (k *tablesChecks) kept(t *controlpb.Table, has map[tableRow]bool) {
	lost := 0
	for row := range k.had[t.GetNumber()] {
		switch {
		case has[row]:
		case row.offset < k.deleted[topic.Partition{Topic: topic.ID(t.GetTopicId()), Index: row.partition}]:
			k.w.saw("row deleted")
		case k.t.retention == table.Forever:
			lost++
		default:
			k.w.saw("row expired")
		}
	}
	if k.had[t.GetNumber()] = has; lost > 0 {
		k.w.violated("table %s should keep its rows, and has lost %d", t.GetTopic(), lost)
	}
}

// query takes the pointer of a table now and then, and reads it a little later. Its files must still be there, even if the table has
// been deleted. The time of the state decides, because hours may pass at once.
func (k *tablesChecks) query() {
	w := k.w
	w.after(w.between(time.Second, 4*time.Second), "query", func() {
		if w.quiet {
			return
		}
		k.query()
		if !w.control.current() {
			return
		}
		s := w.control.latestState()
		began, all := s.Time(), s.Tables()
		if len(all) == 0 {
			return
		}
		t := all[w.rng.IntN(len(all))]
		w.after(w.between(0, 8*time.Second), "query reads", func() {
			if t.GetCommit() == nil || !w.control.current() || w.control.latestState().Time()-began >= w.control.limits.DeletionDelay.Milliseconds() {
				return
			}
			if _, err := k.rows(t); err != nil {
				w.violated("I7: a query of table %s fails: %v", t.GetTopic(), err)
			}
		})
	})
}

// lacking describes a table that doesn't have all stable records yet, or still has deleted ones.
func (k *tablesChecks) lacking() string {
	s := k.w.control.latestState()
	for _, t := range s.Tables() {
		if t.GetCommit() == nil || t.GetFault() != "" {
			return fmt.Sprintf("table %s is not written: %s", t.GetTopic(), t.GetFault())
		}
		x, _ := s.TopicByID(topic.ID(t.GetTopicId()))
		for i := range x.Partitions {
			p, next := topic.Partition{Topic: x.ID, Index: i}, int64(0)
			if int(i) < len(t.GetPartitions()) {
				next = t.GetPartitions()[i].GetNext()
			}
			if stable := s.Plan(p, startOf(s, p), 1).LastStable; next < int64(stable) {
				return fmt.Sprintf("table %s is at %d of %d in partition %d", t.GetTopic(), next, stable, i)
			}
			// An open transaction keeps the table from the end. A merged index entry expires with its newest record, so the oldest stays longer.
			placed, hasAll := k.placedAt[p][startOf(s, p):], next == int64(len(k.log[p]))
			if x.ID == ordersID && hasAll && len(placed) > 0 && s.Time()-placed[0] > 2*ordersRetention.Milliseconds() {
				return fmt.Sprintf("partition %d keeps expired records that its table has", i)
			}
		}
		for row := range k.had[t.GetNumber()] {
			if row.offset < k.deleted[topic.Partition{Topic: x.ID, Index: row.partition}] {
				return fmt.Sprintf("table %s has deleted records", t.GetTopic())
			}
		}
	}
	return ""
}

// leftOver describes a difference between the files in the bucket and those that the snapshots need.
func (k *tablesChecks) leftOver() string {
	needed := map[string]bool{}
	for _, t := range k.w.control.latestState().Tables() {
		prefix, names, err := k.referenced(t)
		if err != nil {
			return fmt.Sprintf("a snapshot of table %s can't be read: %v", t.GetTopic(), err)
		}
		for name := range names {
			needed[prefix+name] = true
		}
	}
	for _, file := range k.w.bucket.list(table.SharePrefix(clusterName, tableShare), "") {
		if !needed[file.Key] {
			return file.Key + " is garbage, but is never deleted"
		}
		delete(needed, file.Key)
	}
	if len(needed) > 0 {
		return "a snapshot lacks " + slices.Min(slices.Collect(maps.Keys(needed)))
	}
	return ""
}
