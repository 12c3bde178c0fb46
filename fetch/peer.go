package fetch

import (
	"context"
	"io"
	"net"

	"github.com/isthmusdata/isthmus/internal/chunk"
)

// PeerTransport sends requests to the agents of the same group and zone.
type PeerTransport interface {
	// Ask sends the frame of a request to addr and returns the want bytes that it asks for. An error means that the
	// agent refused, or that it did not answer.
	Ask(ctx context.Context, addr string, frame []byte, want int64) ([]byte, error)
}

// PeerServer sends the chunks that this agent owns to the other agents of the group and zone.
type PeerServer struct{ server *chunk.PeerServer }

// PeerServer returns the server for the chunks of this agent.
func (h *Handler) PeerServer() *PeerServer { return &PeerServer{h.reader.PeerServer()} }

// Serve accepts connections until Close, and then returns nil.
func (s *PeerServer) Serve(l net.Listener) error { return s.server.Serve(l) }

// Close closes all connections and waits for them.
func (s *PeerServer) Close() { s.server.Close() }

// AnswerPeer answers one request of another agent as PeerServer does, but over a connection of the caller. The error is
// the connection's.
func (h *Handler) AnswerPeer(ctx context.Context, conn io.ReadWriter) error {
	return h.reader.AnswerPeer(ctx, conn)
}

// ReadPeerAnswer reads the answer to a request for want bytes. It calls begun when it has read the header.
func ReadPeerAnswer(r io.Reader, want int64, begun func()) ([]byte, error) {
	return chunk.ReadPeerAnswer(r, want, begun)
}
