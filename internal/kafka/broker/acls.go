package broker

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// The requests about ACLs and client quotas are tunnelled, and concern the agent's own group. If the control plane doesn't answer, the
// code is REQUEST_TIMED_OUT (7). While the group's authorizer is off, those about ACLs get SECURITY_DISABLED (54), as from a Kafka broker
// without an authorizer, which tools know how to handle.

// aboutACLs returns the API of a request about ACLs.
func (b *broker) aboutACLs(key kmsg.Key, failed failedResponse) wire.API {
	return b.api(key, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		ctx, cancel := context.WithTimeout(ctx, b.cfg.CallTimeout)
		defer cancel()
		resp, err := b.send(ctx, r, r.Body)
		switch {
		case err != nil && b.ACLs.Mode() == acl.Off: // the control plane is away, but the answer is known
			return failed(r.Body, fault{kafka.SecurityDisabled, new(acl.Disabled(b.GroupName))}), nil
		case err != nil:
			return b.fail(r, err, failed), nil
		case key != kmsg.DescribeACLs:
			b.RulesChanged()
		}
		return resp, nil
	})
}

// describeACLs serves DescribeAcls.
func (b *broker) describeACLs() wire.API {
	return b.aboutACLs(kmsg.DescribeACLs, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrDescribeACLsResponse()
		resp.ErrorCode, resp.ErrorMessage = f.code, f.text
		return resp
	})
}

// createACLs serves CreateAcls.
func (b *broker) createACLs() wire.API {
	return b.aboutACLs(kmsg.CreateACLs, func(r kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrCreateACLsResponse()
		for range r.(*kmsg.CreateACLsRequest).Creations {
			result := kmsg.NewCreateACLsResponseResult()
			result.ErrorCode, result.ErrorMessage = f.code, f.text
			resp.Results = append(resp.Results, result)
		}
		return resp
	})
}

// deleteACLs serves DeleteAcls.
func (b *broker) deleteACLs() wire.API {
	return b.aboutACLs(kmsg.DeleteACLs, func(r kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrDeleteACLsResponse()
		for range r.(*kmsg.DeleteACLsRequest).Filters {
			result := kmsg.NewDeleteACLsResponseResult()
			result.ErrorCode, result.ErrorMessage = f.code, f.text
			resp.Results = append(resp.Results, result)
		}
		return resp
	})
}

// describeClientQuotas serves DescribeClientQuotas.
func (b *broker) describeClientQuotas() wire.API {
	return b.tunnelled(kmsg.DescribeClientQuotas, func(_ kmsg.Request, f fault) kmsg.Response {
		resp := kmsg.NewPtrDescribeClientQuotasResponse()
		resp.ErrorCode, resp.ErrorMessage = f.code, f.text
		return resp
	})
}

// alterClientQuotas serves AlterClientQuotas.
func (b *broker) alterClientQuotas() wire.API {
	return b.api(kmsg.AlterClientQuotas, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		defer b.RulesChanged()
		return b.call(ctx, r, alterClientQuotasFailed), nil
	})
}

func alterClientQuotasFailed(r kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrAlterClientQuotasResponse()
	for _, asked := range r.(*kmsg.AlterClientQuotasRequest).Entries {
		entry := kmsg.NewAlterClientQuotasResponseEntry()
		entry.ErrorCode, entry.ErrorMessage = f.code, f.text
		for _, part := range asked.Entity {
			x := kmsg.NewAlterClientQuotasResponseEntryEntity()
			x.Type, x.Name = part.Type, part.Name
			entry.Entity = append(entry.Entity, x)
		}
		resp.Entries = append(resp.Entries, entry)
	}
	return resp
}
