package access

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// ConfigSnapshot is the part of a snapshot with the access config and the audit log.
type ConfigSnapshot struct {
	version     uint64
	enforcement enforcement
	nextEvent   uint64
	archived    uint64
	shares      *cow.Map[string, Share]
	groups      *cow.Map[string, *controlpb.AgentGroup]
	grants      *cow.Map[string, *grant]
	offers      *cow.Map[string, *offer]
	origins     *cow.Map[string, groupOrigin]
	bindings    *cow.Map[string, *Binding]
	joinTokens  *cow.Map[string, *controlpb.JoinToken]
	gossip      *cow.Map[string, *gossipKeys]
	audit       *cow.Map[uint64, *controlpb.AuditEvent]
	hidden      bool // if set, Write replaces the keys that encrypt the agents' gossip with zeros
}

// SnapshotConfig copies the access config and the audit log for a snapshot. State.Parts provides this package's other data.
func (s *State) SnapshotConfig() ConfigSnapshot {
	return ConfigSnapshot{
		version: s.config.version, enforcement: s.config.enforcement, nextEvent: s.audit.last, groups: s.config.groups.Copy(), grants: s.config.grants.Copy(), bindings: s.config.bindings.Copy(),
		joinTokens: s.config.joinTokens.Copy(), gossip: s.config.gossip.Copy(), audit: s.audit.events.Copy(),
		offers: s.config.offers.Copy(), origins: s.config.origins.Copy(), shares: s.config.shares.Copy(), archived: s.audit.archived,
	}
}

func writeShare(e *base.Encoder, sh *controlpb.Share) {
	e.Strings([]string{sh.GetBucket(), sh.GetRegion(), sh.GetKmsKey(), sh.GetAccount()})
	e.Uint(uint64(len(sh.GetRoles())))
	for _, r := range sh.GetRoles() {
		e.Strings([]string{r.GetGroup(), r.GetRole(), r.GetRoleArn(), r.GetExternalId()})
		if e.Version >= 20 && r.GetRole() == controlpb.AccessTable {
			e.String(r.GetTables())
		}
	}
}

func readShare(d *base.Decoder) *controlpb.Share {
	sh := &controlpb.Share{}
	if d.Version < 2 {
		sh.Bucket = d.String("bucket")
		return sh
	}
	d.Texts("share", &sh.Bucket, &sh.Region, &sh.KmsKey, &sh.Account)
	for range d.UpTo(maxShareRoles, "share roles") {
		r := &controlpb.ShareRole{}
		d.Texts("share role", &r.Group, &r.Role, &r.RoleArn, &r.ExternalId)
		if d.Version >= 20 && r.GetRole() == controlpb.AccessTable {
			r.Tables = d.String("tables of a share role")
		}
		if d.Err != nil {
			break
		}
		sh.Roles = append(sh.Roles, r)
	}
	return sh
}

// Archived returns the number of the last archived audit event. Package control writes it at the start of a snapshot, so Write omits it.
func (sn *ConfigSnapshot) Archived() uint64 { return sn.archived }

// ReadArchived reads the number of the last archived audit event from a snapshot.
func (s *State) ReadArchived(d *base.Decoder) { s.audit.archived = d.Uint() }

func (sn *ConfigSnapshot) writeShares(e *base.Encoder) {
	e.Uint(uint64(sn.shares.Len()))
	sn.shares.Scan(func(_ string, sh Share) bool {
		e.Uint(uint64(sh.NameID))
		writeShare(e, sh.PB)
		e.Bool(sh.Marked)
		e.Int(sh.Swept)
		if e.Version >= 13 {
			e.Uint(sh.id)
		}
		return e.Err == nil
	})
}

func (s *State) readShares(d *base.Decoder) {
	for range d.Count("shares") {
		nameID := s.names.ReadID(d)
		sh := Share{NameID: nameID, PB: readShare(d)}
		if d.Version >= 5 {
			sh.Marked, sh.Swept = d.Bool(), d.Int()
		}
		if d.Version >= 13 {
			sh.id = d.Uint()
		}
		if d.Err != nil {
			return
		}
		sh.PB.Name = s.names.ByID[nameID]
		s.config.shares.Set(s.names.ByID[nameID], sh)
	}
}

