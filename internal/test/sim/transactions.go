package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// transactions is a separate scenario: transactional producers of both generations of the protocol, agents that forward their
// requests, and consumers with read_committed. The state, the requests to the coordinator (package tunnel) and the fetching agents are
// real. The control plane has one log, and its leaders come and go.
type transactions struct {
	w       *World
	limits  base.Limits
	control *txnControl
	objects map[string][]byte // in the bucket
	agents  []*txnAgent
	owners  []*txnOwner
	readers []*txnReader
	worker  *txnWorker
	all     []*txn // by number
	checks  *txnChecks
	losses  *losses // nil: no object is lost
	closed  bool    // there are bindings
	tight   bool    // the index has little room from the start
	marked  bool    // requests have IDs. Those of older agents have none
	purges  bool    // librdkafka often aborts without waiting for its batches

	moreRecords int // that a batch may have, beyond three
}

const (
	txnFaults = 30 * time.Second
	txnCalm   = 40 * time.Second
	// txnLocationLife is how long an agent uses a location.
	txnLocationLife = 4 * time.Second
	// txnQuota is how long transactions may be open in runs with bindings. Some clients ask for more.
	txnQuota = 12 * time.Second
)

// runTransactions runs this scenario.
func runTransactions(seed uint64) Outcome { return newTransactions(seed, false).run() }

func newTransactions(seed uint64, lossy bool) *transactions {
	w := &World{rng: rand.New(rand.NewPCG(seed, 0x7a95ac)), seen: map[string]int{}}
	t := &transactions{w: w, objects: map[string][]byte{}, limits: base.DefaultLimits(), marked: seed%2 == 1, purges: seed%8 == 7}
	t.limits.Meta = base.Meta{Cluster: clusterName, ClusterID: "sim-cluster", Incarnation: incarnation}
	t.limits.GapPatience = 15 * time.Second
	if t.tight = w.rng.IntN(3) == 0; t.tight {
		t.limits.MaxIndexEntries = 50 + w.rng.IntN(200)
	}
	t.limits.DeletionDelay = txnLocationLife + 4*time.Second
	t.checks, t.control = newTxnChecks(t), newTxnControl(t)
	if lossy {
		t.losses = newLosses(t)
	}
	t.control.lead()
	for _, c := range t.setUp() {
		t.control.propose(c, func(r state.Result) {
			if r.Code != 0 {
				w.violated("set up: code %d, %s", r.Code, r.Reason)
			}
		})
	}
	if w.rng.IntN(3) == 0 {
		t.visit()
	}
	for i := range 2 {
		t.agents = append(t.agents, newTxnAgent(t, fmt.Sprintf("agent-%c", 'A'+i)))
	}
	for i, h := range txnHabits {
		t.owners = append(t.owners, newTxnOwner(t, i, h))
	}
	t.readers = append(t.readers, newTxnReader(t, "tailer"), newTxnReader(t, "rereader"))
	t.worker = newTxnWorker(t)
	t.runOperator(0)
	return t
}

// setUp returns the cluster's initial commands. Half of the runs have bindings and a quota for transactions.
func (t *transactions) setUp() []*controlpb.Command {
	id, share := shareTopics[0].id, shareTopics[0].share
	commands := []*controlpb.Command{
		{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: share, Bucket: "mem://"}}}},
		{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: shareTopics[0].name, Id: id[:], Partitions: txnKeyed, Share: share}}},
		{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: source.name, Id: source.id[:], Partitions: 1, Share: source.share}}},
		createCompacted(),
	}
	roles := []string{controlpb.RoleProduce, controlpb.RoleFetch, controlpb.RoleJobs}
	for _, access := range roles {
		commands = append(commands, putGrant(&controlpb.Grant{Name: access, Group: groupName, Share: share, Access: access}))
	}
	if t.closed = t.w.rng.IntN(2) == 0; t.closed {
		commands = append(commands, putBinding("keeper", ""),
			change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{
				Name: groupName, Quota: &controlpb.Quota{TransactionMs: txnQuota.Milliseconds()},
			}}}),
			change(&controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: &controlpb.Binding{
				Name: groupName, Group: groupName, Roles: roles, IdPrefixes: []string{access.AnyID},
				Match: &controlpb.Match{Method: access.MethodMTLS, Uri: "spiffe://sim/" + groupName},
			}}}))
	}
	return commands
}

func (t *transactions) run() Outcome {
	w := t.w
	t.nextFault()
	w.runUntil(txnFaults)
	w.quiet = true
	t.control.endFaults()
	w.runUntil(txnFaults + txnCalm)
	if w.violation == "" {
		t.checks.end()
	}
	t.end()
	return Outcome{Violation: w.violation, trace: w.trace, Steps: w.steps, Seen: w.seen, Digest: fmt.Sprintf("%d-%d", w.steps, len(t.all))}
}

// end stops all coroutines.
func (t *transactions) end() {
	t.control.sched.kill()
	for _, o := range t.owners {
		o.stop()
	}
	for _, r := range t.readers {
		r.sched.kill()
	}
	t.worker.sched.kill()
}

// nextFault injects faults until the quiet period starts.
func (t *transactions) nextFault() {
	w := t.w
	w.after(w.between(time.Second, 8*time.Second), "fault", func() {
		if w.quiet {
			return
		}
		switch w.rng.IntN(6) {
		case 0, 1:
			t.control.fail()
		case 2:
			t.agents[w.rng.IntN(len(t.agents))].crash()
		case 3:
			t.readers[w.rng.IntN(len(t.readers))].breakStream()
		default:
			t.owners[w.rng.IntN(len(t.owners))].crash()
		}
		t.nextFault()
	})
}

// The partitions of this scenario. The last one is the compacted topic's.
const (
	txnPartitions = 4
	txnKeyed      = txnPartitions - 1
	txnKeys       = 50
)

func txnPartition(i int) topic.Partition {
	if i == txnKeyed {
		return topic.Partition{Topic: compactedID}
	}
	return topic.Partition{Topic: shareTopics[0].id, Index: int32(i)}
}

func txnTopic(i int) string {
	if i == txnKeyed {
		return compactedName
	}
	return shareTopics[0].name
}

func txnIndex(p topic.Partition) int {
	if p.Topic == compactedID {
		return txnKeyed
	}
	return int(p.Index)
}

func txnIndexOf(name string, index int32) int {
	if name == compactedName {
		return txnKeyed
	}
	return int(index)
}
