package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// ConsumerGroupDescribe is tunnelled.
func (b *broker) consumerGroupDescribe() wire.API {
	return b.tunnelled(kmsg.ConsumerGroupDescribe, consumerGroupDescribeFailed)
}

func consumerGroupDescribeFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrConsumerGroupDescribeResponse()
	for _, name := range r.(*kmsg.ConsumerGroupDescribeRequest).Groups {
		g := kmsg.NewConsumerGroupDescribeResponseGroup()
		g.Group, g.ErrorCode, g.ErrorMessage = name, f.code, f.text
		resp.Groups = append(resp.Groups, g)
	}
	return resp
}
