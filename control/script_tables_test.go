package control

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Commands of scripts for tables:
//
//	table    create|alter|delete TOPIC [format=json] [freshness=60000] [retention=0] [columns=(FIELD:TYPE …)] [layout=]
//	tables                         prints all, and the warnings about them
//	work     [s=1] [version=2] [layouts]  leases the tables that are due, and prints their work
//	written  TOPIC [task=] [s=1]   reports for a table of the last task, or of another one:
//	         [pointer=NAME] [next=(…)] [from=NAME] [garbage=(…)] [deleted=N] [fault=] [backlog] [maintained] [swept] [purged] [erased]
//	         [rows=N] [errors=N] [types=(…)] [files=N], which adds so many files to the garbage
func (w *script) tableSteps() map[string]func(*args) string {
	return map[string]func(*args) string{"table": w.changeTable, "tables": w.showTables, "work": w.leaseTables, "written": w.finishTables}
}

func (w *script) changeTable(a *args) string {
	settings := &controlpb.TableSettings{Format: a.text("format", table.JSON), FreshnessMs: a.num("freshness", 60_000), RetentionMs: a.num("retention", 0), Layout: a.text("layout", "")}
	for _, c := range a.list("columns") {
		source, kind, _ := strings.Cut(c, ":")
		settings.Columns = append(settings.Columns, &controlpb.TableColumn{Source: source, Type: kind})
	}
	change := &controlpb.ChangeTableRequest{Topic: a.words[1], Change: &controlpb.ChangeTableRequest_Delete{Delete: true}}
	switch a.words[0] {
	case "create":
		change.Change = &controlpb.ChangeTableRequest_Create{Create: settings}
	case "alter":
		change.Change = &controlpb.ChangeTableRequest_Alter{Alter: settings}
	}
	w.nextID++
	uuid := [16]byte{w.nextID}
	return answerText(w.apply(&controlpb.Command{Op: &controlpb.Command_Tables{Tables: &controlpb.TablesCommand{
		Op: &controlpb.TablesCommand_Change{Change: change}, Identity: "root", Uuid: uuid[:],
	}}}))
}

func (w *script) showTables(a *args) string {
	all, err := w.s.TableStatuses(w.s.Tables(), true, w.now)
	if err != nil {
		a.d.Fatalf(a.t, "%v", err)
	}
	var b strings.Builder
	for _, x := range all {
		t := x.GetTable()
		fmt.Fprintf(&b, "%s %x at %q,", t.GetTopic(), t.GetUuid()[:1], t.GetCommit().GetPointer())
		for _, p := range t.GetPartitions() {
			fmt.Fprintf(&b, " [%d,%d)", p.GetFirst(), p.GetNext())
		}
		fmt.Fprintf(&b, ", %d wait for %s\n", x.GetWaiting(), time.Duration(x.GetWaitingMs())*time.Millisecond)
	}
	for _, text := range w.s.TableWarnings(w.now) {
		fmt.Fprintln(&b, "warning:", text)
	}
	return b.String()
}

func (w *script) leaseTables(a *args) string {
	session := w.session(a, 1)
	version := int32(a.num("version", table.Version))
	share := w.s.NextTables(session, w.now, version)
	if share == "" {
		return "nothing\n"
	}
	r := w.apply(&controlpb.Command{Op: &controlpb.Command_LeaseTask{LeaseTask: &controlpb.LeaseTaskCommand{Session: session, Kind: controlpb.TaskKind_TASK_KIND_TABLES, Share: share}}})
	task, err := w.s.TablesTask(session, r.Task.Number, version)
	if err != nil {
		a.d.Fatalf(a.t, "%v", err)
	}
	w.tasks, w.tableTasks = append(w.tasks, task.Number), append(w.tableTasks, task)
	out := fmt.Sprintf("task %d\n", len(w.tasks))
	for i := range task.Tables {
		x := &task.Tables[i]
		out += "  " + x.Topic
		for p, plan := range x.Plans {
			if n := len(plan.Locations); n > 0 {
				out += fmt.Sprintf(" %d:[%d,%d)", p, plan.Locations[0].Base, plan.Locations[n-1].End())
			}
		}
		if a.is("layouts") {
			out += fmt.Sprintf(" layout %q", x.Settings.Layout)
		}
		for k, due := range []bool{x.Maintain, x.Sweep, x.Purge, x.WithoutRegistry} {
			if due {
				out += []string{" maintain", " sweep", " purge", " without the registry"}[k]
			}
		}
		if len(x.Delete) > 10 {
			out += fmt.Sprintf(" delete %d files", len(x.Delete))
		} else if len(x.Delete) > 0 {
			out += fmt.Sprint(" delete ", x.Delete)
		}
		out += "\n"
	}
	return out
}

