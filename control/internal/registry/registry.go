package registry

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Registry holds all schemas and subjects, and each topic's schema settings. It implements base.Part.
type Registry struct {
	host Host

	stored   cow.Map[int32, *controlpb.StoredSchema]
	subjects cow.Map[string, *controlpb.Subject]      // by topic or group, then name; the name "" holds a group's default settings
	topics   cow.Map[string, *controlpb.TopicSchemas] // by topic id

	// The following fields are computed from the three maps above, and are not stored in snapshots.
	texts      map[int32]*Text
	byGUID     map[schema.GUID]*Text
	spellings  counts[string] // by normal form, the GUIDs
	holders    counts[int32]
	payers     counts[int32]
	uses       counts[use] // the names of the subjects that have, or refer to, each schema
	entries    map[entryKey]*controlpb.TopicSchema
	aliases    map[aliasKey]alias
	ofRegistry cow.Map[string, topic.ID] // topics with an outside registry; the key is REGISTRY/TOPIC-ID
	broken     cow.Map[string, topic.ID] // topics with breaks
	unread     cow.Map[string, topic.ID] // topics with a schema that the leader has yet to parse
	bytes      int64
}

// New returns an empty registry.
func New(host Host) Registry {
	return Registry{
		host: host, texts: map[int32]*Text{}, byGUID: map[schema.GUID]*Text{}, holders: counts[int32]{}, payers: counts[int32]{}, uses: counts[use]{},
		entries: map[entryKey]*controlpb.TopicSchema{}, aliases: map[aliasKey]alias{}, spellings: counts[string]{},
	}
}

// Size returns the number of stored schemas, and the total bytes charged to all budgets.
func (r *Registry) Size() (texts int, bytes int64) { return r.stored.Len(), r.bytes }

// InUse reports whether any schema is stored, or any topic has schema settings.
func (r *Registry) InUse() bool { return r.stored.Len()+r.topics.Len() > 0 }

// use is an index key. It finds the subjects of one topic or group that have a schema as a version or, if refers is set, that import it.
type use struct {
	id     int32
	holder string
	refers bool
}

// entryKey identifies a topic's schema by the id that its records carry: the outside id if there is one, or else the built-in id.
type entryKey struct {
	topic topic.ID
	id    int32
	key   bool
}

type aliasKey struct {
	registry string
	outside  schema.Tag
}

type alias struct {
	id      int32
	entries int
}

// counts has reference counts. For each key, such as a schema's id, it counts the references by each name: a holder, payer or subject.
type counts[K comparable] map[K]base.Counts

// add adds (sign 1) or removes (sign -1) a reference from name to key. It reports whether it has added the first or removed the last.
func (c counts[K]) add(key K, name string, sign int) bool {
	if c[key] == nil {
		c[key] = base.Counts{}
	}
	c[key].Add(name, sign)
	n := c[key][name]
	if len(c[key]) == 0 {
		delete(c, key)
	}
	return n == max(sign, 0)
}

// topicHolder is the key prefix of a topic's subjects. Keys omit the topic's name, so a deleted topic can be restored under a new name.
func topicHolder(id topic.ID) string  { return "t" + string(id[:]) }
func groupHolder(group string) string { return "g" + group + "/" }

func heldTopic(holder string) (id topic.ID, ok bool) {
	raw, ok := strings.CutPrefix(holder, "t")
	copy(id[:], raw)
	return id, ok && len(raw) == len(id)
}

func holderOf(key string, s *controlpb.Subject) string { return strings.TrimSuffix(key, s.GetName()) }

// overhead is the approximate number of bytes that one object takes in the indexes.
const overhead = 256

func subjectCost(s *controlpb.Subject) int64 { return overhead + 2*int64(len(s.GetName())) }

// linkCost returns the bytes that a budget pays for listing a schema in a topic or subject. Storing the schema is charged separately.
func linkCost(t *Text) int64 { return overhead * int64(1+t.reach) }

func versionCost(v *controlpb.SubjectVersion, t *Text) int64 {
	n := linkCost(t)
	for _, ref := range v.GetReferences() {
		n += overhead + int64(len(ref.GetName())+len(ref.GetSubject()))
	}
	return n
}

func (r *Registry) charge(payer string, bytes int64) {
	r.bytes += bytes
	r.host.Charge(payer, bytes)
}

