package wire

import "github.com/twmb/franz-go/pkg/kmsg"

// ShareGroupRules are the first rules of the control plane that have share groups.
const ShareGroupRules = 9

const keyShareFetch = int16(kmsg.ShareFetch)

// ShareAPIs are the APIs ShareFetch and ShareAcknowledge with handler h.
func ShareAPIs(h Handler) []API {
	return []API{
		{Key: keyShareFetch, Min: 1, Max: 2, ServeMin: 1, Handler: h, Weight: fetchWeight, Rules: ShareGroupRules},
		{Key: int16(kmsg.ShareAcknowledge), Min: 1, Max: 2, ServeMin: 1, Handler: h, Weight: fetchWeight, Rules: ShareGroupRules},
	}
}
