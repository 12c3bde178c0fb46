package controlpb

// The windows of HTTP/2's flow control, in bytes, for both ends. Without fixed ones, gRPC measures the connection with a ping after
// nearly every message, which doubles the packets and wake-ups of small calls. At 20 ms between two regions, a stream carries 50 MB/s.
const (
	StreamWindow     = 1 << 20
	ConnectionWindow = 16 << 20
)
