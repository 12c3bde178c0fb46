package wire

import (
	"bufio"
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// closingConn calls atEnd when the server has read the last of left bytes.
type closingConn struct {
	net.Conn
	left  int
	atEnd func()
}

func (c *closingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.left -= n; c.left == 0 && n > 0 {
		c.atEnd()
	}
	return n, err
}

// A connection can close between the last byte of a request and its handler. If the request were served, its answer
// and the writer would both release it: the writer would wait for ever, and a held frame would be reused too early.
func TestARequestIsDroppedIfItsConnectionHasClosed(t *testing.T) {
	var served atomic.Int32
	r := newRig(t, Default(), nil, heartbeats(HandlerFunc(func(ctx context.Context, req *Request, reply func(Reply)) {
		served.Add(1)
		echo(ctx, req, reply)
	})))
	long := kmsg.NewPtrHeartbeatRequest()
	long.Group = strings.Repeat("g", 3*readBuffer)
	sent := request(long, 4, 1)

	client, server := net.Pipe()
	defer client.Close()
	socket := &closingConn{Conn: server, left: len(sent)}
	c := newConn(r.Server, socket, &listener{})
	socket.atEnd = c.Abort
	ended := make(chan error, 1)
	go func() {
		c.queue.space <- struct{}{}
		ended <- c.readOne(bufio.NewReaderSize(socket, readBuffer))
	}()
	mustSend(t, client, sent)

	if err := <-ended; !errors.Is(err, net.ErrClosed) {
		t.Errorf("reading ended with %v, want a closed connection", err)
	}
	if served.Load() != 0 || !c.queue.empty() {
		t.Errorf("%d requests were served, and the queue is empty: %t. Want none, and an empty queue", served.Load(), c.queue.empty())
	}
	if used := r.budget.used.Load(); used != 0 {
		t.Errorf("%d bytes are still charged", used)
	}
}
