package fetch

import (
	"errors"
	"testing"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

func TestOnlyProofBlamesAnObject(t *testing.T) {
	_, short := objstore.ClipRange(5, 10, 12)
	for want, all := range map[segment.Fault][]error{
		segment.Missing: {&objstore.Error{Class: objstore.ErrNotFound}},
		segment.Short:   {objstore.Invalid("get", "k", short)},
		segment.Damaged: {segment.ErrFormat},
		segment.NoFault: {
			objstore.Invalid("get", "k", errors.New("status 400 SomethingNew")),
			&objstore.Error{Class: objstore.ErrDenied, Cause: objstore.ErrKey},
			&objstore.Error{Class: objstore.ErrNoBucket},
			&objstore.Error{Class: objstore.ErrUnavailable},
		},
	} {
		for _, err := range all {
			if got := faultOf(err); got != want {
				t.Errorf("%v: got %v, want %v", err, got, want)
			}
		}
	}
}