// Write encodes the copied access config and audit log.
func (sn *ConfigSnapshot) Write(e *base.Encoder) {
	sn.writeShares(e)
	e.Uint(sn.version)
	e.Uint(uint64(sn.enforcement))
	if e.Version >= 13 {
		sn.writeOrigins(e)
		sn.writeOffers(e)
	}
	e.Uint(uint64(sn.groups.Len()))
	sn.groups.Scan(func(_ string, g *controlpb.AgentGroup) bool {
		writeAgentGroup(e, g)
		return e.Err == nil
	})
	e.Uint(uint64(sn.grants.Len()))
	sn.grants.Scan(func(_ string, g *grant) bool {
		writeGrant(e, g.pb)
		e.Bool(g.expired)
		if e.Version >= 13 {
			e.Bool(g.unasked)
			e.Uint(g.id)
		}
		return e.Err == nil
	})
	e.Uint(uint64(sn.bindings.Len()))
	sn.bindings.Scan(func(_ string, b *Binding) bool {
		m := b.pb.GetMatch()
		e.Strings([]string{b.pb.GetName(), b.pb.GetGroup(), m.GetMethod(), m.GetArn(), m.GetUniqueId(), m.GetIssuer(), m.GetSubject(), m.GetUri()})
		e.Strings(b.pb.GetRoles())
		e.Strings(b.pb.GetShares())
		e.Strings(b.pb.GetIdPrefixes())
		e.Bool(b.pb.GetAdmin())
		e.Int(int64(b.pb.GetMaxAgents()))
		e.Bool(b.joined)
		b.use.write(e)
		e.String(m.GetClaim())
		e.Bool(b.pb.GetView())
		e.Strings(b.pb.GetOwn())
		e.Strings(b.pb.GetMember())
		e.Bool(b.pb.GetCatalog())
		if e.Version >= 20 {
			e.String(b.pb.GetHost())
		}
		return e.Err == nil
	})
	e.Uint(uint64(sn.joinTokens.Len()))
	sn.joinTokens.Scan(func(_ string, t *controlpb.JoinToken) bool {
		e.Bytes(t.GetHash())
		e.Int(t.GetUntil())
		e.String(t.GetGroup())
		e.Strings(t.GetRoles())
		e.Strings(t.GetIdPrefixes())
		if e.Version >= 20 {
			e.String(t.GetHost())
		}
		return e.Err == nil
	})
	e.Uint(uint64(sn.gossip.Len()))
	sn.gossip.Scan(func(group string, k *gossipKeys) bool {
		e.String(group)
		e.Uint(k.epoch)
		e.Uint(k.least)
		e.Uint(uint64(k.step))
		e.Uint(k.began)
		if e.Version >= 13 {
			e.Bool(k.unused)
		}
		e.Uint(uint64(len(k.keys)))
		for _, key := range k.keys {
			if sn.hidden {
				key = make([]byte, len(key))
			}
			e.Bytes(key)
		}
		return e.Err == nil
	})
	e.Uint(sn.nextEvent)
	e.Uint(uint64(sn.audit.Len()))
	sn.audit.Scan(func(number uint64, v *controlpb.AuditEvent) bool {
		e.Uint(number)
		e.Int(v.GetTime())
		e.Strings([]string{v.GetKind(), v.GetIdentity(), v.GetBinding(), v.GetGroup(), v.GetAgent(), v.GetGrant(), v.GetShare(), v.GetTopic(), v.GetDetail()})
		e.Int(v.GetBytes())
		e.Int(v.GetRecords())
		return e.Err == nil
	})
}

func writeGrant(e *base.Encoder, g *controlpb.Grant) {
	e.Strings([]string{g.GetName(), g.GetGroup(), g.GetShare(), g.GetAccess(), g.GetTopic(), g.GetConsumerGroup()})
	e.Bool(g.GetPrefix())
	e.Bool(g.GetCreate())
	e.Int(g.GetUntil())
}

func readGrant(d *base.Decoder) *controlpb.Grant {
	g := &controlpb.Grant{}
	texts := []*string{&g.Name, &g.Group, &g.Share, &g.Access, &g.Topic, &g.ConsumerGroup}
	if d.Version < 8 {
		texts = texts[:5]
	}
	d.Texts("grant", texts...)
	g.Prefix, g.Create, g.Until = d.Bool(), d.Bool(), d.Int()
	g.CopyOf = originalOf(g.GetName())
	return g
}

func writeAgentGroup(e *base.Encoder, g *controlpb.AgentGroup) {
	e.String(g.GetName())
	e.Strings(g.GetRoles())
	e.Strings(g.GetZones())
	e.String(g.GetNote())
	e.Bool(g.GetQuota() != nil)
	if q := g.GetQuota(); q != nil {
		for _, n := range []int64{q.GetBytesIn(), q.GetBytesOut(), q.GetRequests(), q.GetConnections(), q.GetProducerIds(), q.GetPartitions(), q.GetTransactionMs()} {
			e.Int(n)
		}
	}
	e.Strings(g.GetTopicPrefixes())
	e.Bool(g.GetBudgets() != nil)
	if g.GetBudgets() == nil {
		return
	}
	for _, n := range storedBudgets(g.GetBudgets(), e.Version) {
		if e.Bool(*n != nil); *n != nil {
			e.Int(**n)
		}
	}
}

