package cost

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/meter"
)

// TestSoftDelete compares the line with arithmetic by hand, for 100 MiB/s.
func TestSoftDelete(t *testing.T) {
	const day, gibADay = 24 * time.Hour, 100 * 86400 / 1024.0
	google, amazon := Place{"gcp", "europe-west1"}, Place{AWS, "us-east-1"}
	for _, c := range []struct {
		about      string
		at         Place
		retention  time.Duration
		softDelete *time.Duration
		want       float64
	}{
		{"Google's default", google, 7 * day, nil, 3 * 7 * gibADay * 0.02},
		{"a day of retention", google, day, nil, 3 * 7 * gibADay * 0.02},
		{"records that are never merged", google, 10 * time.Minute, nil, 7 * gibADay * 0.02},
		{"turned off", google, 7 * day, new(time.Duration(0)), 0},
		{"the default of AWS", amazon, 7 * day, nil, 0},
		{"old versions, in the second price step", amazon, 7 * day, new(day), 3 * gibADay * 0.022},
	} {
		w := DefaultWorkload()
		w.Cloud, w.Region, w.Retention, w.SoftDelete = c.at.Cloud, c.at.Region, c.retention, c.softDelete
		bill, got := reckon(t, w).Bills[0], 0.0
		for _, l := range bill.Lines {
			if strings.Contains(l.Name, "soft delete") {
				got += l.Month
			}
		}
		if math.Abs(got-c.want) > 0.005 || strings.Contains(strings.Join(bill.Notes, " "), "0 is right if") != (c.want > 0) {
			t.Errorf("%s: %.2f, by hand %.2f, with the notes %q", c.about, got, c.want, bill.Notes)
		}
	}
}

// TestMeasuredSoftDelete: 10 GiB an hour, of producers and of compaction, are 1,680 GiB in a week.
func TestMeasuredSoftDelete(t *testing.T) {
	var half meter.Counts
	half[meter.PutBytes] = 5 << 30
	uses := []Use{{Group: "prod", Share: "google", Counts: half}, {Group: "jobs", Share: "google", Counts: half}, {Group: "prod", Share: "amazon", Counts: half}}
	where := Where{Buckets: map[string]Bucket{"google": {URL: "gs://b", Region: "us-central1"}, "amazon": {URL: "s3://b"}}}
	until := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	m, err := Measure(until.Add(-time.Hour), until, uses, nil, where, DefaultWorkload(), prices(t))
	if err != nil {
		t.Fatal(err)
	}
	notes := strings.Join(m.Notes, "\n")
	if !strings.Contains(notes, "share google: if its bucket keeps deleted objects for 7d (--soft-delete), they add 1680 GiB and 33.60 a month") || strings.Contains(notes, "share amazon") {
		t.Errorf("the notes are\n%s", notes)
	}
}
