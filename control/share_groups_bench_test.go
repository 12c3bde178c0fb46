package control

import (
	"fmt"
	"io"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// BenchmarkShareGroup measures what the leader's state machine does for a ShareFetch: four members take turns to acknowledge their records
// of one partition and acquire the next ones. "alternating" accepts and rejects records in turn, so that each is a range.
func BenchmarkShareGroup(b *testing.B) {
	for _, x := range []struct {
		records     int64
		alternating bool
	}{{1, false}, {10, false}, {500, false}, {500, true}} {
		b.Run(fmt.Sprintf("records=%d/alternating=%t", x.records, x.alternating), func(b *testing.B) {
			s, id := stateWithQueue(b)
			var held [4][]*queuepb.Acknowledgement
			calls, logged := 0, 0
			for b.Loop() {
				m := calls % len(held)
				calls++
				plan := s.PlanQueues(&queuepb.Call{
					Group: "workers", Member: fmt.Sprintf("%022d", m), Session: uint64(m + 1), Number: uint64(calls), MaxRecords: int32(x.records), MaxBytes: 50 << 20,
					Partitions: []*queuepb.Partition{{TopicId: id[:], Acquire: true, Acknowledgements: held[m]}},
				})
				command := plan.Command()
				command.Time = 1_700_000_000_000
				encoded, err := proto.Marshal(command)
				got := plan.Complete(s.Apply(command)).GetPartitions()[0].GetAcquired()
				if err != nil || len(got) != 1 || got[0].GetLast()-got[0].GetFirst()+1 != x.records {
					b.Fatalf("acquired %v: %v", got, err)
				}
				logged, held[m] = logged+len(encoded), []*queuepb.Acknowledgement{{First: got[0].GetFirst(), Last: got[0].GetLast(), Type: 1}}
				if x.alternating {
					held[m] = nil
					for at := got[0].GetFirst(); at <= got[0].GetLast(); at++ {
						held[m] = append(held[m], &queuepb.Acknowledgement{First: at, Last: at, Type: int32(1 + at%2*2)})
					}
				}
			}
			records := float64(calls) * float64(x.records)
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/records, "ns/record")
			b.ReportMetric(float64(logged)/records, "log-B/record")
			b.ReportMetric(float64(calls)/records, "commands/record")
			e := base.NewEncoder(io.Discard, 0)
			writeShareGroups(e, &s.shareGroups.byName)
			size, err := e.Close()
			if err != nil {
				b.Fatal(err)
			}
			b.ReportMetric(float64(size), "state-B")
		})
	}
}

// stateWithQueue returns a state whose share group "workers" starts in a partition with two billion records.
func stateWithQueue(b *testing.B) (*State, topic.ID) {
	s, id := NewState(testLimits()), topic.ID{15: 9}
	must := func(c *controlpb.Command) Result {
		r := s.Apply(c)
		if r.Code != 0 {
			b.Fatalf("%v: code %d, %s", c, r.Code, r.Reason)
		}
		return r
	}
	must(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: Rules}}})
	must(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "default", Bucket: "mem://"}}}})
	must(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: "jobs", Id: id[:], Partitions: 1, Share: "default"}}})
	must(configureWorkers(map[string]string{"share.auto.offset.reset": "earliest"}))
	must(forWorkers(&controlpb.ShareGroupCommand{Op: &controlpb.ShareGroupCommand_Join{Join: &controlpb.ShareGroupMember{Id: "a", TopicIds: [][]byte{id[:]}}}}))
	p := s.index.partitions.Mut(s.topics.byID[id].slots[0])
	s.append(p, extent{segment: cow.None, maxTime: noTime, empty: 2_000_000_000}) // the control plane doesn't look at records
	return s, id
}
