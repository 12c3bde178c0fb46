// Package standby keeps a copy of a whole cluster in a second bucket: its journal, and every object that this copy of the journal names.
// docs/architecture/standby.md explains how.
//
// It promises:
//
//   - The copy's journal ends only at entries after which all objects of the state are in the second bucket (I23). The exceptions are
//     objects that the active bucket lacks too, or that a bucket keeps refusing, and reports name them.
//   - It deletes only what no later state of the incarnation can name, and only after the copy's journal says so. Before each round of
//     deletions it checks that the bucket is still claimed as that incarnation's copy.
//   - In the active bucket it deletes only its reports, and what is left from that bucket's time as a copy.
//   - What a failover has left behind stays until its late records are settled, and the copy knows that.
//   - It stores nothing locally. Any number of processes may run, be frozen or be killed.
//
// All waiting goes through [sched.Sched], so that the simulation can run it.
//
// Metrics:
//
//	isthmus_standby_lag_seconds             time since the copy last had all that the active bucket's journal had
//	isthmus_standby_faults                  reasons for which the copy doesn't advance, or lacks something
//	isthmus_standby_copied_bytes_total      bytes of segments and other files that were copied
//	isthmus_standby_objects_total{result}   objects: copied, deleted, or damaged in the active bucket and copied as they are
package standby
