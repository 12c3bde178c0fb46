package server

import (
	"bufio"
	"context"
	"fmt"

	"google.golang.org/grpc"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// backupPart is the size of a message of a backup, in bytes.
const backupPart = 256 << 10

// Backup sends a copy of the state.
func (s *service) Backup(_ *controlpb.BackupRequest, stream grpc.ServerStreamingServer[controlpb.BackupResponse]) error {
	if _, err := s.authorizeRead(stream.Context(), access.CallBackup, 0, 0, 0); err != nil {
		return err
	}
	out := bufio.NewWriterSize(backupStream{stream}, backupPart)
	if err := s.node.Backup(stream.Context(), out); err != nil {
		return fmt.Errorf("back up the control plane: %w", err)
	}
	return out.Flush()
}

type backupStream struct {
	stream grpc.ServerStreamingServer[controlpb.BackupResponse]
}

// Write implements io.Writer.
func (b backupStream) Write(p []byte) (int, error) {
	return len(p), b.stream.Send(&controlpb.BackupResponse{Data: p})
}

// secrets returns the cluster's authority, encrypted. Without a key for that, it returns nothing: then a restored cluster
// has a new authority.
func (s *service) secrets(ctx context.Context) ([]byte, error) {
	select {
	case <-s.opened:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if s.seal == nil {
		return nil, nil
	}
	s.sealing.Lock()
	defer s.sealing.Unlock()
	if s.sealed == nil {
		exported, err := s.authority.Export()
		if err != nil {
			return nil, err
		}
		if s.sealed, err = s.seal(ctx, s.node.Identity().ClusterID, exported); err != nil {
			return nil, fmt.Errorf("encrypt the cluster's keys: %w", err)
		}
	}
	return s.sealed, nil
}
