package mirrortext

import (
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Filter says which records and fields a mirror gets. A person who only reads the mirror sees no conditions.
type Filter struct {
	Format            string   `json:"format,omitempty"`
	Where             []string `json:"where,omitempty"`
	Keep              []string `json:"keep,omitempty"`
	Hash              []string `json:"hash,omitempty"`
	SecretFingerprint string   `json:"secret_fingerprint,omitempty"`
}

// FilterOf describes a filter. It returns nil for nil, which lets everything pass.
func FilterOf(f *mirrorpb.Filter) *Filter {
	if f == nil {
		return nil
	}
	return &Filter{f.GetFormat(), f.GetWhere(), f.GetKeep(), f.GetHash(), f.GetSecretFingerprint()}
}

// Proto is the inverse of FilterOf.
func (f *Filter) Proto() *mirrorpb.Filter {
	if f == nil {
		return nil
	}
	return &mirrorpb.Filter{Format: f.Format, Where: f.Where, Keep: f.Keep, Hash: f.Hash, SecretFingerprint: f.SecretFingerprint}
}

// String says in one line what passes.
func (f *Filter) String() string {
	if f == nil {
		return "everything"
	}
	var parts []string
	if len(f.Where) > 0 {
		parts = append(parts, "records where "+strings.Join(f.Where, " and "))
	}
	if len(parts)+len(f.Keep)+len(f.Hash) == 0 {
		parts = append(parts, "some records")
	}
	return strings.Join(append(parts, f.Fields()), "; ")
}

// Fields says what passes of a record, and nothing about the conditions.
func (f *Filter) Fields() string {
	var parts []string
	if len(f.Keep) > 0 {
		parts = append(parts, "keeps "+strings.Join(f.Keep, ", "))
	}
	if len(f.Hash) > 0 {
		parts = append(parts, "hashes "+strings.Join(f.Hash, ", "))
	}
	if len(parts) == 0 {
		return "all fields, keys and headers, also future ones"
	}
	if slices.ContainsFunc(f.Keep, func(path string) bool { return strings.HasSuffix(path, "*") }) {
		parts[0] += " (* includes future fields)"
	}
	return strings.Join(parts, "; ")
}

// Misfits are the records of a partition that a filter has withheld, because it couldn't judge them.
type Misfits struct {
	Count      int64     `json:"count"`
	LastOffset int64     `json:"last_offset"`
	LastReason string    `json:"last_reason"`
	LastAt     time.Time `json:"last_at,omitzero"`
}

func misfitsOf(m *mirrorpb.Misfits) *Misfits {
	if m.GetCount() == 0 {
		return nil
	}
	return &Misfits{m.GetCount(), m.GetLastOffset(), m.GetLastReason(), timeOf(m.GetLastAt())}
}
