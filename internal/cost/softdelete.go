package cost

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// GoogleSoftDelete is how long a bucket of Google keeps deleted objects, unless its owner changes that.
const GoogleSoftDelete = 7 * 24 * time.Hour

// Deletions is how often each byte is deleted: by compaction twice, and at the end of its retention.
const Deletions = 3

// unmerged is the longest retention at which nothing is compacted. Compaction begins after 5 minutes, and leaves records alone that
// have less than 10 left.
const unmerged = 15 * time.Minute

// WhenNoSoftDelete explains the purpose of soft delete.
const WhenNoSoftDelete = "It brings back what a stolen agent has deleted. 0 is right if producers can write the records again, or if you can afford to lose them"

// softDelete returns how long a bucket of a cloud keeps deleted objects.
func (w *Workload) softDelete(cloud string) time.Duration {
	switch {
	case w.SoftDelete != nil:
		return *w.SoftDelete
	case cloud == "gcp":
		return GoogleSoftDelete
	}
	return 0
}

// addSoftDelete adds deleted objects, which cost as much as those that are stored beside them.
func (l *load) addSoftDelete(b *Bill) {
	kept := l.softDelete(l.place().Cloud)
	if kept == 0 {
		return
	}
	gib := l.stored(l.w, kept)
	if l.Retention > unmerged {
		gib *= Deletions
	}
	live, price := l.stored(l.w, l.Retention), l.r.S3Storage[0].GBMonth
	if gib > 0 {
		price = (l.r.storage(live+gib) - l.r.storage(live)) / gib
	}
	b.add(Storage, "deleted objects, soft delete", gib, "GiB-month", price, "deletions · w · soft_delete / 1024")
	b.note(fmt.Sprintf("soft delete keeps deleted objects for %s (--soft-delete). %s", InDays(kept), WhenNoSoftDelete))
}

// noteSoftDelete notes what deleted objects cost in the long run, in which all that is stored is deleted too. Agents can't measure them.
func (m *Measured) noteSoftDelete(prices *bucketPrices, like *Workload) {
	stored := map[string]float64{}
	for _, s := range m.Spent {
		stored[s.Share] += s.Stored
	}
	period := m.Until.Sub(m.From)
	for _, share := range slices.Sorted(maps.Keys(stored)) {
		of := prices.of(share)
		if kept := like.softDelete(of.Cloud); kept > 0 && stored[share] > 0 && of.region != nil && period > 0 {
			gib := stored[share] * kept.Seconds() / period.Seconds()
			m.Notes = append(m.Notes, fmt.Sprintf("share %s: if its bucket keeps deleted objects for %s (--soft-delete), they add %.0f GiB and %.2f a month at this rate",
				share, InDays(kept), gib, of.region.storage(gib)))
		}
	}
}

// SoftDeleteCents returns what soft delete costs for each GiB that is written to a bucket, at the price of the first step.
func (p *Prices) SoftDeleteCents(at Place, kept time.Duration) (float64, error) {
	r, err := p.regionOf(at)
	if err != nil {
		return 0, err
	}
	return 100 * Deletions * kept.Hours() / p.MonthHours * r.S3Storage[0].GBMonth, nil
}

// InDays prints a time as --soft-delete takes it, such as 7d.
func InDays(d time.Duration) string { return fmt.Sprintf("%.4gd", d.Hours()/24) }
