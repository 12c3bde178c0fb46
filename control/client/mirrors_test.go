package client

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

func TestAnOlderLeaderGetsNoChangeThatItWouldMisread(t *testing.T) {
	create := func(q *controlpb.CreateMirror) *controlpb.ChangeMirrorRequest {
		return &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: q}}
	}
	alter := func(x *mirrorpb.Settings) *controlpb.ChangeMirrorRequest {
		return &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Alter{Alter: &controlpb.AlterMirror{Settings: x}}}
	}
	plain, envelope := &mirrorpb.Settings{Filter: &mirrorpb.Filter{}}, &mirrorpb.Settings{Filter: &mirrorpb.Filter{Envelope: "debezium"}}
	for r, wrapped := range map[*controlpb.ChangeMirrorRequest]bool{
		create(&controlpb.CreateMirror{Settings: plain}):    false,
		create(&controlpb.CreateMirror{Settings: envelope}): true,
		create(&controlpb.CreateMirror{Starts: []int64{0}}): true,
		alter(plain):    false,
		alter(envelope): true,
	} {
		if got := safeForOlder(r); (got.GetNewer() != nil) != wrapped {
			t.Errorf("%v is sent as %v", r, got)
		}
	}
}
