package wire

import (
	"cmp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

// The quotas of users and client ids apply beside those of all clients together. A client waits for the one that it exceeds most.

// SetClientQuotas sets the quotas of users and client ids. Call it before Serve.
func (s *Server) SetClientQuotas(c *quota.Clients) { s.quotas.clients = c }

// clientQuotas returns the quotas of users and client ids and the name of the request's user, or nil if there are none.
func (r *Request) clientQuotas() (_ *quota.Clients, user string) {
	if c := r.Conn.server.quotas.clients; c != nil && c.Any() {
		return c, cmp.Or(r.Conn.User(), strings.TrimPrefix(Anonymous, "User:"))
	}
	return nil, ""
}

// countForClient counts n for a quota of the request's user and client id.
func (r *Request) countForClient(now time.Time, k quota.Key, n int) {
	if c, user := r.clientQuotas(); c != nil && n > 0 {
		r.Conn.pause(now, k.String(), c.Take(now, k, user, r.ClientID, int64(n)))
	}
}

// countClientRequest counts a request of some bytes for the quotas of its user and client id.
func (r *Request) countClientRequest(bytes int) {
	switch req := r.Body.(type) {
	case *kmsg.ApiVersionsRequest, *kmsg.SASLHandshakeRequest, *kmsg.SASLAuthenticateRequest:
		return // the user isn't known yet
	case *kmsg.ProduceRequest:
		r.countForClient(r.Read, quota.ProducerBytes, bytes)
	case *kmsg.CreateTopicsRequest:
		partitions := 0
		for _, t := range req.Topics {
			partitions += max(int(t.NumPartitions), len(t.ReplicaAssignment), 1)
		}
		if !req.ValidateOnly {
			r.countForClient(r.Read, quota.Mutations, partitions)
		}
	case *kmsg.CreatePartitionsRequest:
		if !req.ValidateOnly {
			r.countForClient(r.Read, quota.Mutations, len(req.Topics))
		}
	case *kmsg.DeleteTopicsRequest:
		r.countForClient(r.Read, quota.Mutations, len(req.Topics)+len(req.TopicNames))
	}
	r.countForClient(r.Read, quota.RequestPercentage, 1)
}
