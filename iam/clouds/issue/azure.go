package issue

import (
	"context"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/clouds/containers"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore/azurestore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// azureToken returns a shared access signature for the container.
func azureToken(ctx context.Context, spec open.Spec, role iam.Role, _ policy.Layout) (Token, error) {
	if err := spec.CheckTokens(false); err != nil { // the operator who names the endpoint must not learn the issuer's own token
		return Token{}, fmt.Errorf("%w: %w", ErrImpossible, err)
	}
	expires := time.Now().Add(containers.TokenLife)
	query, err := azurestore.Delegate(ctx, spec.Azure, cloudpolicy.Signed(role), expires)
	return Token{Value: query, Expires: expires}, err
}
