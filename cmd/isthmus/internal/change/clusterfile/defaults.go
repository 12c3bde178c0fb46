package clusterfile

import (
	"slices"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func leaveOut[T comparable](field *T, usual T) {
	if *field == usual {
		*field = *new(T)
	}
}

// LeaveOutDefaults empties the fields that say what a new object would get without them. It changes the entries in place.
func (f *File) LeaveOutDefaults() {
	shareOf := map[string]string{}
	for i := range f.Topics {
		t := &f.Topics[i]
		shareOf[t.Name] = t.Share
		if t.Mirror != nil {
			leaveOut(&t.Mirror.Freshness, span(mirroring.DefaultFreshness.Milliseconds()))
			continue
		}
		if leaveOut(&t.Share, topic.DefaultShare); t.Partitions != nil && *t.Partitions == 1 {
			t.Partitions = nil
		}
	}
	for i := range f.Tables {
		leaveOut(&f.Tables[i].Layout, table.Standard)
		leaveOut(&f.Tables[i].Freshness, span(table.DefaultFreshness.Milliseconds()))
	}
	for i, g := range f.Grants {
		if !g.Prefix {
			leaveOut(&f.Grants[i].Share, shareOf[g.Topic])
		}
	}
	for i := range f.Bindings {
		b := &f.Bindings[i]
		if b.Match.Method = ""; slices.Equal(b.Grant.IDPrefixes, []string{b.Grant.Group + "-"}) {
			b.Grant.IDPrefixes = nil
		}
	}
}

// LeaveOutStorage empties the fields that a share without a bucket would take from another.
func (s *Share) LeaveOutStorage(of Share) {
	leaveOut(&s.Bucket, of.Bucket)
	leaveOut(&s.Region, of.Region)
	leaveOut(&s.KMSKey, of.KMSKey)
	leaveOut(&s.Account, of.Account)
}
