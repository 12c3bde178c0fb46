package sim

import (
	"bytes"
	"maps"
	"math"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// keysFacts is a model of what the state should know. A restore puts it back too.
type keysFacts struct {
	grants   map[string]*controlpb.Grant // by name, expired ones included
	levels   map[string]uint32           // of each group's last login
	records  map[topic.Partition]topic.Offset
	switched bool
	earlier  map[string]bool // the groups that could read just before the switch
}

func newKeysFacts() keysFacts {
	return keysFacts{grants: map[string]*controlpb.Grant{}, levels: map[string]uint32{}, records: map[topic.Partition]topic.Offset{}}
}

func (f keysFacts) clone() keysFacts {
	f.grants, f.levels, f.records = maps.Clone(f.grants), maps.Clone(f.levels), maps.Clone(f.records)
	return f
}

// keysLoot is what the groups have got, and what they can try it on. No restore takes it back.
type keysLoot struct {
	keys    []heldKey
	known   map[segment.Encryption]int // by key: its index in keys
	extents []storedExtent             // the encrypted ones, in the order in which they were stored
	// granted is how many extents were stored when a group last got a location of a topic with a grant.
	granted map[groupTopic]int
}

type groupTopic struct {
	group string
	topic topic.ID
}

// heldKey is a read key with the first location that came with it.
type heldKey struct {
	segment.Location
	holders map[string]bool
}

type storedExtent struct {
	object        segment.Object
	partition     topic.Partition
	position      uint32
	stored, plain []byte // its first bytes
}

func newKeysLoot() keysLoot {
	return keysLoot{known: map[segment.Encryption]int{}, granted: map[groupTopic]int{}}
}

// has reports whether a group has a grant that is valid now, and matches.
func (k *keys) has(group string, matches func(*controlpb.Grant) bool) bool {
	for _, g := range k.facts.grants {
		if valid := g.GetUntil() == 0 || k.w.unix() < g.GetUntil(); valid && g.GetGroup() == group && matches(g) {
			return true
		}
	}
	return false
}

func isForReading(g *controlpb.Grant) bool { return g.GetAccess() != controlpb.RoleProduce }

// mayRead reports whether a group may read a topic, or the whole share if name is empty.
func (k *keys) mayRead(group, name string) bool {
	return k.has(group, func(g *controlpb.Grant) bool { return isForReading(g) && (g.GetTopic() == "" || g.GetTopic() == name) })
}

// applied updates the facts, and checks when the share switches.
func (k *keys) applied(c *controlpb.Command, r state.Result) {
	f, ch := &k.facts, c.GetChangeWalls().GetChange()
	switches := !f.switched && k.state.Encrypted(keysShare)
	if switches {
		f.switched, f.earlier = true, map[string]bool{}
		for _, g := range k.groups {
			f.earlier[g.name] = k.has(g.name, isForReading)
		}
	}
	switch g, q := ch.GetPutGrant(), c.GetLogin().GetRequest(); {
	case r.Code != 0:
	case g != nil:
		first := g.GetTopic() != "" && f.grants[g.GetName()] == nil && !k.has(g.GetGroup(), isForReading)
		if first && !f.switched && k.state.Rules() >= base.EncryptionRules {
			k.w.violated("I20: %s gets its first grant for a part of a share that stays plain", g.GetGroup())
		}
		f.grants[g.GetName()] = g
	case q != nil:
		f.levels[q.GetGroup()] = q.GetFeatureLevel()
	default:
		delete(f.grants, ch.GetRemoveGrant())
	}
	if !switches || ch.GetEncryptShare() != "" {
		return
	}
	if k.state.PlainObjects(keysShare) > 0 {
		k.w.saw("share with plain objects switched")
	}
	for _, g := range k.groups {
		if f.levels[g.name] == olderLevel && k.has(g.name, func(*controlpb.Grant) bool { return true }) {
			k.w.violated("I20: the share switches by itself, although %s has an agent that can't decrypt", g.name)
		}
	}
}

// checkCode checks that a plan is refused only for a reason.
func (k *keys) checkCode(g *keysGroup, p topic.Partition, code int16) {
	switch {
	case code == 0, !k.mayRead(g.name, keysTopicOf(p)), g.name == jobsGroup: // a worker gets locations only with tasks
	case k.facts.switched && g.level < access.EncryptionLevel:
		k.w.saw("older agent shut out")
	case code == state.NotYetEncrypted && !k.mayNamePlain(g.name):
		k.w.saw("partner waits for a rewrite")
	default:
		k.w.violated("I20: %s has a grant for %s, but gets code %d", g.name, keysTopicOf(p), code)
	}
}

func (k *keys) mayNamePlain(group string) bool {
	return !k.facts.switched || k.facts.earlier[group] || k.mayRead(group, "")
}

// received checks the locations that a group gets, and lets it keep their keys.
func (k *keys) received(g *keysGroup, locations ...segment.Location) {
	w := k.w
	for _, l := range locations {
		encrypted := !w.secrets.of[l.Object.Nonce].IsZero()
		switch name := keysTopicOf(l.Partition); {
		case !k.mayRead(g.name, name):
			w.violated("I20: %s gets a location of %s without a grant", g.name, name)
		case !encrypted && !k.mayNamePlain(g.name):
			w.violated("I20: the new partner %s gets the name of %s, which has all topics in the clear", g.name, l.Object.ID)
		case encrypted && g.level < access.EncryptionLevel:
			w.violated("I20: %s gets a location in %s, which its older agent would report as damaged", g.name, l.Object.ID)
		case encrypted && l.Encryption.Key() == nil:
			w.violated("I20: %s gets a location in %s without a read key", g.name, l.Object.ID)
		case encrypted:
			k.keep(g, &l)
		}
	}
}

func (k *keys) keep(g *keysGroup, l *segment.Location) {
	k.checkReadable(l)
	at, known := k.loot.known[l.Encryption]
	if !known {
		at = len(k.loot.keys)
		k.loot.known[l.Encryption], k.loot.keys = at, append(k.loot.keys, heldKey{*l, map[string]bool{}})
	}
	k.loot.keys[at].holders[g.name] = true
	k.loot.granted[groupTopic{g.name, l.Partition.Topic}] = len(k.loot.extents)
}

// stored notes an extent of an object in the bucket.
func (k *keys) stored(o segment.Object, p topic.Partition, position, length uint32) {
	if k.w.secrets.of[o.Nonce].IsZero() {
		return
	}
	body := k.objects[segment.Key(clusterName, o)]
	end := position + min(length, 32)
	k.loot.extents = append(k.loot.extents, storedExtent{o, p, position, body[position:end], k.w.decrypted(o, body)[position:end]})
}

// tryKeys tries every key that a group has ever got on every extent that was ever stored.
func (k *keys) tryKeys() {
	var data []byte
	for _, key := range k.loot.keys {
		for i := range k.loot.extents {
			e := &k.loot.extents[i]
			data = append(data[:0], e.stored...)
			if err := key.Encryption.Apply(data, int64(e.position)); err != nil {
				k.w.violated("I20: the key for %s: %v", key.Object.ID, err)
			}
			if bytes.Equal(data, e.plain) {
				k.opened(&key, i)
			}
		}
	}
}

// opened checks that a key may open an extent.
func (k *keys) opened(key *heldKey, extent int) {
	e := &k.loot.extents[extent]
	for _, g := range k.groups {
		if key.holders[g.name] && extent >= k.loot.granted[groupTopic{g.name, e.partition.Topic}] {
			k.w.violated("I20: %s can decrypt records of %s in %s, which no grant let it read", g.name, keysTopicOf(e.partition), e.object.ID)
		}
	}
	if !e.object.ID.Compacted() {
		return
	}
	k.w.saw("key of a merged extent")
	if e.object != key.Object || e.position != key.Position { // another extent may have records that were deleted before the grant
		k.w.violated("I20: the key for one extent of %s opens another", key.Object.ID)
	}
}

// checkIndex checks that the index alone can read every committed record.
func (k *keys) checkIndex() {
	for _, p := range keysPartitions {
		records := topic.Offset(0)
		for _, l := range k.state.Plan(p, 0, math.MaxInt32).Locations {
			k.checkReadable(&l)
			records += topic.Offset(l.Records)
		}
		if records != k.facts.records[p] {
			k.w.violated("I3: the index has %d of the %d records of %s", records, k.facts.records[p], p)
		}
	}
}

func (k *keys) checkReadable(l *segment.Location) {
	if err := segment.VerifyRange(k.w.bytesAt(k.objects[segment.Key(clusterName, l.Object)], l), l); err != nil {
		k.w.violated("I20: the records of %s at %d can't be decrypted: %v", l.Partition, l.Base, err)
	}
}
