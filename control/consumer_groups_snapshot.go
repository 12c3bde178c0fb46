package control

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (sn *Snapshot) writeGroups(e *base.Encoder) {
	e.Uint(uint64(sn.groups.Len()))
	sn.groups.Scan(func(_ string, g *group) bool {
		for _, v := range []string{g.name, g.protocolType, g.protocol, g.leader} {
			e.String(v)
		}
		e.String(g.owner)
		e.Int(int64(g.generation))
		e.Int(g.emptySince)
		e.Int(g.due)
		e.Int(g.synced)
		e.Int(g.record)
		e.Uint(uint64(len(g.members)))
		for i := range g.members {
			writeMember(e, &g.members[i])
		}
		e.Bytes(g.packed)
		g.consumers.write(e)
		if e.Version >= 19 {
			e.Bool(g.copied)
			e.Int(g.copiedUntil)
		}
		e.Bool(g.subscription.known)
		e.Uint(uint64(len(g.subscription.topics)))
		for _, hash := range g.subscription.topics {
			e.Uint(hash)
		}
		e.Uint(uint64(g.offsets.Len()))
		g.offsets.Scan(func(k string, o CommittedOffset) bool {
			e.Raw([]byte(k))
			e.Int(int64(o.Offset))
			e.Int(int64(o.LeaderEpoch))
			e.String(o.Metadata)
			e.Int(o.At)
			e.Int(o.record)
			e.Int(o.sent)
			return e.Err == nil
		})
		return e.Err == nil
	})
}

func writeMember(e *base.Encoder, m *Member) {
	for _, v := range []string{m.ID, m.InstanceID, m.ClientID, m.ClientHost} {
		e.String(v)
	}
	e.Int(int64(m.SessionTimeoutMs))
	e.Int(int64(m.RebalanceTimeoutMs))
	e.Bytes(m.Assignment)
	e.Uint(uint64(len(m.Protocols)))
	for _, p := range m.Protocols {
		e.String(p.Name)
		e.Bytes(p.Metadata)
	}
}

func (gt *groupTable) read(d *base.Decoder) {
	for range d.Count("groups") {
		g := &group{record: noRecord}
		for _, v := range []*string{&g.name, &g.protocolType, &g.protocol, &g.leader} {
			*v = d.String("group")
		}
		if d.Version >= 10 {
			g.owner = d.String("agent group")
		}
		g.generation, g.emptySince, g.due = d.Int32("generation"), d.Int(), d.Int()
		if d.Version >= 4 {
			g.synced, g.record = d.Int(), d.Int()
		}
		for range d.Count("members") {
			g.members = append(g.members, readMember(d))
			if d.Err != nil {
				return
			}
		}
		if d.Version >= 4 {
			g.packed = d.Bytes("packed members")
		}
		if d.Version >= 12 {
			g.consumers = readConsumers(d)
		}
		if d.Version >= 19 {
			g.copied, g.copiedUntil = d.Bool(), d.Int()
		}
		if d.Version >= 9 {
			g.subscription.known = d.Bool()
			for range d.Count("subscribed topics") {
				g.subscription.topics = append(g.subscription.topics, d.Uint())
				if d.Err != nil {
					return
				}
			}
		}
		for range d.Count("offsets") {
			var k [partitionBytes]byte
			d.Raw(k[:])
			o := CommittedOffset{Offset: topic.Offset(d.Int()), LeaderEpoch: d.Int32("epoch"), Metadata: d.String("metadata"), At: d.Int()}
			if o.record = noRecord; d.Version >= 4 {
				o.record = d.Int()
			}
			if d.Version >= 9 {
				o.sent = d.Int()
			}
			if d.Err != nil {
				return
			}
			g.offsets.Set(string(k[:]), o)
			gt.byTopic.Set(string(k[:idBytes])+g.name, struct{}{})
		}
		if d.Err != nil {
			return
		}
		gt.offsets += g.offsets.Len()
		gt.subscribed += len(g.subscription.topics)
		gt.byName.Set(g.name, g)
		gt.budgets.chargeGroup(g, 1)
	}
	if d.Version >= 4 {
		gt.readRecords(d)
	} else {
		gt.makeRecords()
	}
}

func readMember(d *base.Decoder) Member {
	var m Member
	for _, v := range []*string{&m.ID, &m.InstanceID, &m.ClientID, &m.ClientHost} {
		*v = d.String("member")
	}
	m.SessionTimeoutMs, m.RebalanceTimeoutMs = d.Int32("timeout"), d.Int32("timeout")
	m.Assignment = d.Bytes("assignment")
	for range d.Count("protocols") {
		m.Protocols = append(m.Protocols, Protocol{Name: d.String("protocol"), Metadata: d.Bytes("protocol")})
		if d.Err != nil {
			break
		}
	}
	return m
}
