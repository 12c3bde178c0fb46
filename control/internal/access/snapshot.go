package control

import (
	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// accessSnapshot is the part of a snapshot with the access config and the audit log.
type accessSnapshot struct {
	version     uint64
	enforcement enforcement
	nextEvent   uint64
	groups      *btree.Map[string, *controlpb.AgentGroup]
	grants      *btree.Map[string, *grant]
	offers      *btree.Map[string, *offer]
	origins     *btree.Map[string, groupOrigin]
	bindings    *btree.Map[string, *binding]
	joinTokens  *btree.Map[string, *controlpb.JoinToken]
	gossip      *btree.Map[string, *gossipKeys]
	audit       *btree.Map[uint64, *controlpb.AuditEvent]
	hidden      bool // write no secrets
}

func (s *State) snapshotAccess() accessSnapshot {
	return accessSnapshot{
		version: s.access.version, enforcement: s.access.enforcement, nextEvent: s.audit.last, groups: s.access.groups.Copy(), grants: s.access.grants.Copy(), bindings: s.access.bindings.Copy(),
		joinTokens: s.access.joinTokens.Copy(), gossip: s.access.gossip.Copy(), audit: s.audit.events.Copy(),
		offers: s.access.offers.Copy(), origins: s.access.origins.Copy(),
	}
}

func writeShare(e *encoder, sh *controlpb.Share) {
	e.strings([]string{sh.GetBucket(), sh.GetRegion(), sh.GetKmsKey(), sh.GetAccount()})
	e.uint(uint64(len(sh.GetRoles())))
	for _, r := range sh.GetRoles() {
		e.strings([]string{r.GetGroup(), r.GetRole(), r.GetRoleArn(), r.GetExternalId()})
	}
}

func readShare(d *decoder) *controlpb.Share {
	sh := &controlpb.Share{}
	if d.version < 2 {
		sh.Bucket = d.string("bucket")
		return sh
	}
	d.texts("share", &sh.Bucket, &sh.Region, &sh.KmsKey, &sh.Account)
	for range d.upTo(maxShareRoles, "share roles") {
		r := &controlpb.ShareRole{}
		d.texts("share role", &r.Group, &r.Role, &r.RoleArn, &r.ExternalId)
		if d.err != nil {
			break
		}
		sh.Roles = append(sh.Roles, r)
	}
	return sh
}

func (sn *accessSnapshot) write(e *encoder) {
	e.uint(sn.version)
	e.uint(uint64(sn.enforcement))
	if e.version >= 13 {
		sn.writeOrigins(e)
		sn.writeOffers(e)
	}
	e.uint(uint64(sn.groups.Len()))
	sn.groups.Scan(func(_ string, g *controlpb.AgentGroup) bool {
		writeAgentGroup(e, g)
		return e.err == nil
	})
	e.uint(uint64(sn.grants.Len()))
	sn.grants.Scan(func(_ string, g *grant) bool {
		writeGrant(e, g.pb)
		e.bool(g.expired)
		if e.version >= 13 {
			e.bool(g.unasked)
			e.uint(g.id)
		}
		return e.err == nil
	})
	e.uint(uint64(sn.bindings.Len()))
	sn.bindings.Scan(func(_ string, b *binding) bool {
		m := b.pb.GetMatch()
		e.strings([]string{b.pb.GetName(), b.pb.GetGroup(), m.GetMethod(), m.GetArn(), m.GetUniqueId(), m.GetIssuer(), m.GetSubject(), m.GetUri()})
		e.strings(b.pb.GetRoles())
		e.strings(b.pb.GetShares())
		e.strings(b.pb.GetIdPrefixes())
		e.bool(b.pb.GetAdmin())
		e.int(int64(b.pb.GetMaxAgents()))
		e.bool(b.joined)
		b.use.write(e)
		e.string(m.GetClaim())
		e.bool(b.pb.GetView())
		e.strings(b.pb.GetOwn())
		e.strings(b.pb.GetMember())
		e.bool(b.pb.GetCatalog())
		return e.err == nil
	})
	e.uint(uint64(sn.joinTokens.Len()))
	sn.joinTokens.Scan(func(_ string, t *controlpb.JoinToken) bool {
		e.bytes(t.GetHash())
		e.int(t.GetUntil())
		e.string(t.GetGroup())
		e.strings(t.GetRoles())
		e.strings(t.GetIdPrefixes())
		return e.err == nil
	})
	e.uint(uint64(sn.gossip.Len()))
	sn.gossip.Scan(func(group string, k *gossipKeys) bool {
		e.string(group)
		e.uint(k.epoch)
		e.uint(k.least)
		e.uint(uint64(k.step))
		e.uint(k.began)
		if e.version >= 13 {
			e.bool(k.unused)
		}
		e.uint(uint64(len(k.keys)))
		for _, key := range k.keys {
			if sn.hidden {
				key = make([]byte, len(key))
			}
			e.bytes(key)
		}
		return e.err == nil
	})
	e.uint(sn.nextEvent)
	e.uint(uint64(sn.audit.Len()))
	sn.audit.Scan(func(number uint64, v *controlpb.AuditEvent) bool {
		e.uint(number)
		e.int(v.GetTime())
		e.strings([]string{v.GetKind(), v.GetIdentity(), v.GetBinding(), v.GetGroup(), v.GetAgent(), v.GetGrant(), v.GetShare(), v.GetTopic(), v.GetDetail()})
		e.int(v.GetBytes())
		e.int(v.GetRecords())
		return e.err == nil
	})
}

func writeGrant(e *encoder, g *controlpb.Grant) {
	e.strings([]string{g.GetName(), g.GetGroup(), g.GetShare(), g.GetAccess(), g.GetTopic(), g.GetConsumerGroup()})
	e.bool(g.GetPrefix())
	e.bool(g.GetCreate())
	e.int(g.GetUntil())
}

func readGrant(d *decoder) *controlpb.Grant {
	g := &controlpb.Grant{}
	texts := []*string{&g.Name, &g.Group, &g.Share, &g.Access, &g.Topic, &g.ConsumerGroup}
	if d.version < 8 {
		texts = texts[:5]
	}
	d.texts("grant", texts...)
	g.Prefix, g.Create, g.Until = d.bool(), d.bool(), d.int()
	return g
}

func writeAgentGroup(e *encoder, g *controlpb.AgentGroup) {
	e.string(g.GetName())
	e.strings(g.GetRoles())
	e.strings(g.GetZones())
	e.string(g.GetNote())
	e.bool(g.GetQuota() != nil)
	if q := g.GetQuota(); q != nil {
		for _, n := range []int64{q.GetBytesIn(), q.GetBytesOut(), q.GetRequests(), q.GetConnections(), q.GetProducerIds(), q.GetPartitions(), q.GetTransactionMs()} {
			e.int(n)
		}
	}
	e.strings(g.GetTopicPrefixes())
	e.bool(g.GetBudgets() != nil)
	if g.GetBudgets() == nil {
		return
	}
	for _, n := range budgetFields(g.GetBudgets()) {
		if e.bool(*n != nil); *n != nil {
			e.int(**n)
		}
	}
}

func readAgentGroup(d *decoder) *controlpb.AgentGroup {
	g := &controlpb.AgentGroup{Name: d.string("group"), Roles: d.strings("roles"), Zones: d.strings("zones"), Note: d.string("note")}
	if d.bool() {
		q := &controlpb.Quota{}
		for _, n := range []*int64{&q.BytesIn, &q.BytesOut, &q.Requests, &q.Connections, &q.ProducerIds, &q.Partitions} {
			*n = d.int()
		}
		if d.version >= 8 {
			q.TransactionMs = d.int()
		}
		g.Quota = q
	}
	if d.version < 10 {
		return g
	}
	if g.TopicPrefixes = d.strings("topic prefixes"); d.bool() {
		g.Budgets = &controlpb.Budgets{}
		for _, n := range budgetFields(g.Budgets) {
			if d.bool() {
				*n = new(d.int())
			}
		}
	}
	return g
}

// readAccess reads the access config and the audit log. Snapshots of version 1 have neither.
func (s *State) readAccess(d *decoder) {
	if d.version < 2 {
		return
	}
	s.access.version = d.uint()
	if d.version >= 10 {
		s.access.enforcement = enforcement(d.upTo(uint64(enforced), "enforcement"))
	}
	if d.version >= 13 {
		s.access.readOrigins(d)
		s.access.readOffers(d)
	}
	for range d.count("groups") {
		g := readAgentGroup(d)
		if d.err != nil {
			return
		}
		s.access.setGroup(g)
	}
	for range d.count("grants") {
		g := &grant{pb: readGrant(d), expired: d.bool()}
		if d.version >= 13 {
			g.unasked, g.id = d.bool(), d.uint()
		}
		if d.err != nil {
			return
		}
		s.access.setGrant(g)
	}
	for range d.count("bindings") {
		b := readBinding(d)
		if d.err != nil {
			return
		}
		s.access.setBinding(b)
	}
	for range d.count("join tokens") {
		t := &controlpb.JoinToken{Hash: d.bytes("hash"), Until: d.int(), Group: d.string("group"), Roles: d.strings("roles"), IdPrefixes: d.strings("id prefixes")}
		if d.err != nil {
			return
		}
		s.access.setToken(t)
	}
	s.access.readGossipKeys(d)
	s.audit.read(d)
}

func readBinding(d *decoder) *binding {
	m := &controlpb.Match{}
	b := &binding{pb: &controlpb.Binding{Match: m}}
	d.texts("binding", &b.pb.Name, &b.pb.Group, &m.Method, &m.Arn, &m.UniqueId, &m.Issuer, &m.Subject, &m.Uri)
	b.pb.Roles, b.pb.Shares, b.pb.IdPrefixes = d.strings("roles"), d.strings("shares"), d.strings("id prefixes")
	b.pb.Admin, b.pb.MaxAgents, b.joined = d.bool(), d.int32("agents"), d.bool()
	b.use.read(d)
	if d.version >= 11 {
		m.Claim, b.pb.View, b.pb.Own, b.pb.Member = d.string("claim"), d.bool(), d.strings("owned shares"), d.strings("groups of a member")
	}
	if d.version >= 12 {
		b.pb.Catalog = d.bool()
	}
	return b
}

func (ac *accessConfig) readGossipKeys(d *decoder) {
	for range d.count("gossip keys") {
		group := d.string("group")
		k := &gossipKeys{epoch: d.uint(), least: d.uint(), step: rotation(d.upTo(uint64(turning), "rotation")), began: d.uint()}
		k.unused = d.version >= 13 && d.bool()
		n := d.upTo(maxKeys, "gossip keys")
		if n == 0 {
			d.fail("group %q has no gossip key", group)
		}
		for range n {
			k.keys = append(k.keys, d.bytes("gossip key"))
		}
		if d.err != nil {
			return
		}
		ac.gossip.Set(group, k)
	}
}

func (al *auditLog) read(d *decoder) {
	al.last = d.uint()
	for range d.count("audit events") {
		v := &controlpb.AuditEvent{Number: d.uint(), Time: d.int()}
		d.texts("event", &v.Kind, &v.Identity, &v.Binding, &v.Group, &v.Agent, &v.Grant, &v.Share, &v.Topic, &v.Detail)
		v.Bytes, v.Records = d.int(), d.int()
		if last, _, some := al.events.Max(); some && v.GetNumber() <= last {
			d.fail("audit event %d comes after %d", v.GetNumber(), last)
		}
		if d.err != nil {
			return
		}
		al.events.Set(v.GetNumber(), v)
		al.queues.push(v)
	}
}
