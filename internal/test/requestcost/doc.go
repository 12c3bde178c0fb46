// Package requestcost tests that no Kafka request costs more than a multiple of its size and of what its sender may see. It contains only
// tests.
//
// The test asks an agent and the tunnel which requests they serve, and builds them from kmsg's types. So it covers a new request or field by
// itself, but fails until a plain form of the request succeeds or has a row in plainErrors. To look at one request with longer lists:
//
//	go test ./internal/test/requestcost -v -run /OffsetFetch -entries 100000 -all-versions
//
// make full-requests fills the lists to their limits.
package requestcost
