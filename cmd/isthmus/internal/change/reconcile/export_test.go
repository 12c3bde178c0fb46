package reconcile

import (
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestExportMarksTheBindingOfAJoinToken(t *testing.T) {
	x := &Cluster{
		Cluster: reading.Cluster{Files: &controlpb.FileFactsResponse{JoinedBindings: []string{"joined"}}},
		file:    clusterfile.File{Bindings: []clusterfile.Binding{{Name: "joined"}, {Name: "typed"}}},
	}
	f, err := x.Export(nil)
	if err != nil || len(f.Bindings) != 1 || f.Bindings[0].Name != "typed" {
		t.Fatalf("%+v, %v", f, err)
	}
	if want := []string{`binding "joined", because a join token has made it`}; !slices.Equal(x.LeftOut, want) {
		t.Errorf("%q, want %q", x.LeftOut, want)
	}
}

func TestExportMarksVersionsOfAnOutsideRegistry(t *testing.T) {
	x := &Cluster{registry: registry{topics: map[string]*controlpb.TopicSchemas{"orders": {Registry: "old"}}}}
	s := &subject{name: schemas.Subject{Name: "orders-value"}, stored: &controlpb.Subject{Versions: []*controlpb.SubjectVersion{{Id: 1, OutsideId: 7}}}}
	if h, err := x.historyOf(t.Context(), nil, s, nil, new(int64(1<<20))); err != nil || len(h.Versions) > 0 {
		t.Fatalf("%+v, %v", h, err)
	}
	if want := []string{`versions of subject "orders-value", because a cluster copies them from an outside registry, with their ids`}; !slices.Equal(x.LeftOut, want) {
		t.Errorf("%q, want %q", x.LeftOut, want)
	}
}

func TestExportMarksABindingWithoutIDPrefixes(t *testing.T) {
	x := &Cluster{}
	for _, b := range []client.Binding{{Name: "bare", Group: "lab"}, {Name: "usual", Group: "lab", IDPrefixes: []string{"lab-"}}, {Name: "person"}} {
		x.file.Bindings = append(x.file.Bindings, clusterfile.BindingOf(b))
	}
	if f, err := x.Export(nil); err != nil || len(f.Bindings) != 3 {
		t.Fatalf("%+v, %v", f, err)
	}
	if want := []string{`the empty id_prefixes of binding "bare", because a file can't say so: apply sets GROUP-`}; !slices.Equal(x.LeftOut, want) {
		t.Errorf("%q, want %q", x.LeftOut, want)
	}
}
