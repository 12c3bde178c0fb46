package wire

import context "context"
import kmsg "github.com/twmb/franz-go/pkg/kmsg"
import net "net"
import url "net/url"
import time "time"

type API struct {
	Key       int16
	Min       int16
	Max       int16
	ServeMin  int16
	Handler   Handler
	Weight    int
	Rules     uint32
	MaxBefore int16
}

type Config struct {
	MaxFrame       int
	MaxOtherFrame  int
	MaxMemory      int64
	MaxConnections int
	MaxPending     int
	LoginTimeout   time.Duration
	MaxReauth      time.Duration
	MaxInFlight    int
	MaxWithProduce int
	IdleTimeout    time.Duration
	FrameTimeout   time.Duration
	FrameRate      int
	StallTimeout   time.Duration
	WriteTimeout   time.Duration
}

func (Config) Validate() error { panic(0) }

type Conn struct {
	_ func() // unexported fields, which can't be compared
}

func (*Conn) ID() uint64                                                            { panic(0) }
func (*Conn) RemoteHost() string                                                    { panic(0) }
func (*Conn) RemotePort() string                                                    { panic(0) }
func (*Conn) LocalAddr() net.Addr                                                   { panic(0) }
func (*Conn) Done() <-chan struct{}                                                 { panic(0) }
func (*Conn) Draining() <-chan struct{}                                             { panic(0) }
func (*Conn) Software() (name string, version string)                               { panic(0) }
func (*Conn) Value(key any) any                                                     { panic(0) }
func (*Conn) SetValue(key any, v any)                                               { panic(0) }
func (*Conn) AtEnd(f func())                                                        { panic(0) }
func (*Conn) Abort()                                                                { panic(0) }
func (*Conn) Identity() *Identity                                                   { panic(0) }
func (*Conn) Renewed(old *Identity, ticket []byte, renew time.Time, version uint64) { panic(0) }
func (*Conn) EndLogin(id *Identity, reason error)                                   { panic(0) }
func (*Conn) Principal() string                                                     { panic(0) }
func (*Conn) User() string                                                          { panic(0) }
func (*Conn) Ticket() []byte                                                        { panic(0) }
func (*Conn) Listener() string                                                      { panic(0) }
func (*Conn) Origin() string                                                        { panic(0) }

type HTTPRequest struct {
	Method      string
	URL         *url.URL
	ContentType string
	Body        []byte
	Principal   string
	RemoteHost  string
	Read        time.Time
}

type Handler interface {
	Serve(ctx context.Context, r *Request, reply func(Reply))
}

type Identity struct {
	User    string
	Ticket  []byte
	Renew   time.Time
	Version uint64
	Ends    time.Time
	_       func() // unexported fields, which can't be compared
}

type Reply struct {
	Body     kmsg.Response
	Gathered net.Buffers
	Throttle bool
	Withheld bool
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
	Joined        []uint32
	_             func() // unexported fields, which can't be compared
}

func (*Request) Hold() (release func())                          { panic(0) }
func (*Request) Forget()                                         { panic(0) }
func (*Request) Allowance() int64                                { panic(0) }
func (*Request) Refused(about string, code int16, reason string) { panic(0) }
