package gcsstore

import (
	"context"
	"net/http"
	"net/url"
	"time"
)

// SoftDelete returns how long the bucket keeps deleted objects, and its location, such as EUROPE-WEST1. It needs the permission
// storage.buckets.get, which no role of isthmus has.
func (s *Store) SoftDelete(ctx context.Context) (kept time.Duration, location string, err error) {
	r, ctx, cancel := s.begin(ctx, "describe", s.cfg.name(), false)
	defer cancel()
	var bucket struct {
		Location string `json:"location"`
		Policy   struct {
			Seconds uint32 `json:"retentionDurationSeconds,string"`
		} `json:"softDeletePolicy"`
	}
	address := s.endpoint + "/storage/v1/b/" + url.PathEscape(s.cfg.Bucket) + "?fields=location,softDeletePolicy"
	err = r.Repeat(ctx, s.cfg.retryWait, func() error { return s.receive(ctx, r, call{method: http.MethodGet, url: address}, &bucket) })
	return time.Duration(bucket.Policy.Seconds) * time.Second, bucket.Location, err
}
