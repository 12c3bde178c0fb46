package segment

import (
	"errors"
	"slices"
	"testing"
)

func TestOrderTravelsBesideTheManifest(t *testing.T) {
	plain, unknown := Row{Producer: Producer{ID: NoProducer}}, Row{Producer: Producer{ID: 7}}
	lowest, behind := Row{Producer: Producer{ID: 7, Order: Lowest}}, Row{Producer: Producer{ID: 7, Order: Behind}}
	for _, sent := range [][]Row{{plain, unknown}, {behind}, {plain, lowest, behind, behind, behind, behind, behind, plain, lowest}} {
		got := slices.Clone(sent)
		for i := range got {
			got[i].Producer.Order = OrderUnknown
		}
		if err := DecodeOrder(got, EncodeOrder(sent)); err != nil || !slices.Equal(got, sent) {
			t.Errorf("%+v (%v), want %+v", got, err, sent)
		}
	}
	for _, bits := range [][]byte{{0}, {0, 0, 0}} {
		if err := DecodeOrder(make([]Row, 9), bits); !errors.Is(err, ErrManifest) {
			t.Errorf("%d bytes for 9 rows: %v", len(bits), err)
		}
	}
}