func (r *Registry) room(payer string, bytes int64) error {
	if bytes == 0 {
		return nil
	}
	if err := r.host.Room(payer, bytes); err != nil {
		return err
	}
	if r.bytes+bytes > schema.MaxClusterBytes {
		return schema.Errorf(schema.NotPermitted, "the cluster's schemas take all of their %d MiB: delete subjects permanently, or topics", schema.MaxClusterBytes>>20)
	}
	return nil
}

// replace reports how a list has changed: it calls link with 1 for each new item, and then with -1 for each old item. It skips the items
// with which both lists begin and end. Adding first keeps a schema that both lists have from being deleted as unused.
func replace[T comparable](before, after []T, link func(x T, sign int)) {
	for len(before) > 0 && len(after) > 0 && before[0] == after[0] {
		before, after = before[1:], after[1:]
	}
	for len(before) > 0 && len(after) > 0 && before[len(before)-1] == after[len(after)-1] {
		before, after = before[:len(before)-1], after[:len(after)-1]
	}
	for _, x := range after {
		link(x, 1)
	}
	for _, x := range before {
		link(x, -1)
	}
}

// setSubject stores a subject, or removes it if it has no versions and no settings.
func (r *Registry) setSubject(holder string, s *controlpb.Subject) {
	name := s.GetName()
	old, had := r.subjects.Delete(holder + name)
	if had {
		r.charge(old.GetPayer(), -subjectCost(old))
	}
	if len(s.GetVersions()) > 0 || hasSettings(s) {
		r.subjects.Set(holder+name, s)
		r.charge(s.GetPayer(), subjectCost(s))
	}
	replace(old.GetVersions(), s.GetVersions(), func(v *controlpb.SubjectVersion, sign int) {
		t := r.texts[v.GetId()]
		r.uses.add(use{t.ID(), holder, false}, name, sign)
		for _, other := range t.imports {
			r.uses.add(use{other.ID(), holder, true}, name, sign)
		}
		r.charge(v.GetPayer(), int64(sign)*versionCost(v, t))
		r.pay(t, v.GetPayer(), sign)
		r.hold(t, holder, sign)
	})
}

// editSubject returns a copy of a subject. The caller may change the copy's fields and its list of versions.
func editSubject(s *controlpb.Subject, name, payer string) *controlpb.Subject {
	s = cmp.Or(s, &controlpb.Subject{})
	return &controlpb.Subject{
		Name: name, Versions: slices.Clone(s.GetVersions()), Payer: cmp.Or(s.GetPayer(), payer),
		Level: s.GetLevel(), PartnersLevel: s.GetPartnersLevel(), ReadOnly: s.GetReadOnly(), ReadWrite: s.GetReadWrite(), Normalize: s.Normalize,
	}
}

// Of returns a topic's stored schemas and schema settings, or nil.
func (r *Registry) Of(id topic.ID) *controlpb.TopicSchemas {
	x, _ := r.topics.Get(string(id[:]))
	return x
}

// editTopic returns a copy of a topic's schemas and schema settings. The caller may change the copy's fields and lists.
func (r *Registry) editTopic(id topic.ID) *controlpb.TopicSchemas {
	x := r.Of(id)
	return &controlpb.TopicSchemas{
		TopicId: id[:], Schemas: slices.Clone(x.GetSchemas()), Breaks: slices.Clone(x.GetBreaks()), Wanted: slices.Clone(x.GetWanted()),
		Contract: x.GetContract(), ListFields: x.GetListFields(), Registry: x.GetRegistry(), RegistryGroup: x.GetRegistryGroup(),
		Promoted: x.GetPromoted(), Importing: x.GetImporting(), Words: x.GetWords(), Derived: slices.Clone(x.GetDerived()), Former: x.GetFormer(),
		DerivedWith: x.GetDerivedWith(),
	}
}

// setTopic stores a topic's schemas and settings, or removes them if all are empty. Also call it after the topic's subjects have changed.
func (r *Registry) setTopic(x *controlpb.TopicSchemas) {
	id, key := topic.ID(x.GetTopicId()), string(x.GetTopicId())
	old, _ := r.topics.Delete(key)
	if len(x.GetSchemas())+len(x.GetBreaks())+len(x.GetWanted())+len(x.GetFormer()) > 0 || x.GetContract() || x.GetListFields() || x.GetRegistry() != "" {
		r.topics.Set(key, x)
	}
	replace(old.GetSchemas(), x.GetSchemas(), func(e *controlpb.TopicSchema, sign int) {
		r.linkEntry(id, cmp.Or(old.GetRegistry(), x.GetRegistry()), e, sign)
	})
	replace(old.GetSchemas(), x.GetSchemas(), func(e *controlpb.TopicSchema, sign int) {
		if sign > 0 { // add to r.entries only now: above, removing an old schema deletes its entryKey, which a new schema may share
			r.entries[keyOf(id, e)] = e
		}
	})
	replace(old.GetWanted(), x.GetWanted(), r.linkSeen) // after the entries, which may take over a schema that only this holds
	list := func(m *cow.Map[string, topic.ID], key string, in bool) {
		if m.Delete(key); in {
			m.Set(key, id)
		}
	}
	r.ofRegistry.Delete(old.GetRegistry() + "/" + key)
	list(&r.ofRegistry, x.GetRegistry()+"/"+key, x.GetRegistry() != "")
	list(&r.broken, key, len(x.GetBreaks()) > 0)
	list(&r.unread, key, r.firstUnread(x) >= 0)
}

