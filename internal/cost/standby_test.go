package cost

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/meter"
)

func TestAStandbyCostsSixCentsAGiBBetweenRegions(t *testing.T) {
	w := DefaultWorkload()
	w.Standby = true
	e, err := Reckon(w, prices(t))
	if err != nil {
		t.Fatal(err)
	}
	lines := e.Bills[0].Lines
	at := slices.IndexFunc(lines, func(l Line) bool { return l.Name == "standby, between regions" })
	if at < 0 || math.Abs(100*lines[at].Month/e.Written-6) > 1e-9 {
		t.Errorf("%+v", lines)
	}
	w.Cloud, w.Region = "gcp", "us-central1"
	if _, err := Reckon(w, prices(t)); err == nil || !strings.Contains(err.Error(), "standby") {
		t.Errorf("at Google: %v", err)
	}
}

func TestAMeasuredStandbyCopiesWhatAgentsStore(t *testing.T) {
	uses := []Use{{Group: "prod", Share: "orders"}, {Group: "workers", Share: "orders"}}
	uses[0].Counts[meter.PutBytes], uses[1].Counts[meter.PutBytes] = 10<<30, 20<<30
	where := Where{Buckets: map[string]Bucket{"orders": {URL: "s3://a", Region: "us-east-1"}}}
	for _, where.Paired = range [][]string{nil, {"orders"}} {
		m, err := Measure(time.Time{}, time.Time{}.Add(73*time.Hour), uses, []Kept{{Share: "orders", Bytes: 100 << 30}}, where, DefaultWorkload(), prices(t))
		if err != nil {
			t.Fatal(err)
		}
		if s := m.Standby; (s == nil) != (where.Paired == nil) || (s != nil && (s.Copied != 30 || math.Abs(s.Month-6) > 1e-9 || s.StorageMonth != m.Storage[0].AllMonth)) {
			t.Errorf("with the paired shares %v: %+v", where.Paired, s)
		}
	}
}
