package produce

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/alias"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A stopping agent periodically redirects clients, and stores the batches that arrive in between.
func TestRedirect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		defer r.stop()
		quiet := r.handler.Redirect(func(p topic.Partition) (Leader, bool) {
			return Leader{NodeID: 7, Host: "other", Port: 9092, Zone: "b", Epoch: 3}, p.Index != 3
		})
		ask := func(acks int16) *kmsg.ProduceResponse {
			req := request(acks, part{"events", 0, batchOf(1)}, part{"events", 1, batchOf(1)}, part{"events", 3, batchOf(1)})
			req.Version = 10 // the first with these hints
			res, _ := (<-r.serve(req)).Body.(*kmsg.ProduceResponse)
			return res
		}

		res := ask(-1)
		for i, want := range []int16{kafka.NotLeaderForPartition, kafka.NotLeaderForPartition, 0} {
			p := res.Topics[0].Partitions[i]
			if p.ErrorCode != want || (want != 0 && (p.CurrentLeader.LeaderID != 7 || p.CurrentLeader.LeaderEpoch != 3)) {
				t.Errorf("partition %d: code %d, leader %+v", p.Partition, p.ErrorCode, p.CurrentLeader)
			}
		}
		if len(res.Brokers) != 1 || res.Brokers[0].NodeID != 7 || res.Brokers[0].Host != "other" || res.Brokers[0].Port != 9092 || *res.Brokers[0].Rack != "b" {
			t.Errorf("brokers %+v", res.Brokers)
		}

		time.Sleep(redirectFor)
		for _, p := range ask(-1).Topics[0].Partitions {
			if p.ErrorCode != 0 {
				t.Errorf("partition %d isn't served in between: code %d", p.Partition, p.ErrorCode)
			}
		}
		time.Sleep(5 * time.Second)
		if got := quiet(); got < 5*time.Second || got > 6*time.Second {
			t.Errorf("quiet for %v after 5 s without a request", got)
		}
	})
}

// Without an answer, a client wouldn't learn that its records weren't accepted.
func TestRedirectSkipsAcksZero(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		defer r.stop()
		r.handler.Redirect(func(topic.Partition) (Leader, bool) { return Leader{NodeID: 7}, true })
		if reply := <-r.serve(request(0, part{"events", 0, batchOf(1)})); reply.Close {
			t.Errorf("reply %+v", reply)
		}
		time.Sleep(time.Second)
		r.seq.mu.Lock()
		defer r.seq.mu.Unlock()
		if got := r.seq.ends[topic.Partition{Topic: topic.ID{1}}]; got != 1 {
			t.Errorf("%d records are stored, want 1", got)
		}
	})
}

// A hint names the alias that Metadata has. Partitions that don't exist get no hint.
func TestRedirectNamesAliases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		defer r.stop()
		synctest.Wait()
		r.runner.deps.Aliases = func(_, clientID string) *alias.View {
			return alias.NewView(alias.Asked(clientID+",connections=2"), []int32{7})
		}
		r.handler.Redirect(func(topic.Partition) (Leader, bool) { return Leader{NodeID: 7, Host: "other"}, true })
		var parts []part
		for _, index := range []int32{2, 1, 0, 1<<31 - 1, -1} {
			parts = append(parts, part{"events", index, batchOf(1)})
		}
		req := request(-1, parts...)
		req.Version = 10
		res := (<-r.serve(req)).Body.(*kmsg.ProduceResponse)
		for i, want := range []int32{7 + 1<<24, 7, 7 + 1<<24, -1, -1} {
			p := res.Topics[0].Partitions[i]
			if p.CurrentLeader.LeaderID != want || (want < 0) != (p.ErrorCode == kafka.UnknownTopicOrPartition) {
				t.Errorf("partition %d: code %d, leader %d, want %d", p.Partition, p.ErrorCode, p.CurrentLeader.LeaderID, want)
			}
		}
		if len(res.Brokers) != 2 || res.Brokers[0].NodeID != 7+1<<24 || res.Brokers[0].Host != "other" || res.Brokers[1].NodeID != 7 {
			t.Errorf("brokers %+v", res.Brokers)
		}
	})
}
