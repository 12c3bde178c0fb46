package sim

import (
	"context"
	"slices"
	"strings"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/jobs"
)

// tablesSource gives the worker of an agent tasks for tables too.
type tablesSource struct{ *jobsAgent }

var _ jobs.TableSource = tablesSource{}

// LeaseTables implements jobs.TableSource.
func (k tablesSource) LeaseTables(ctx context.Context) (table.Task, error) {
	var task table.Task
	session := k.session
	err := k.ask(ctx, func(n *node, done func()) {
		share := n.state.NextTables(session, n.clock.Now(), table.Version)
		if share == "" {
			done()
			return
		}
		lease := &controlpb.LeaseTaskCommand{Session: session, Kind: controlpb.TaskKind_TASK_KIND_TABLES, Share: share}
		n.propose(&controlpb.Command{Op: &controlpb.Command_LeaseTask{LeaseTask: lease}}, func(r state.Result) {
			var err error
			if task, err = n.state.TablesTask(session, r.Task.Number, table.Version); err != nil {
				k.w.violated("the work of task %d: %v", r.Task.Number, err)
			}
			reach := reachOfWorker(n.state, session, share)
			for i := range task.Tables {
				for j := range task.Tables[i].Plans {
					plan := &task.Tables[i].Plans[j]
					plan.Locations = withKeys(reach, plan.Locations)
				}
			}
			done()
		})
	})
	if err != nil {
		return table.Task{}, err
	}
	return task, nil
}

// FinishTables implements jobs.TableSource. A copy of the call may arrive much later.
func (k tablesSource) FinishTables(ctx context.Context, task uint64, results []table.Result) (over bool, refused []uint64, err error) {
	if slices.ContainsFunc(results, func(r table.Result) bool { return strings.Contains(r.Fault, "too old to store files") }) {
		k.w.saw("table task too old")
	}
	finish := &controlpb.TablesCommand{Op: &controlpb.TablesCommand_Finish{Finish: controlpb.EncodeTableResults(k.session, task, results)}}
	send := func(n *node, done func()) {
		n.propose(&controlpb.Command{Op: &controlpb.Command_Tables{Tables: finish}}, func(r state.Result) { over = r.LeaseOver; done() })
	}
	if k.w.chance(0.2) {
		k.w.after(k.w.between(0, tablesFaults/2), "late copy", func() {
			if n := k.w.control.reached(nil); n != nil {
				send(n, func() {})
			}
		})
	}
	err = k.ask(ctx, send)
	return over, nil, err
}
