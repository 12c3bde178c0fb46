package broker

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

type lines struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

// take returns what was written since the last call, without the time.
func (l *lines) take() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var out []string
	for line := range strings.Lines(l.b.String()) {
		_, line, _ = strings.Cut(line, " ")
		out = append(out, line)
	}
	l.b.Reset()
	return strings.Join(out, "")
}

// TestRefusalsAreLogged: the agent logs the client, the request and the reason, at a limited rate.
func TestRefusalsAreLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		control := newFakeControl("orders")
		answer := kmsg.Response(nil)
		control.serve = func(context.Context, Call, kmsg.Request) (kmsg.Response, error) { return answer, nil }
		logged := &lines{}
		a := newAgent(t, Default(), control, alone(), nil, func(d *Deps) { d.Log = slog.New(slog.NewTextHandler(logged, nil)) })

		create := kmsg.NewPtrCreateTopicsResponse()
		bad := kmsg.NewCreateTopicsResponseTopic()
		bad.Topic, bad.ErrorCode, bad.ErrorMessage = "a b", 17, new("Topic name is invalid")
		create.Topics = append(create.Topics, kmsg.NewCreateTopicsResponseTopic(), bad, bad)
		answer = create
		want := `level=WARN msg="request refused" client_id=app remote=pipe request=CreateTopics version=7 about="a b" error=INVALID_TOPIC_EXCEPTION reason="Topic name is invalid"`
		a.ask(kmsg.NewPtrCreateTopicsRequest(), 7, "app")
		expect(t, "refused", logged.take(), want+"\n")
		a.ask(kmsg.NewPtrCreateTopicsRequest(), 7, "app")
		a.ask(kmsg.NewPtrCreateTopicsRequest(), 7, "app")
		expect(t, "refused again at once", logged.take(), "")
		time.Sleep(time.Minute) // virtual
		a.ask(kmsg.NewPtrCreateTopicsRequest(), 7, "app")
		expect(t, "refused later", logged.take(), want+" held_back=2\n")

		commit := kmsg.NewPtrOffsetCommitResponse()
		commit.Topics = []kmsg.OffsetCommitResponseTopic{{Topic: "orders", Partitions: []kmsg.OffsetCommitResponseTopicPartition{{Partition: 1, ErrorCode: 22}}}}
		answer = commit
		req := kmsg.NewPtrOffsetCommitRequest()
		req.Group = "billing"
		a.ask(req, 8, "app\x1b[31m\nlevel=ERROR")
		expect(t, "commit", logged.take(), `level=WARN msg="request refused" client_id="app?[31m?level=ERROR" remote=pipe request=OffsetCommit version=8 `+
			`about="billing orders" error=ILLEGAL_GENERATION reason="Specified group generation id is not valid."`+"\n")

		fenced := kmsg.NewPtrInitProducerIDResponse()
		fenced.ErrorCode = 90
		answer = fenced
		txn := kmsg.NewPtrInitProducerIDRequest()
		txn.TransactionalID = new("tx")
		a.ask(txn, 5, "app")
		if got := logged.take(); !strings.Contains(got, `about=tx error=PRODUCER_FENCED reason="There is a newer producer`) {
			t.Errorf("a transactional id: %q", got)
		}

		beat := kmsg.NewPtrHeartbeatResponse()
		beat.ErrorCode = 27
		answer = beat
		a.ask(kmsg.NewPtrHeartbeatRequest(), 4, "app")
		expect(t, "a rebalance is no refusal", logged.take(), "")

		expect(t, "metadata", a.metadataOf("app", false, "ghosts"), "ghosts 3")
		if got := logged.take(); !strings.Contains(got, `level=INFO msg="request refused" client_id=app remote=pipe request=Metadata version=13 about=ghosts error=UNKNOWN_TOPIC_OR_PARTITION`) {
			t.Errorf("an unknown topic: %q", got)
		}
	})
}
