package azurestore

import context "context"

type SAS interface {
	Invalidate()
	Query(ctx context.Context) (string, error)
}
