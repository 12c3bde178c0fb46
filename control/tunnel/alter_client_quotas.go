package tunnel

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

// alterClientQuotas answers AlterClientQuotas.
//
// Sets and removes quotas of users and client ids in the agent's group. A name of null is the default. An entry with a fault, or with
// the entity of an earlier one, is answered 42 and changes nothing. The others are applied together, unless validate_only is set.
//
// Left out: quotas of IP addresses, answered 42.
func (t *Tunnel) alterClientQuotas(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.AlterClientQuotasRequest)
	rules, refused, err := t.clientRules(ctx, c, false)
	if err != nil {
		return nil, err
	}
	invalid, seen := make([]*fault, len(req.Entries)), map[quota.Entity]bool{}
	var all []quota.Change
	for i := 0; i < len(req.Entries) && refused == nil; i++ {
		changes, err := quotaChanges(&req.Entries[i], seen)
		if err != nil {
			invalid[i] = &fault{kafka.InvalidRequest, err.Error()}
		}
		for _, q := range changes {
			if q.Rate != rules.Quotas.Of(q.Entity).Rates[q.Key] {
				all = append(all, q)
			}
		}
	}
	if refused == nil && !req.ValidateOnly {
		if refused, err = t.changeRules(ctx, c, &controlpb.ClientRulesChange{Quotas: controlpb.EncodeQuotas(all)}); err != nil {
			return nil, err
		}
	}
	resp := kmsg.NewPtrAlterClientQuotasResponse()
	for i, asked := range req.Entries {
		entry := kmsg.NewAlterClientQuotasResponseEntry()
		for _, part := range asked.Entity {
			x := kmsg.NewAlterClientQuotasResponseEntryEntity()
			x.Type, x.Name = part.Type, part.Name
			entry.Entity = append(entry.Entity, x)
		}
		if f := cmp.Or(invalid[i], refused); f != nil {
			entry.ErrorCode, entry.ErrorMessage = f.code, f.message()
		}
		resp.Entries = append(resp.Entries, entry)
	}
	return resp, nil
}

// quotaChanges reads an entry, and adds its entity to seen.
func quotaChanges(entry *kmsg.AlterClientQuotasRequestEntry, seen map[quota.Entity]bool) (changes []quota.Change, _ error) {
	e, err := quotaEntity(entry.Entity)
	if err != nil {
		return nil, err
	}
	if seen[e] {
		return nil, fmt.Errorf("the request names %s twice", e)
	}
	seen[e] = true
	var named [quota.Keys]bool
	for _, op := range entry.Ops {
		key, err := quota.ParseKey(op.Key)
		if err != nil {
			return nil, err
		}
		if named[key] {
			return nil, fmt.Errorf("the request names %s twice", key)
		}
		named[key] = true
		change := quota.Change{Entity: e, Key: key}
		if !op.Remove {
			if change.Rate, err = op.Value, key.CheckRate(op.Value); err != nil {
				return nil, err
			}
		}
		changes = append(changes, change)
	}
	return changes, nil
}

func quotaEntity(parts []kmsg.AlterClientQuotasRequestEntryEntity) (e quota.Entity, _ error) {
	for _, part := range parts {
		name := &e.User
		switch part.Type {
		case entityUser:
		case entityClient:
			name = &e.Client
		case entityIP:
			return e, errors.New("there are no quotas of IP addresses: isthmus group alter --connections limits the connections of a group")
		default:
			return e, fmt.Errorf("there are no quotas for entities of the type %q", safe(part.Type))
		}
		if name.Given() {
			return e, fmt.Errorf("an entity has the type %s twice", part.Type)
		}
		if *name = (quota.Name{Default: part.Name == nil, Text: text(part.Name)}); !name.Given() {
			return e, fmt.Errorf("the name of the %s is empty", part.Type)
		}
	}
	return e, e.Check()
}
