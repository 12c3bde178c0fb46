// Package place says where a bucket URL leads, however it is spelled, and where a share is in a copy of the cluster's bucket.
//
// The control plane's state decides with it, so a change of its answers needs new log rules. That is why it doesn't use open.Parse,
// which follows the stores.
package place

import (
	"net/url"
	"path"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// Place is where a URL leads. Equal places have the same objects.
type Place struct {
	bucket string
	folder string // ends with a slash
	local  bool
}

var (
	endpointNoise = lazyregexp.New(`^https?://|(:443|:80)?/*$`)
	// A cloud's endpoints all have the same buckets. Other hosts in its domain, such as load balancers, may be anybody's store.
	cloudEndpoint = lazyregexp.New(`^s3 (.*\.)?s3(-fips|-accelerate)?(\.dualstack)?([.-][a-z-]+-\d)?(\.vpce)?\.amazonaws\.com$|^gs .*\.googleapis\.com$`)
)

// Of returns the place of a URL. What is no URL equals only itself.
func Of(raw string) Place {
	u, err := url.Parse(raw)
	if err != nil || u.Scheme == "" || u.Opaque != "" {
		return Place{bucket: raw}
	}
	query := u.Query()
	account, endpoint := query.Get("account"), endpointNoise.ReplaceAllString(strings.ToLower(query.Get("endpoint")), "")
	if cloudEndpoint.MatchString(u.Scheme+" "+endpoint) || endpoint == account+".blob.core.windows.net" {
		endpoint = ""
	}
	return Place{
		bucket: strings.Join([]string{u.Scheme, endpoint, account, u.Host}, " "),
		folder: strings.TrimSuffix(path.Join("/", u.Path), "/") + "/",
		local:  u.Scheme == "file",
	}
}

// Has reports whether other is p, or below it.
func (p Place) Has(other Place) bool {
	return p.bucket == other.bucket && strings.HasPrefix(other.folder, p.folder)
}

// SameBucket reports whether two places are lost together. Each local folder counts as a bucket.
func (p Place) SameBucket(other Place) bool {
	return p.Has(other) || other.Has(p) || (p.bucket == other.bucket && !p.local)
}

// Follow returns where a share is in the copy of the cluster's bucket, or "" if the share was not in that bucket.
func Follow(share, oldURL, newURL string) string {
	at, from, to := Of(share), Of(oldURL), Of(newURL)
	u, err := url.Parse(newURL)
	switch {
	case err != nil || (to.Has(at) && from.Has(to)): // the share is there already
		return ""
	case at == from:
		return newURL
	case from.Has(at):
		u.Path = path.Clean(to.folder + strings.TrimPrefix(at.folder, from.folder))
	case at.bucket == from.bucket && from.bucket != to.bucket && !to.local && !at.local:
		u.Path = strings.TrimSuffix(at.folder, "/") // beside the cluster's prefix
	default:
		return ""
	}
	return u.String()
}

// Name returns a URL without its options, for people.
func Name(raw string) string {
	name, _, _ := strings.Cut(raw, "?")
	return name
}
