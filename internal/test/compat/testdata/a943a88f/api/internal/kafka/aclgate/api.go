package aclgate

import context "context"
import acl "github.com/isthmusdata/isthmus/internal/kafka/acl"
import wire "github.com/isthmusdata/isthmus/internal/wire"
import time "time"

type Client struct {
	_ func() // unexported fields, which can't be compared
}

func (*Client) Key() Key                                            { panic(0) }
func (*Client) Check(op acl.Operation, r acl.Resource) *acl.Attempt { panic(0) }
func (*Client) CatchUp() bool                                       { panic(0) }
func (*Client) MayOnAnyTopic(op acl.Operation) bool                 { panic(0) }
func (*Client) Passes(op acl.Operation, r acl.Resource) bool        { panic(0) }
func (*Client) Sees(topic string) bool                              { panic(0) }

type Gate struct {
	CatchUp func(ctx context.Context, since time.Time)
	_       func() // unexported fields, which can't be compared
}

func (*Gate) Set(p acl.Policy)                      { panic(0) }
func (*Gate) Mode() acl.Mode                        { panic(0) }
func (*Gate) TakeDenials() []acl.Denial             { panic(0) }
func (*Gate) Client(r *wire.Request) Client         { panic(0) }
func (*Gate) HTTPClient(r *wire.HTTPRequest) Client { panic(0) }

type Key struct {
	_ int // unexported fields
}
