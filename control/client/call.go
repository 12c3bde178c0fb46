package client

import (
	"context"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// TunnelCall is a coordinator or admin request as a Kafka client encoded it.
type TunnelCall struct {
	Key, Version int16
	Body         []byte // without the header
	ClientID     string
	ClientHost   string
	Principal    string   // the control plane ignores it, and takes the user from the ticket
	Ticket       []byte   // of the client's login, if any
	Connection   uint64   // ClientConn.ID of that login
	Joined       []uint32 // for an OffsetCommit that joins several: how many topics each has
}

// Call sends a request to the leader. It returns the encoded answer in the same version. If the ticket has expired, Call renews it for
// this request. A *WrongLogin means that the client's login has ended.
func (c *Client) Call(ctx context.Context, r TunnelCall) ([]byte, error) {
	got, err := c.forward(ctx, r)
	if got.GetTicketRefusal().GetAgain() {
		renewal := []Renewal{{Conn: ClientConn{ID: r.Connection, Address: r.ClientHost}, Ticket: r.Ticket}}
		if c.RenewTickets(ctx, renewal); renewal[0].Err != nil {
			return nil, renewal[0].Err
		}
		r.Ticket = renewal[0].Login.Ticket
		got, err = c.forward(ctx, r)
	}
	if refusal := got.GetTicketRefusal(); refusal != nil {
		return nil, refusalError(refusal)
	}
	return got.GetBody(), err
}

func (c *Client) forward(ctx context.Context, r TunnelCall) (*controlpb.CallResponse, error) {
	if controlpb.Together(int32(r.Key), int32(r.Version)) {
		return c.callBatched(ctx, r)
	}
	again := alwaysInAnySession
	switch {
	case controlpb.OnceIn(int32(r.Key), int32(r.Version)): // if the answer is lost, the caller gets an error
		again = onlyIfRefused
	case controlpb.Changes(int32(r.Key)):
		again = onceATermInAnySession
	}
	var replaces *controlpb.ProducerEpoch
	for try := 0; ; try++ {
		var got *controlpb.CallResponse
		err := c.do(ctx, "Call", again, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
			request := c.request(r)
			if r.Key == kafka.KeyInitProducerID && try < maxCheckedInits {
				request.Checked, request.Replaces = true, replaces
			}
			got, err = controlpb.NewTunnelServiceClient(n.conn).Call(ctx, request, grpc.Trailer(trailer))
			return err
		})
		if err != nil {
			return nil, err
		}
		if replaces = got.GetReplaces(); replaces == nil {
			return got, nil
		}
	}
}

// callBatched sends a request in a batch, and again on its own if it gets no answer. Both are copies of one call.
func (c *Client) callBatched(ctx context.Context, r TunnelCall) (*controlpb.CallResponse, error) {
	x := c.changes.begin(ctx)
	defer x.end()
	request := c.request(r)
	request.Id = x.message()
	if answer := c.batcher.call(ctx, c, request); len(answer) > 0 {
		return &controlpb.CallResponse{Body: answer}, nil
	}
	var got *controlpb.CallResponse
	err := c.doAs(ctx, x, "Call", onceATermInAnySession, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		got, err = controlpb.NewTunnelServiceClient(n.conn).Call(ctx, c.request(r), grpc.Trailer(trailer))
		return err
	})
	return got, err
}

// maxCheckedInits is how often a starting transactional producer tries to replace exactly its predecessor. Without a limit, it could never
// replace one that keeps ending transactions and so keeps changing its epoch.
const maxCheckedInits = 5

func (c *Client) request(r TunnelCall) *controlpb.CallRequest {
	request := &controlpb.CallRequest{
		Session: c.Session(), Key: int32(r.Key), Version: int32(r.Version), Body: r.Body, Joined: r.Joined,
		ClientId: toUTF8(r.ClientID), ClientHost: toUTF8(r.ClientHost), Principal: toUTF8(r.Principal),
	}
	if len(r.Ticket) > 0 {
		request.Ticket, request.Connection = r.Ticket, &controlpb.ClientConnection{Process: process, Id: r.Connection}
	}
	return request
}

// toUTF8 makes text from a Kafka client valid for protobuf. The control plane only displays and compares it.
func toUTF8(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }
