package wire

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

const keyShareFetch = int16(kmsg.ShareFetch)

// ShareAPIs are the APIs ShareFetch and ShareAcknowledge with handler h.
func ShareAPIs(h Handler) []API {
	return []API{
		{Key: keyShareFetch, Min: 1, Max: 2, ServeMin: 1, Handler: h, Weight: fetchWeight},
		{Key: int16(kmsg.ShareAcknowledge), Min: 1, Max: 2, ServeMin: 1, Handler: h, Weight: fetchWeight},
	}
}

// sharePause is the longest pause of a member of a share group that exceeds a quota of bytes. Its acknowledgements use the same connection,
// and must arrive before its locks expire. franz-go also gives up its share session if a request waits for 5 s.
const sharePause = time.Second

// countShareAnswer counts an answer to ShareFetch. One with records causes no pause. The member waits after the empty answers that it gets
// while it exceeds a quota, and these are free, as in Kafka.
func (c *Conn) countShareAnswer(now time.Time, r *Request, bytes int, withheld bool) {
	n, most := int64(bytes), time.Duration(0)
	if withheld {
		n, most = 0, sharePause
	}
	c.pause(now, quotaBytesOut, min(c.server.quotas.out.Take(now, n), most))
	if clients, user := r.clientQuotas(); clients != nil {
		c.pause(now, quota.ConsumerBytes.String(), min(clients.Take(now, quota.ConsumerBytes, user, r.ClientID, n), most))
	}
}
