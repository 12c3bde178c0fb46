package registry

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// ruled is a host that knows only the version of its rules.
type ruled struct {
	Host
	rules uint32
}

func (h ruled) Rules() uint32 { return h.rules }

func TestMoreThan100ReferencesNeedTheNewRules(t *testing.T) {
	for _, c := range []struct {
		rules   uint32
		imports int
		want    string
	}{
		{base.RegistryRules - 1, 100, "<nil>"},
		{base.RegistryRules - 1, 101, base.NeedsUpgrade},
		{base.RegistryRules, schema.MaxReferences, "<nil>"},
		{base.RegistryRules, schema.MaxReferences + 1, errMalformed.Error()},
	} {
		var chain []*controlpb.StoredSchema
		for i := range c.imports + 1 {
			s := &schemapb.Schema{Type: schema.Avro, Guid: fmt.Appendf(nil, "%016d", i)}
			if i > 0 {
				s.References = []*schemapb.Reference{{Id: int32(i - 1)}}
			}
			chain = append(chain, &controlpb.StoredSchema{Schema: s})
		}
		r := New(ruled{rules: c.rules})
		draft, err := r.draft(chain)
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Fatalf("%+v: %v", c, err)
		}
		if err == nil && r.store(draft).reach != c.imports {
			t.Errorf("%+v: stored with other imports", c)
		}
	}
}
