package fetch

import (
	"encoding/binary"
	"io"
	"net"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/wire"
	"github.com/isthmusdata/isthmus/internal/wire/wiretest"
)

// A member takes each alias for a broker, and counts the epochs of each session by themselves. Any other member has one session at an agent.
func TestAMemberHasASessionAtEachAlias(t *testing.T) {
	for client, want := range map[string]int16{"app,connections=2": 0, "app": kafka.InvalidShareSessionEpoch} {
		synctest.Test(t, func(t *testing.T) {
			q := newOneQueue(t, 0)
			server, err := wire.NewServer(wire.Default(), wire.Deps{}, ShareAPIs(q.h))
			if err != nil {
				t.Fatal(err)
			}
			pipes, served := wiretest.NewPipes(), make(chan error, 1)
			go func() { served <- server.Serve(pipes) }()
			defer func() { server.Close(); <-served }()
			ask := func(c net.Conn, epoch int32) int16 {
				req := &kmsg.ShareFetchRequest{Version: 2, GroupID: new("g"), MemberID: new("m"), ShareSessionEpoch: epoch}
				if _, err := c.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID(client)).AppendRequest(nil, req, 1)); err != nil {
					t.Fatal(err)
				}
				var size int32
				if err := binary.Read(c, binary.BigEndian, &size); err != nil {
					t.Fatal(err)
				}
				raw, resp := make([]byte, size), kmsg.ShareFetchResponse{Version: 2}
				if _, err := io.ReadFull(c, raw); err != nil {
					t.Fatal(err)
				}
				if err := resp.ReadFrom(raw[5:]); err != nil { // correlation id, no tags
					t.Fatal(err)
				}
				return resp.ErrorCode
			}
			first, second := pipes.Dial(), pipes.Dial()
			if got := [...]int16{ask(first, 0), ask(second, 0), ask(first, 1), ask(second, 1)}; got != [...]int16{0, 0, 0, want} {
				t.Errorf("%s: codes %v", client, got)
			}
		})
	}
}
