package open

import (
	"context"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// With opens the bucket of a URL with further settings for access.
func With(ctx context.Context, url string, by Access) (objstore.Store, error) {
	spec, err := Parse(url)
	if err != nil {
		return nil, err
	}
	if spec, err = spec.By(by); err != nil {
		return nil, err
	}
	return spec.Open(ctx)
}