func keyOf(t topic.ID, e *controlpb.TopicSchema) entryKey {
	return entryKey{t, cmp.Or(e.GetOutsideId(), e.GetId()), e.GetKey()}
}

// aliasesOf returns the id and the GUID that a topic's schema has in the outside registry, as far as it has them.
func aliasesOf(e *controlpb.TopicSchema) []schema.Tag {
	return slices.DeleteFunc([]schema.Tag{{ID: e.GetOutsideId()}, schema.NewTag(0, e.GetOutsideGuid())}, func(t schema.Tag) bool { return t == schema.Tag{} })
}

func hasAlias(e *controlpb.TopicSchema) bool { return len(aliasesOf(e)) > 0 }

func (r *Registry) linkEntry(id topic.ID, registry string, e *controlpb.TopicSchema, sign int) {
	delete(r.entries, keyOf(id, e))
	for _, tag := range aliasesOf(e) {
		at := aliasKey{registry, tag}
		if r.aliases[at] = (alias{e.GetId(), r.aliases[at].entries + sign}); r.aliases[at].entries == 0 {
			delete(r.aliases, at)
		}
	}
	t := r.texts[e.GetId()]
	r.charge(e.GetPayer(), int64(sign)*linkCost(t))
	r.pay(t, e.GetPayer(), sign)
	r.hold(t, topicHolder(id), sign)
}

// edit replaces each matching message of a list by a changed copy, and reports whether any message matched.
func edit[M proto.Message](list []M, matches func(M) bool, change func(M)) (found bool) {
	for i, m := range list {
		if matches(m) {
			list[i], found = proto.CloneOf(m), true
			change(list[i])
		}
	}
	return found
}

// ForgetTopic removes the subjects, schemas and schema settings of a purged topic.
func (r *Registry) ForgetTopic(id topic.ID) {
	for _, key := range []bool{true, false} {
		r.setSubject(topicHolder(id), &controlpb.Subject{Name: schema.SubjectOf("", key)})
	}
	r.setTopic(&controlpb.TopicSchemas{TopicId: id[:]})
}

// ForgetGroup removes a deleted group's subjects. A topic keeps the schemas that the group paid for, and the topic's share pays instead.
func (r *Registry) ForgetGroup(group string) {
	for key, s := range base.Each(&r.subjects, "") {
		holder := holderOf(key, s)
		if holder == groupHolder(group) {
			r.setSubject(holder, &controlpb.Subject{Name: s.GetName()})
		} else if id, ok := heldTopic(holder); ok {
			heir, s := sharePayer+r.host.ShareOf(id), editSubject(s, s.GetName(), "")
			paid := edit(s.Versions, func(v *controlpb.SubjectVersion) bool { return v.GetPayer() == group }, func(v *controlpb.SubjectVersion) { v.Payer = heir })
			if s.GetPayer() == group {
				s.Payer, paid = heir, true
			}
			if paid {
				r.setSubject(holder, s)
			}
		}
	}
	for _, x := range base.Each(&r.topics, "") {
		id := topic.ID(x.GetTopicId())
		heir, x := sharePayer+r.host.ShareOf(id), r.editTopic(id)
		named := edit(x.Schemas, func(e *controlpb.TopicSchema) bool { return e.GetPayer() == group }, func(e *controlpb.TopicSchema) { e.Payer = heir })
		if edit(x.Wanted, func(w *controlpb.WantedSchema) bool { return w.GetPayer() == group }, func(w *controlpb.WantedSchema) { w.Payer = heir }) {
			named = true
		}
		if x.GetRegistryGroup() == group {
			x.RegistryGroup, named = "", true
		}
		if named {
			r.setTopic(x)
		}
	}
}
