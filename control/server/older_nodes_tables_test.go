package server

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestARequestCannotSayThatAColumnConverts(t *testing.T) {
	got := &controlpb.TableSettings{FreshnessMs: 1, Columns: []*controlpb.TableColumn{{Converts: true}, {Converts: true}}}
	forgetConverts(got)
	if want := (&controlpb.TableSettings{FreshnessMs: 1, Columns: []*controlpb.TableColumn{{}, {}}}); !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
