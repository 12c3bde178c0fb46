package controlpb

import (
	"math"

	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

// The state, the server and the client convert these messages alike. A number that doesn't fit becomes one that fails the value's Check.

func small[T ~int8](n int32) T {
	if n < 0 || n > math.MaxInt8 {
		return -1
	}
	return T(n)
}

// EncodeACLs converts ACLs to messages.
func EncodeACLs(acls []acl.ACL) []*Acl {
	out := make([]*Acl, len(acls))
	for i, a := range acls {
		out[i] = &Acl{
			Principal: a.Principal, ResourceType: int32(a.Type), Name: a.Name, Pattern: int32(a.Pattern),
			Operation: int32(a.Operation), Permission: int32(a.Permission), Host: a.Host,
		}
	}
	return out
}

// DecodeACLs converts messages to ACLs. It doesn't check them.
func DecodeACLs(acls []*Acl) []acl.ACL {
	out := make([]acl.ACL, len(acls))
	for i, a := range acls {
		out[i] = acl.ACL{
			Principal: a.GetPrincipal(), Resource: acl.Resource{Type: small[acl.ResourceType](a.GetResourceType()), Name: a.GetName()},
			Pattern: small[acl.Pattern](a.GetPattern()), Operation: small[acl.Operation](a.GetOperation()),
			Permission: small[acl.Permission](a.GetPermission()), Host: a.GetHost(),
		}
	}
	return out
}

// DecodeMode converts the mode of an authorizer. It doesn't check it.
func DecodeMode(mode int32) acl.Mode { return small[acl.Mode](mode) }

// EncodeDenials converts denials to messages.
func EncodeDenials(denials []acl.Denial) []*AclDenial {
	out := make([]*AclDenial, len(denials))
	for i, d := range denials {
		out[i] = &AclDenial{Principal: d.Principal, Operation: int32(d.Operation), ResourceType: int32(d.Type), Name: d.Name, Host: d.Host, Times: d.Times}
	}
	return out
}

// Decode converts the message. It doesn't check the denial.
func (x *AclDenial) Decode() acl.Denial {
	return acl.Denial{Host: x.GetHost(), Times: x.GetTimes(), Attempt: acl.Attempt{
		Principal: x.GetPrincipal(), Operation: small[acl.Operation](x.GetOperation()),
		Resource: acl.Resource{Type: small[acl.ResourceType](x.GetResourceType()), Name: x.GetName()},
	}}
}

// Attempt returns what the request asks about. It doesn't check it.
func (x *CheckClientRequest) Attempt() acl.Attempt {
	return (&AclDenial{Principal: x.GetPrincipal(), Operation: x.GetOperation(), ResourceType: x.GetResourceType(), Name: x.GetName()}).Decode().Attempt
}

// EncodeQuotas converts changes of quotas to messages.
func EncodeQuotas(changes []quota.Change) []*ClientQuota {
	text := func(n quota.Name) *string {
		if !n.Given() {
			return nil
		}
		return &n.Text
	}
	out := make([]*ClientQuota, len(changes))
	for i, c := range changes {
		out[i] = &ClientQuota{User: text(c.User), ClientId: text(c.Client), Key: uint32(c.Key), Rate: c.Rate}
	}
	return out
}

// DecodeQuotas converts messages to changes of quotas. It doesn't check them.
func DecodeQuotas(quotas []*ClientQuota) []quota.Change {
	name := func(text *string) quota.Name {
		if text == nil {
			return quota.Name{}
		}
		return quota.Name{Default: *text == "", Text: *text}
	}
	out := make([]quota.Change, len(quotas))
	for i, q := range quotas {
		out[i] = quota.Change{Entity: quota.Entity{User: name(q.User), Client: name(q.ClientId)}, Key: quota.Key(min(q.GetKey(), uint32(quota.Keys))), Rate: q.GetRate()}
	}
	return out
}
