package cost

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// bucketPrices finds the prices of each share's bucket, and collects what can't be priced.
type bucketPrices struct {
	p         *Prices
	where     Where
	otherwise Place              // of buckets without a price list
	known     map[string]*priced // by share

	left map[string]map[string]bool // why traffic between regions is not in the costs, and of which groups
}

type priced struct {
	Priced
	region *Region // nil: there are no prices
	listed bool    // the bucket is in a cloud, and not a folder or a self-hosted server
}

// of returns the prices of a share's bucket.
func (b *bucketPrices) of(share string) *priced {
	if known := b.known[share]; known != nil {
		return known
	}
	it := &priced{Priced: Priced{Share: share, Place: b.otherwise}}
	b.known[share] = it
	var err error
	if bucket, ok := b.where.Buckets[share]; ok {
		it.Place, it.Note, err = PlaceOfBucket(bucket.URL, bucket.Region, b.otherwise)
		it.listed = it.Note == ""
	}
	if err == nil {
		it.region, err = b.p.regionOf(it.Place)
	}
	if err != nil {
		it.region, it.Note = nil, err.Error()
		return it
	}
	it.Date = b.p.dateOf(it.Cloud)
	return it
}

// price adds the costs of requests, and of traffic between agents and a bucket elsewhere. It includes throttled requests, though the cloud
// may not charge for them.
func (b *bucketPrices) price(s *Spent) {
	of, agents := b.of(s.Share), b.where.Groups[s.Group]
	s.MayBeFar = of.listed && !slices.Equal(agents, []Place{of.Place})
	if of.region == nil {
		return
	}
	r := of.region.S3
	s.Cost = (float64(s.Puts)*r.Put + float64(s.Gets)*r.Get + float64(s.Lists)*r.List + float64(s.Deletes)*r.Delete) / 1000
	if !of.listed || s.Stored+s.Read == 0 {
		return
	}
	if of.region.Egress == nil {
		b.leave("there are no prices of traffic from "+of.Place.String(), s.Group)
		return
	}
	if len(agents) != 1 {
		b.leave("the zones that you can see don't say in which one region they are", s.Group)
		return
	}
	if agents[0] == of.Place {
		return
	}
	s.Moved, s.Egress = s.Read, s.Read*of.region.Egress.to(of.Place, agents[0])
	if s.Stored == 0 {
		return
	}
	// The cloud of the agents charges for what they write.
	if from, err := b.p.regionOf(agents[0]); err == nil && from.Egress != nil {
		s.Moved, s.Egress = s.Moved+s.Stored, s.Egress+s.Stored*from.Egress.to(agents[0], of.Place)
	} else {
		b.leave("there are no prices of traffic from "+agents[0].String(), s.Group)
	}
}

// leave notes that the traffic of a group is not in the costs.
func (b *bucketPrices) leave(why, group string) {
	if b.left[why] == nil {
		b.left[why] = map[string]bool{}
	}
	b.left[why][group] = true
}

// explain returns the prices of each share, in order, and what the costs don't include.
func (b *bucketPrices) explain() (all []Priced, notes []string) {
	all = []Priced{} // in JSON, it is a list even if it is empty
	for _, share := range slices.Sorted(maps.Keys(b.known)) {
		of := b.known[share]
		all = append(all, of.Priced)
		if of.region == nil {
			notes = append(notes, fmt.Sprintf("share %s is not in the costs: %s", share, of.Note))
		} else if of.Note != "" {
			notes = append(notes, fmt.Sprintf("share %s: %s", share, of.Note))
		}
	}
	for _, why := range slices.Sorted(maps.Keys(b.left)) {
		notes = append(notes, fmt.Sprintf("the costs of %s lack traffic between regions, because %s", strings.Join(slices.Sorted(maps.Keys(b.left[why])), ", "), why))
	}
	return all, notes
}

// only returns the place of all buckets, if they are in one that has prices.
func (b *bucketPrices) only() (at Place, one bool) {
	for _, of := range b.known {
		if of.region == nil || (one && of.Place != at) {
			return Place{}, false
		}
		at, one = of.Place, true
	}
	return at, one
}
