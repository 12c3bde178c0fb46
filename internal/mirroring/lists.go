package mirroring

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// The control plane's state uses this file, so its results must not change (I4).

// The limits of one filter.
const (
	MaxFilterBytes = 16 << 10 // encoded, without the values of its lists
	MaxListValues  = 100_000  // in all its lists
	MaxListBytes   = 4 << 20  // likewise
)

// ListSize returns how many values a filter's lists have, and their bytes.
func ListSize(f *mirrorpb.Filter) (values, bytes int) {
	for _, l := range f.GetLists() {
		values, bytes = values+strings.Count(l.GetValues(), "\n")+1, bytes+len(l.GetValues())
	}
	return values, bytes
}

// WithoutValues returns settings whose lists have only their names. The result must not be changed.
func WithoutValues(x *mirrorpb.Settings) *mirrorpb.Settings {
	if len(x.GetFilter().GetLists()) == 0 {
		return x
	}
	x = proto.CloneOf(x)
	for _, l := range x.GetFilter().GetLists() {
		l.Values = ""
	}
	return x
}

// Brief returns a mirror as answers have it, which is without the values of its lists. The result must not be changed.
func Brief(m *mirrorpb.Mirror) *mirrorpb.Mirror {
	if len(m.GetSettings().GetFilter().GetLists()) == 0 {
		return m
	}
	m = proto.CloneOf(m)
	m.Settings = WithoutValues(m.GetSettings())
	return m
}
