package client

import (
	"context"
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// changingEpoch is a control plane whose transactional id has a new epoch at each request, until it has answered enough of them.
type changingEpoch struct {
	controlpb.UnimplementedTunnelServiceServer
	requests []*controlpb.CallRequest
	enough   int
}

func (c *changingEpoch) Call(_ context.Context, r *controlpb.CallRequest) (*controlpb.CallResponse, error) {
	c.requests = append(c.requests, r)
	if n := len(c.requests); r.GetChecked() && n < c.enough {
		return &controlpb.CallResponse{Replaces: &controlpb.ProducerEpoch{ProducerId: 7, Epoch: int32(n)}}, nil
	}
	return &controlpb.CallResponse{Body: r.GetBody()}, nil
}

// TestProcessReplacesExactlyTheOneBefore: the second request names the epoch from the first answer. If the epoch keeps changing, the
// process starts anyway.
func TestProcessReplacesExactlyTheOneBefore(t *testing.T) {
	for enough, want := range map[int]int{1: 1, 2: 2, 3: 3, 100: maxCheckedInits + 1} {
		c := &changingEpoch{enough: enough}
		got, err := serve(t, &script{tunnel: c}).Call(t.Context(), TunnelCall{Key: kafka.KeyInitProducerID, Version: 4, Body: []byte("begin")})
		if err != nil || string(got) != "begin" || len(c.requests) != want {
			t.Fatalf("%q after %d requests, want %d: %v", got, len(c.requests), want, err)
		}
		for i, r := range c.requests {
			checked := i < maxCheckedInits
			if r.GetChecked() != checked || (checked && i > 0 && (r.GetReplaces().GetProducerId() != 7 || r.GetReplaces().GetEpoch() != int32(i))) || (!checked && r.GetReplaces() != nil) {
				t.Errorf("request %d of %d is %v", i, want, r)
			}
		}
	}
}
