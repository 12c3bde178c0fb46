package control

import "github.com/isthmusdata/isthmus/internal/topic"

func (sn *Snapshot) writeGroups(e *encoder) {
	e.uint(uint64(sn.groups.Len()))
	sn.groups.Scan(func(_ string, g *group) bool {
		for _, v := range []string{g.name, g.protocolType, g.protocol, g.leader} {
			e.string(v)
		}
		e.string(g.owner)
		e.int(int64(g.generation))
		e.int(g.emptySince)
		e.int(g.due)
		e.int(g.synced)
		e.int(g.record)
		e.uint(uint64(len(g.members)))
		for i := range g.members {
			writeMember(e, &g.members[i])
		}
		e.bytes(g.packed)
		g.consumers.write(e)
		e.bool(g.subscription.known)
		e.uint(uint64(len(g.subscription.topics)))
		for _, hash := range g.subscription.topics {
			e.uint(hash)
		}
		e.uint(uint64(g.offsets.Len()))
		g.offsets.Scan(func(k string, o CommittedOffset) bool {
			e.raw([]byte(k))
			e.int(int64(o.Offset))
			e.int(int64(o.LeaderEpoch))
			e.string(o.Metadata)
			e.int(o.At)
			e.int(o.record)
			e.int(o.sent)
			return e.err == nil
		})
		return e.err == nil
	})
}

func writeMember(e *encoder, m *Member) {
	for _, v := range []string{m.ID, m.InstanceID, m.ClientID, m.ClientHost} {
		e.string(v)
	}
	e.int(int64(m.SessionTimeoutMs))
	e.int(int64(m.RebalanceTimeoutMs))
	e.bytes(m.Assignment)
	e.uint(uint64(len(m.Protocols)))
	for _, p := range m.Protocols {
		e.string(p.Name)
		e.bytes(p.Metadata)
	}
}

func (gt *groupTable) read(d *decoder) {
	for range d.count("groups") {
		g := &group{record: noRecord}
		for _, v := range []*string{&g.name, &g.protocolType, &g.protocol, &g.leader} {
			*v = d.string("group")
		}
		if d.version >= 10 {
			g.owner = d.string("agent group")
		}
		g.generation, g.emptySince, g.due = d.int32("generation"), d.int(), d.int()
		if d.version >= 4 {
			g.synced, g.record = d.int(), d.int()
		}
		for range d.count("members") {
			g.members = append(g.members, readMember(d))
			if d.err != nil {
				return
			}
		}
		if d.version >= 4 {
			g.packed = d.bytes("packed members")
		}
		if d.version >= 12 {
			g.consumers = readConsumers(d)
		}
		if d.version >= 9 {
			g.subscription.known = d.bool()
			for range d.count("subscribed topics") {
				g.subscription.topics = append(g.subscription.topics, d.uint())
				if d.err != nil {
					return
				}
			}
		}
		for range d.count("offsets") {
			var k [partitionBytes]byte
			d.raw(k[:])
			o := CommittedOffset{Offset: topic.Offset(d.int()), LeaderEpoch: d.int32("epoch"), Metadata: d.string("metadata"), At: d.int()}
			if o.record = noRecord; d.version >= 4 {
				o.record = d.int()
			}
			if d.version >= 9 {
				o.sent = d.int()
			}
			if d.err != nil {
				return
			}
			g.offsets.Set(string(k[:]), o)
			gt.byTopic.Set(string(k[:idBytes])+g.name, struct{}{})
		}
		if d.err != nil {
			return
		}
		gt.offsets += g.offsets.Len()
		gt.subscribed += len(g.subscription.topics)
		gt.byName.Set(g.name, g)
		gt.budgets.chargeGroup(g, 1)
	}
	if d.version >= 4 {
		gt.readRecords(d)
	} else {
		gt.makeRecords()
	}
}

func readMember(d *decoder) Member {
	var m Member
	for _, v := range []*string{&m.ID, &m.InstanceID, &m.ClientID, &m.ClientHost} {
		*v = d.string("member")
	}
	m.SessionTimeoutMs, m.RebalanceTimeoutMs = d.int32("timeout"), d.int32("timeout")
	m.Assignment = d.bytes("assignment")
	for range d.count("protocols") {
		m.Protocols = append(m.Protocols, Protocol{Name: d.string("protocol"), Metadata: d.bytes("protocol")})
		if d.err != nil {
			break
		}
	}
	return m
}
