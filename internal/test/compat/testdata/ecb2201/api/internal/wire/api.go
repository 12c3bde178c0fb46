package wire

import context "context"
import kmsg "github.com/twmb/franz-go/pkg/kmsg"
import net "net"
import time "time"

type API struct {
	Key      int16
	Min      int16
	Max      int16
	ServeMin int16
	Handler  Handler
	Weight   int
}

type Conn struct {
	_ func() // unexported fields, which can't be compared
}

func (*Conn) ID() uint64                              { panic(0) }
func (*Conn) RemoteHost() string                      { panic(0) }
func (*Conn) LocalAddr() net.Addr                     { panic(0) }
func (*Conn) Principal() string                       { panic(0) }
func (*Conn) Done() <-chan struct{}                   { panic(0) }
func (*Conn) Draining() <-chan struct{}               { panic(0) }
func (*Conn) Software() (name string, version string) { panic(0) }
func (*Conn) Value(key any) any                       { panic(0) }
func (*Conn) SetValue(key any, v any)                 { panic(0) }
func (*Conn) AtEnd(f func())                          { panic(0) }
func (*Conn) Abort()                                  { panic(0) }

type Handler interface {
	Serve(ctx context.Context, r *Request, reply func(Reply))
}

type Reply struct {
	Body     kmsg.Response
	Gathered net.Buffers
	Throttle bool
	None     bool
	Close    bool
	Awaited  func() bool
	Done     func()
}

type Request struct {
	Key           int16
	Version       int16
	CorrelationID int32
	ClientID      string
	Body          kmsg.Request
	Conn          *Conn
	Size          int
	Read          time.Time
	_             int // unexported fields
}

func (*Request) Hold() (release func())                          { panic(0) }
func (*Request) Forget()                                         { panic(0) }
func (*Request) Allowance() int64                                { panic(0) }
func (*Request) Refused(about string, code int16, reason string) { panic(0) }
