// Package jobs is the agent's role for work on the objects of shares. It runs in the account that owns the bucket. The
// control plane decides what is done, and leases tasks to workers:
//
//   - A deletion deletes objects that nothing refers to any more.
//   - A sweep lists all objects of a share. The control plane finds those that it does not know, and has them deleted
//     by a later task.
//   - A compaction merges small segments into a large one.
//   - A check looks for the objects that agents have just committed, and reports those that are missing or too short.
//
// A worker has one compaction, one check and one other task at a time.
//
// A worker deletes only what a task names. It never deletes what it has stored itself: its result may have been applied
// and only the answer lost.
//
// It deletes nothing below a prefix that does not have the marker of its cluster (see marker). Jobs yield to clients:
// they send few requests at a time while clients use the agent, and fewer while the bucket throttles.
//
// If a task fails, the log names the share and the object. The worker leaves that share alone for a while, and goes on
// with the others.
//
// Metrics:
//
//	isthmus_jobs_tasks_total{kind,result}    tasks that ended
//	isthmus_jobs_task_seconds{kind}          how long they took
//	isthmus_jobs_deleted_total               objects deleted
//	isthmus_jobs_listed_total                objects found by sweeps
//	isthmus_jobs_checked_total{result}       objects that checks have looked for
//	isthmus_jobs_compacted_bytes_total       bytes of the segments that compactions have stored
//	isthmus_jobs_damaged_total               places of damaged segments that compactions have found
//	isthmus_jobs_refused_total               extents of compactions that were not used, because the index had changed
package jobs
