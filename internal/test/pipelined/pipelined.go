// Package pipelined sends Kafka requests on one connection without waiting for answers, as librdkafka and Java do with asynchronous
// commits. franz-go sends one commit at a time.
package pipelined

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	maxWaiting = 10_000 // requests without an answer, beyond which Send waits
	maxAnswer  = 16 << 20
)

// Conn is a connection to a broker. Only one goroutine may call Send, Ask and Close.
type Conn struct {
	socket  net.Conn
	waiting chan sent
	ended   chan struct{}
}

type sent struct {
	request  kmsg.Request
	answered func(kmsg.Response, error)
}

// New takes over a socket. The caller must call Close.
func New(socket net.Conn) *Conn {
	c := &Conn{socket: socket, waiting: make(chan sent, maxWaiting), ended: make(chan struct{})}
	go func() {
		defer close(c.ended)
		for s := range c.waiting {
			resp, err := c.read(s.request)
			if err != nil {
				_ = socket.Close() // later answers could belong to other requests
			}
			s.answered(resp, err)
		}
	}()
	return c
}

// Send sends a request in its version. Unless it fails, another goroutine calls answered, in the order of the requests.
func (c *Conn) Send(req kmsg.Request, answered func(kmsg.Response, error)) error {
	if _, err := c.socket.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("pipelined")).AppendRequest(nil, req, 0)); err != nil {
		return fmt.Errorf("send %s: %w", kmsg.NameForKey(req.Key()), err)
	}
	c.waiting <- sent{req, answered}
	return nil
}

// Ask sends a request and waits for its answer.
func (c *Conn) Ask(req kmsg.Request) (resp kmsg.Response, err error) {
	done := make(chan struct{})
	failed := c.Send(req, func(got kmsg.Response, why error) {
		resp, err = got, why
		close(done)
	})
	if failed != nil {
		return nil, failed
	}
	<-done
	return resp, err
}

// Close closes the connection. It returns when all requests that were waiting have got an error.
func (c *Conn) Close() {
	_ = c.socket.Close() // it fails only if a failed read has closed it
	close(c.waiting)
	<-c.ended
}

func (c *Conn) read(req kmsg.Request) (kmsg.Response, error) {
	name := kmsg.NameForKey(req.Key())
	var length [4]byte
	if _, err := io.ReadFull(c.socket, length[:]); err != nil {
		return nil, fmt.Errorf("read the answer to %s: %w", name, err)
	}
	size, header := binary.BigEndian.Uint32(length[:]), uint32(4) // the correlation id
	if req.IsFlexible() {
		header++ // and no tags
	}
	if size < header || size > maxAnswer {
		return nil, fmt.Errorf("the answer to %s has %d bytes", name, size)
	}
	frame := make([]byte, size)
	if _, err := io.ReadFull(c.socket, frame); err != nil {
		return nil, fmt.Errorf("read the answer to %s: %w", name, err)
	}
	resp := req.ResponseKind()
	resp.SetVersion(req.GetVersion())
	if err := resp.ReadFrom(frame[header:]); err != nil {
		return nil, fmt.Errorf("decode the answer to %s: %w", name, err)
	}
	return resp, nil
}
