package client

import (
	"context"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

const deleteRecords = 21

// leader loses the answer of every other copy that it accepts.
type leader struct {
	controlpb.UnimplementedTunnelServiceServer
	t        *testing.T
	term     uint64
	refused  int
	accepted []*controlpb.CallId
}

func (l *leader) Call(ctx context.Context, r *controlpb.CallRequest) (*controlpb.CallResponse, error) {
	id := &controlpb.CallId{}
	values := metadata.ValueFromIncomingContext(ctx, controlpb.CallHeader)
	if len(values) != 1 || proto.Unmarshal([]byte(values[0]), id) != nil {
		l.t.Errorf("the ID is %q", values)
	}
	if id.GetTerm() != l.term {
		l.refused++
		moment, err := proto.Marshal(&controlpb.Moment{Term: l.term, AtMs: 5000})
		if err == nil {
			err = grpc.SetTrailer(ctx, metadata.Pairs(controlpb.LateTrailer, "1", controlpb.RefusedTrailer, "1", controlpb.MomentTrailer, string(moment)))
		}
		if err != nil {
			l.t.Error(err)
		}
		return nil, status.Error(codes.Unavailable, "late")
	}
	if l.accepted = append(l.accepted, id); len(l.accepted)%2 == 1 {
		return nil, status.Error(codes.Unavailable, "the connection breaks")
	}
	return &controlpb.CallResponse{Body: r.GetBody()}, nil
}

// TestCopiesHaveOneID: all copies of a call have the same ID, until there is another leader.
func TestCopiesHaveOneID(t *testing.T) {
	l := &leader{t: t, term: 7}
	cl := serve(t, &script{tunnel: l})
	for range 2 {
		send(t, cl, deleteRecords, 1)
	}
	l.term = 8
	send(t, cl, deleteRecords, 1)
	if l.refused != 2 || len(l.accepted) != 6 {
		t.Fatalf("%d copies refused, %d accepted", l.refused, len(l.accepted))
	}
	for i, id := range l.accepted {
		if same := i > 0 && proto.Equal(id, l.accepted[i-1]); same != (i%2 == 1) {
			t.Errorf("copy %d has the ID %v, the one before %v", i, id, l.accepted[i-1])
		}
		if id.GetUntilMs() <= 5000 {
			t.Errorf("copy %d is late from the beginning: %v", i, id)
		}
	}
}
