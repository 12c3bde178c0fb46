package s3store

import (
	"context"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/auth"
	endpoints "github.com/aws/smithy-go/endpoints"
)

// readEndpoint remembers the endpoint of GETs. The SDK would run its rules twice for each GET, although nothing that they
// depend on changes in a store.
type readEndpoint struct {
	rules s3.EndpointResolverV2
	known atomic.Pointer[endpoints.Endpoint]
}

// ResolveEndpoint implements s3.EndpointResolverV2. It returns a copy, because the SDK changes the ways to sign that it finds there.
func (r *readEndpoint) ResolveEndpoint(ctx context.Context, params s3.EndpointParameters) (endpoints.Endpoint, error) {
	known := r.known.Load()
	if known == nil {
		resolved, err := r.rules.ResolveEndpoint(ctx, params)
		if err != nil {
			return resolved, err
		}
		known = &resolved
		r.known.Store(known)
	}
	own := *known
	own.Properties = smithy.Properties{}
	own.Properties.SetAll(&known.Properties)
	if ways, ok := auth.GetAuthOptions(&known.Properties); ok {
		copies := make([]*auth.Option, len(ways))
		for i, way := range ways {
			copies[i] = &auth.Option{SchemeID: way.SchemeID}
			copies[i].IdentityProperties.SetAll(&way.IdentityProperties)
			copies[i].SignerProperties.SetAll(&way.SignerProperties)
		}
		auth.SetAuthOptions(&own.Properties, copies)
	}
	return own, nil
}
