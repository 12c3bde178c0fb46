package cloudcheck

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/cost"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/gcsstore"
)

// Settings returns what the settings of the bucket cost: at Google, its soft delete. They are the owner's choice, so the result is ok
// whatever they are, and also if they can't be read.
func (b *Bucket) Settings(ctx context.Context, prices *cost.Prices) []preflight.Check {
	google, ok := b.store.(*gcsstore.Store)
	if !ok {
		return nil
	}
	var kept time.Duration
	var location string
	err := b.ask(func() (err error) {
		kept, location, err = google.SoftDelete(ctx)
		return err
	})
	check := preflight.Check{Name: "soft delete: what deleted objects cost", Result: preflight.OK}
	switch {
	case errors.Is(err, objstore.ErrDenied) && strings.Contains(err.Error(), "storage.buckets.get"):
		check.Detail = fmt.Sprintf("this role can't read the setting (gcloud storage buckets describe gs://%s). Google's default is %s", b.name, priceOf(prices, cost.GoogleSoftDelete, ""))
	case err != nil:
		check.Detail = "the setting could not be read: " + err.Error()
	case kept == 0:
		check.Detail = "nothing, because it is off. So nobody can bring back what a stolen agent has deleted"
	default:
		check.Detail = "the bucket keeps them for " + priceOf(prices, kept, location)
	}
	return []preflight.Check{check}
}

// priceOf describes a time of soft delete. A location without prices gets those of a common region.
func priceOf(prices *cost.Prices, kept time.Duration, location string) string {
	text := fmt.Sprintf("%s, which costs as much as %s more of retention", cost.InDays(kept), cost.InDays(cost.Deletions*kept))
	for _, region := range []string{strings.ToLower(location), "us-central1"} {
		if cents, err := prices.SoftDeleteCents(cost.Place{Cloud: "gcp", Region: region}, kept); err == nil {
			text += fmt.Sprintf(": %.1f cents for each GiB written in %s", cents, region)
			break
		}
	}
	return text + ". " + cost.WhenNoSoftDelete
}