func (w *script) finishTables(a *args) string {
	number := w.tasks[a.num("task", int64(len(w.tasks)))-1]
	task := w.tableTasks[slices.IndexFunc(w.tableTasks, func(t table.Task) bool { return t.Number == number })]
	at := slices.IndexFunc(task.Tables, func(x table.Work) bool { return x.Topic == a.words[0] })
	if at < 0 {
		a.d.Fatalf(a.t, "the task has no table %s", a.words[0])
	}
	x := &task.Tables[at]
	r := table.Result{
		Number: x.Number, FromPointer: a.text("from", x.Pointer), Partitions: slices.Clone(x.Partitions), Garbage: a.list("garbage"), Deleted: int(a.num("deleted", 0)),
		Fault: a.text("fault", ""), Backlog: a.is("backlog"), Maintained: a.is("maintained"), Swept: a.is("swept"), Purged: a.is("purged"),
	}
	for i, p := range x.Partitions {
		if r.FromNext = append(r.FromNext, p.Next); a.is("erased") {
			r.Partitions[i].Erased, r.Partitions[i].First = p.Deleted, max(p.First, p.Deleted)
		}
	}
	for i := range a.num("files", 0) {
		r.Garbage = append(r.Garbage, fmt.Sprint("data/", i))
	}
	for i, next := range a.list("next") {
		r.Partitions[i].Next = topic.Offset(a.number(next))
	}
	if pointer := a.text("pointer", ""); pointer != "" {
		r.Commit = &table.Commit{Pointer: pointer, Rows: a.num("rows", 0), Errors: a.num("errors", 0)}
		for _, kind := range a.list("types") {
			r.Commit.Columns = append(r.Commit.Columns, table.Column{Name: "c", Type: kind})
		}
	}
	got := w.apply(&controlpb.Command{Op: &controlpb.Command_Tables{Tables: &controlpb.TablesCommand{
		Op: &controlpb.TablesCommand_Finish{Finish: controlpb.EncodeTableResults(w.session(a, 1), number, []table.Result{r})},
	}}})
	if got.LeaseOver {
		return "too late\n"
	}
	return code(got.Codes[0])
}

// tables generates a change of a table, a lease, or a result that is often wrong.
func (c *generator) tables(s *State, cmd *controlpb.Command) {
	settings := &controlpb.TableSettings{Format: c.one(table.JSON, table.Raw, "xml"), FreshnessMs: int64(c.n(5)) * 30_000, RetentionMs: int64(c.n(4)) - 2}
	settings.Layout = c.one("", "", table.Classic, table.Nested, "round")
	change := &controlpb.ChangeTableRequest{Topic: c.one("t1", "t.2", "t_2", "t4", "t9"), Change: &controlpb.ChangeTableRequest_Create{Create: settings}}
	tables := &controlpb.TablesCommand{Op: &controlpb.TablesCommand_Change{Change: change}, Uuid: slices.Repeat([]byte{byte(c.n(256))}, 16)}
	cmd.Op = &controlpb.Command_Tables{Tables: tables}
	switch all := s.tables.byNumber.Values(); {
	case len(all) == 0 || c.n(4) == 0:
	case c.n(8) == 0:
		change.Change = &controlpb.ChangeTableRequest_Alter{Alter: settings}
	case c.n(8) == 0:
		change.Change = &controlpb.ChangeTableRequest_Delete{Delete: true}
	case len(s.tasks.writingTables(0)) == 0:
		cmd.Op = &controlpb.Command_LeaseTask{LeaseTask: &controlpb.LeaseTaskCommand{Session: c.session(s), Kind: controlpb.TaskKind_TASK_KIND_TABLES, Share: all[0].GetShare()}}
	default:
		t := all[c.n(len(all))]
		r := &controlpb.TableResult{
			Number: t.GetNumber(), FromPointer: t.GetCommit().GetPointer(), Commit: &controlpb.TableCommit{Pointer: c.one("metadata/a", "metadata/b", "../c")},
			Garbage: []string{c.one("data/a", "data/b", "data/c", "/")}, Deleted: int32(c.n(4)) - 1, Fault: c.one("", "", "denied"), Purged: c.n(2) == 0,
		}
		for i := range c.n(3) {
			next := nextOffset(t, int32(i))
			r.FromNext, r.Partitions = append(r.FromNext, next), append(r.Partitions, &controlpb.TablePartition{Next: next + int64(c.n(4)) - 1, Erased: int64(c.n(9))})
		}
		s.tasks.leases.Scan(func(_ uint64, l *lease) bool {
			tables.Op = &controlpb.TablesCommand_Finish{Finish: &controlpb.FinishTablesRequest{Session: l.session, Task: l.number, Results: []*controlpb.TableResult{r}}}
			return l.kind != controlpb.TaskKind_TASK_KIND_TABLES
		})
	}
}
