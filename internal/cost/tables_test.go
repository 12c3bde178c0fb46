package cost

import (
	"math"
	"os"
	"strings"
	"testing"
	"time"
)

func TestTablesAddToTheBill(t *testing.T) {
	formulas, err := os.ReadFile(formulasPage)
	if err != nil {
		t.Fatal(err)
	}
	w := DefaultWorkload()
	w.Write, w.Read, w.Tables, w.Freshness = 10, 0, 2, time.Minute
	want := map[string]float64{ // quantities; 3 agents seal 5 segments a second each
		"jobs agents for tables, m7g.large": 730, "files of tables": 3 * 7 * 86400 / 1024.0,
		"PUT of tables": (9/60.0 + 3/64.0) * 2628, "GET of tables": (10/60.0 + 15) * 2628,
	}
	for _, l := range reckon(t, w).Bills[0].Lines {
		if quantity, ok := want[l.Name]; ok && (math.Abs(l.Quantity-quantity) > 1e-6 || !strings.Contains(string(formulas), "`"+l.Formula+"`")) {
			t.Errorf("%+v: want %v, and the formula in %s", l, quantity, formulasPage)
		}
		delete(want, l.Name)
	}
	if len(want) > 0 {
		t.Errorf("the bill lacks %v", want)
	}
}

func TestStoredTablesHaveAPrice(t *testing.T) {
	until := time.Unix(1_800_000_000, 0)
	m, err := Measure(until.Add(-time.Hour), until, nil, []Kept{{Share: "lake", Bytes: 1 << 30, TableBytes: 3 << 30}}, Where{}, DefaultWorkload(), prices(t))
	if err != nil {
		t.Fatal(err)
	}
	if s := m.Storage[0]; s.TableGiB != 3 || math.Abs(s.TableMonth-3*0.023) > 1e-9 || math.Abs(s.AllMonth-4*0.023) > 1e-9 {
		t.Errorf("%+v", s)
	}
}