func readAgentGroup(d *base.Decoder) *controlpb.AgentGroup {
	g := &controlpb.AgentGroup{Name: d.String("group"), Roles: d.Strings("roles"), Zones: d.Strings("zones"), Note: d.String("note")}
	if d.Bool() {
		q := &controlpb.Quota{}
		for _, n := range []*int64{&q.BytesIn, &q.BytesOut, &q.Requests, &q.Connections, &q.ProducerIds, &q.Partitions} {
			*n = d.Int()
		}
		if d.Version >= 8 {
			q.TransactionMs = d.Int()
		}
		g.Quota = q
	}
	if d.Version < 10 {
		return g
	}
	if g.TopicPrefixes = d.Strings("topic prefixes"); d.Bool() {
		g.Budgets = &controlpb.Budgets{}
		for _, n := range storedBudgets(g.Budgets, d.Version) {
			if d.Bool() {
				*n = new(d.Int())
			}
		}
	}
	return g
}

// ReadConfig decodes the access config and the audit log from a snapshot. The version of the log rules and the numbered names of shares and
// groups must have been decoded before. Snapshots of version 1 have only shares.
func (s *State) ReadConfig(d *base.Decoder) {
	s.audit.queues.rules = s.rules()
	s.readShares(d)
	if d.Version < 2 {
		return
	}
	s.config.version = d.Uint()
	if d.Version >= 10 {
		s.config.enforcement = enforcement(d.UpTo(uint64(enforced), "enforcement"))
	}
	if d.Version >= 13 {
		s.config.readOrigins(d)
		s.config.readOffers(d)
	}
	for range d.Count("groups") {
		g := readAgentGroup(d)
		if d.Err != nil {
			return
		}
		s.config.setGroup(g)
	}
	for range d.Count("grants") {
		g := &grant{pb: readGrant(d), expired: d.Bool()}
		if d.Version >= 13 {
			g.unasked, g.id = d.Bool(), d.Uint()
		}
		if d.Err != nil {
			return
		}
		s.config.setGrant(g)
	}
	for range d.Count("bindings") {
		b := readBinding(d)
		if d.Err != nil {
			return
		}
		s.config.setBinding(b)
	}
	for range d.Count("join tokens") {
		t := &controlpb.JoinToken{Hash: d.Bytes("hash"), Until: d.Int(), Group: d.String("group"), Roles: d.Strings("roles"), IdPrefixes: d.Strings("id prefixes")}
		if d.Version >= 20 {
			t.Host = d.String("host")
		}
		if d.Err != nil {
			return
		}
		s.config.setToken(t)
	}
	s.config.readGossipKeys(d)
	s.audit.read(d)
}

func readBinding(d *base.Decoder) *Binding {
	m := &controlpb.Match{}
	b := &Binding{pb: &controlpb.Binding{Match: m}}
	d.Texts("binding", &b.pb.Name, &b.pb.Group, &m.Method, &m.Arn, &m.UniqueId, &m.Issuer, &m.Subject, &m.Uri)
	b.pb.Roles, b.pb.Shares, b.pb.IdPrefixes = d.Strings("roles"), d.Strings("shares"), d.Strings("id prefixes")
	b.pb.Admin, b.pb.MaxAgents, b.joined = d.Bool(), d.Int32("agents"), d.Bool()
	b.use.read(d)
	if d.Version >= 11 {
		m.Claim, b.pb.View, b.pb.Own, b.pb.Member = d.String("claim"), d.Bool(), d.Strings("owned shares"), d.Strings("groups of a member")
	}
	if d.Version >= 12 {
		b.pb.Catalog = d.Bool()
	}
	if d.Version >= 20 {
		b.pb.Host = d.String("host")
	}
	return b
}

func (ac *accessConfig) readGossipKeys(d *base.Decoder) {
	for range d.Count("gossip keys") {
		group := d.String("group")
		k := &gossipKeys{epoch: d.Uint(), least: d.Uint(), step: rotation(d.UpTo(uint64(turning), "rotation")), began: d.Uint()}
		k.unused = d.Version >= 13 && d.Bool()
		n := d.UpTo(maxKeys, "gossip keys")
		if n == 0 {
			d.Fail("group %q has no gossip key", group)
		}
		for range n {
			k.keys = append(k.keys, d.Bytes("gossip key"))
		}
		if d.Err != nil {
			return
		}
		ac.gossip.Set(group, k)
	}
}

func (al *auditLog) read(d *base.Decoder) {
	al.last = d.Uint()
	for range d.Count("audit events") {
		v := &controlpb.AuditEvent{Number: d.Uint(), Time: d.Int()}
		d.Texts("event", &v.Kind, &v.Identity, &v.Binding, &v.Group, &v.Agent, &v.Grant, &v.Share, &v.Topic, &v.Detail)
		v.Bytes, v.Records = d.Int(), d.Int()
		if last, _, some := al.events.Max(); some && v.GetNumber() <= last {
			d.Fail("audit event %d comes after %d", v.GetNumber(), last)
		}
		if d.Err != nil {
			return
		}
		al.events.Set(v.GetNumber(), v)
		al.queues.push(v)
	}
}
