package client

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// seenIncarnation adds the incarnation of the last login to every call. After a failover, the old leader may still run. It refuses such
// calls, so the client looks for another leader.
type seenIncarnation struct {
	header atomic.Pointer[map[string]string]
}

func (s *seenIncarnation) note(clusterID string, incarnation uint32) {
	if incarnation > 1 { // nothing precedes the first
		s.header.Store(&map[string]string{controlpb.IncarnationHeader: fmt.Sprintf("%s/%d", clusterID, incarnation)})
	}
}

// GetRequestMetadata implements credentials.PerRPCCredentials.
func (s *seenIncarnation) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	if header := s.header.Load(); header != nil {
		return *header, nil
	}
	return nil, nil
}

// RequireTransportSecurity implements credentials.PerRPCCredentials.
func (*seenIncarnation) RequireTransportSecurity() bool { return false }
