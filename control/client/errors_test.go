package client

import (
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// TestCallThatWasNeverSentIsRepeated: also one that must not run twice. This fails if gRPC changes its message.
func TestCallThatWasNeverSentIsRepeated(t *testing.T) {
	address := faultnet.Closed(t)
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, err = controlpb.NewTunnelServiceClient(conn).Call(t.Context(), &controlpb.CallRequest{})
	if !classify(address, err, nil).mayRetry(onlyIfRefused) {
		t.Errorf("not repeated after: %v", err)
	}
	if classify(address, status.Error(codes.Unavailable, "error reading from server: EOF"), nil).mayRetry(onlyIfRefused) {
		t.Error("a call is repeated that may have arrived")
	}
}
