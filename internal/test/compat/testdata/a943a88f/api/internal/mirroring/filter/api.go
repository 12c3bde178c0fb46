package filter

import field "github.com/isthmusdata/isthmus/internal/field"
import mirrorpb "github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
import schemapb "github.com/isthmusdata/isthmus/internal/schema/schemapb"

type Part struct {
	Key    bool
	Header string
	Path   field.Path
}

type Rules struct {
	_ func() // unexported fields, which can't be compared
}

func (*Rules) Doubts(partitions []*mirrorpb.Counts) (problems []string, warnings []string) { panic(0) }
func (*Rules) Whole() bool                                                                 { panic(0) }
func (*Rules) Hashes() bool                                                                { panic(0) }
func (*Rules) Of(p Part) *field.Selection                                                  { panic(0) }
func (*Rules) Written() *field.Selection                                                   { panic(0) }
func (*Rules) WithholdsDeletes() bool                                                      { panic(0) }
func (*Rules) NeedsProof() bool                                                            { panic(0) }
func (*Rules) Shows(p Part) bool                                                           { panic(0) }
func (*Rules) Paths(p field.Path) []field.Path                                             { panic(0) }
func (*Rules) Conditions(yield func(string, Part) bool)                                    { panic(0) }
func (*Rules) SuitCompaction() error                                                       { panic(0) }
func (*Rules) SameKeys(other *Rules) bool                                                  { panic(0) }
func (*Rules) Implies(other *Rules) bool                                                   { panic(0) }
func (*Rules) Within(limit *Rules) error                                                   { panic(0) }
func (*Rules) Suit(fields []*schemapb.Field, typed bool, earlier *Rules) (warnings []string, faults error) {
	panic(0)
}

type Schema interface {
	Defaults(name string) map[string]string
	Find(payload []byte, path field.Path) (field.Value, error)
	Names(yield func(field.Place, string) bool)
	Select(out []byte, payload []byte, s *field.Selection, hash field.Hasher, former field.Names) ([]byte, error)
	ToJSON(payload []byte) ([]byte, error)
	Type() string
	Vet(payload []byte) error
}

type Secret []byte

func (Secret) Fingerprint() string                { panic(0) }
func (Secret) Key(share string, id uint64) []byte { panic(0) }
