package tunnel

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

// Kafka's types of entities.
const entityUser, entityClient, entityIP = "user", "client-id", "ip"

// describeClientQuotas answers DescribeClientQuotas.
//
// Lists the quotas of users and client ids in the agent's group. A component of the filter selects a name, the default, or both and all
// other names. A strict filter leaves out entities that have a part that it doesn't name. There are no quotas of IP addresses.
func (t *Tunnel) describeClientQuotas(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.DescribeClientQuotasRequest)
	resp := kmsg.NewPtrDescribeClientQuotasResponse()
	rules, f, err := t.clientRules(ctx, c, false)
	if err != nil {
		return nil, err
	}
	var filter quotaFilter
	if f == nil {
		filter, f = quotaFilterOf(req.Components)
	}
	if f != nil {
		resp.ErrorCode, resp.ErrorMessage = f.code, f.message()
		return resp, nil
	}
	resp.Entries = []kmsg.DescribeClientQuotasResponseEntry{} // Java's client fails on null
	for _, r := range rules.Quotas {
		if filter[entityIP] == nil && filter.selects(entityUser, r.User, req.Strict) && filter.selects(entityClient, r.Client, req.Strict) {
			resp.Entries = append(resp.Entries, quotaEntry(r))
		}
	}
	return resp, nil
}

// quotaFilter has the components of a filter by type of entity.
type quotaFilter map[string]*kmsg.DescribeClientQuotasRequestComponent

func quotaFilterOf(components []kmsg.DescribeClientQuotasRequestComponent) (quotaFilter, *fault) {
	filter := quotaFilter{}
	for i := range components {
		x := &components[i]
		switch {
		case x.EntityType != entityUser && x.EntityType != entityClient && x.EntityType != entityIP:
			return nil, &fault{kafka.UnsupportedVersion, fmt.Sprintf("there are no quotas for entities of the type %q", safe(x.EntityType))}
		case filter[x.EntityType] != nil:
			return nil, &fault{kafka.InvalidRequest, fmt.Sprintf("the filter names the type %s twice", x.EntityType)}
		case x.MatchType < kmsg.QuotasMatchTypeExact || x.MatchType > kmsg.QuotasMatchTypeAny:
			return nil, &fault{kafka.InvalidRequest, fmt.Sprintf("a filter can't have the match type %d", x.MatchType)}
		case (x.MatchType == kmsg.QuotasMatchTypeExact) != (x.Match != nil):
			return nil, &fault{kafka.InvalidRequest, "a filter has a name if its match type is exact, and only then"}
		}
		filter[x.EntityType] = x
	}
	if filter[entityIP] != nil && len(filter) > 1 {
		return nil, &fault{kafka.InvalidRequest, "a filter for IP addresses can't name users or client ids"}
	}
	return filter, nil
}

func (f quotaFilter) selects(kind string, n quota.Name, strict bool) bool {
	switch x := f[kind]; {
	case x == nil:
		return !strict || !n.Given()
	case x.MatchType == kmsg.QuotasMatchTypeExact:
		return n.Text != "" && n.Text == *x.Match
	case x.MatchType == kmsg.QuotasMatchTypeDefault:
		return n.Default
	}
	return n.Given()
}

func quotaEntry(r quota.Rule) kmsg.DescribeClientQuotasResponseEntry {
	entry := kmsg.NewDescribeClientQuotasResponseEntry()
	for i, n := range []quota.Name{r.User, r.Client} {
		if n.Given() {
			x := kmsg.NewDescribeClientQuotasResponseEntryEntity()
			x.Type, x.Name = []string{entityUser, entityClient}[i], optional(n.Text)
			entry.Entity = append(entry.Entity, x)
		}
	}
	for _, q := range (quota.Rules{r}).Changes() {
		v := kmsg.NewDescribeClientQuotasResponseEntryValue()
		v.Key, v.Value = q.Key.String(), q.Rate
		entry.Values = append(entry.Values, v)
	}
	return entry
}
