package agent

import (
	"context"

	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

// These methods show what an agent's credentials allow, which neither its clients nor its metrics can see.

// Bucket returns the bucket of a share with the credentials of one of the agent's roles. The roles themselves get only the methods
// that they need.
func (a *Agent) Bucket(ctx context.Context, share, role string) (objstore.Store, error) {
	o, err := a.stores.store(ctx, share, role)
	if err != nil {
		return nil, err // a nil pointer in the interface would not be nil
	}
	return o, nil
}

// Certificate returns the holder of the certificate that the agent presents to its peers.
func (a *Agent) Certificate() *certs.Holder { return a.certificate }
