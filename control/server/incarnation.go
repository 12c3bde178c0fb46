package server

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
)

// checkIncarnation refuses an agent that has logged in at a later incarnation of this cluster. Anybody can claim that, so it changes nothing
// for other callers.
func (s *service) checkIncarnation(ctx context.Context) error {
	for _, header := range metadata.ValueFromIncomingContext(ctx, controlpb.IncarnationHeader) {
		own := s.node.Identity()
		cluster, number, _ := strings.Cut(header, "/")
		if seen, err := strconv.ParseUint(number, 10, 32); err == nil && cluster == own.ClusterID && uint32(seen) > own.Incarnation {
			return fmt.Errorf("%w: this node has incarnation %d, and the agent has seen %d; restart the agent only if this node is the right one",
				raft.ErrNotLeader, own.Incarnation, seen)
		}
	}
	return nil
}
