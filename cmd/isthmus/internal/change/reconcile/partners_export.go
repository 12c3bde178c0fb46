package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// partnersExport turns the plain entries of an export into entries of partners.
type partnersExport struct {
	*Cluster
	view     *mirrors.Cluster
	plain    world               // the objects of the export
	inShare  map[id][]id         // by share: its topics, grants and roles
	servers  map[string][]string // by group
	bound    map[string]bool     // the groups that have a binding in the export
	excepted []string            // the shares that some grant for all shares leaves out
}

// ExportPartners gives each partner an entry in place of its parts, if that entry expands to exactly those. LeftOut names the others.
// Without all, it does so only for guests.
func (x *Cluster) ExportPartners(ctx context.Context, f *clusterfile.File, all bool) (err error) {
	if !all && len(x.Guests) == 0 {
		return nil
	}
	e := partnersExport{Cluster: x, plain: world{}, inShare: map[id][]id{}, servers: map[string][]string{}, bound: map[string]bool{}}
	for _, b := range f.Bindings {
		e.bound[b.Grant.Group] = true
	}
	for _, g := range f.Grants {
		e.excepted = append(e.excepted, g.Except...)
	}
	for _, b := range x.Bindings {
		if b.Host != "" {
			e.servers[b.Group] = bindings.SortedNames(append(e.servers[b.Group], b.Host))
		}
	}
	if e.view, err = mirrors.From(ctx, x.Cluster, planner.Parts...); err != nil {
		return fmt.Errorf("read the partners: %w", err)
	}
	for _, object := range objectsOf(&clusterfile.File{Shares: f.Shares, Groups: f.Groups, Topics: f.Topics, Tables: f.Tables, Grants: f.Grants}) {
		in := id{shareKind, object.ties(x.objects).share}
		e.plain[object.id()], e.inShare[in] = object, append(e.inShare[in], object.id())
	}
	index, taken := x.indexParts(e.view.AccessConfig), map[id]bool{}
	for _, t := range partners.Read(e.view.Partners()) {
		t.Topics = those(t.Topics, func(term partners.Topic) bool { return !term.Ended && term.Grant.CopyOf == "" })
		if t.Guest != "" {
			t = e.guestsTerms(t, index)
		} else if !all {
			continue
		}
		if !slices.ContainsFunc(t.Topics, func(term partners.Topic) bool { return e.plain[id{grantKind, term.Grant.Name}] != nil }) {
			continue
		}
		topics := derivedFrom(t, index)
		if len(topics) == 0 {
			continue
		}
		if !e.isPartner(t, index) {
			why := "no agent of it has joined, so its grants are plain entries. For a server, this prints a code: " + invite.ServersCommand(t.Group, "HOST")
			x.leaveOut(len(f.Bindings) > 0 && e.lacksLogin(t), "the entry of partner", t.Group, why) // a share's file has no logins
			continue
		}
		if why := e.whyPlain(topics); x.leaveOut(why != "", "the entry of partner", t.Group, why+". Its parts have plain entries") {
			if g, has := e.plain[id{groupKind, t.Group}].(*group); has && g.Account != nil && !e.terraforms[g.id()] {
				for _, b := range index.joined[t.Group] { // an empty cluster invites only a group without them
					taken[b] = true
				}
			}
			continue
		}
		f.Partners = append(f.Partners, e.entryOf(t, topics))
		maps.Copy(taken, partsOf(topics))
	}
	e.takeOut(f, taken)
	e.takeOutGuests(f)
	return nil
}

// lacksLogin reports whether a group needs agents, and nothing says how they log in. The host of an unused code isn't among the facts.
func (e partnersExport) lacksLogin(t partners.Terms) bool {
	needsAgents := slices.ContainsFunc(t.Topics, func(term partners.Topic) bool { return term.Grant.Access != controlpb.AccessTable })
	isBound := slices.ContainsFunc(e.Bindings, func(b client.Binding) bool { return b.Group == t.Group })
	return needsAgents && !isBound && t.Account.ID == "" && e.Rights.SeesAll() && !e.Open
}

// isPartner reports whether a group is better described by its terms than by its grants, and an empty cluster would know who it is.
func (e partnersExport) isPartner(t partners.Terms, index partsIndex) bool {
	if t.Invited || t.Guest != "" || len(index.joined[t.Group])+len(e.servers[t.Group]) > 0 {
		return true
	}
	if !e.Rights.SeesAll() { // an owner sees no bindings
		return t.Account.ID != ""
	}
	return e.bound[t.Group] && slices.ContainsFunc(t.Topics, partners.Topic.IsCopy)
}

// whyPlain says what an entry of partners couldn't say about a partner, or nothing.
func (e partnersExport) whyPlain(topics []*partnerTopic) string {
	parts := partsOf(topics)
	for _, name := range e.excepted {
		if parts[id{shareKind, name}] {
			return "its share " + name + " is an exception to a grant for all shares"
		}
	}
	for _, x := range topics {
		if why := e.whyPlainTopic(x, parts); why != "" {
			return why
		}
		if x.access == grants.Table && x.terms[0].IsCopy() && (readerOf(x, topics) == nil || !e.hasUsualTable(x.name)) {
			return "the table of its mirror " + x.name + " has settings or an expiry of its own"
		}
	}
	return ""
}

// readerOf returns the access to read whose entry can also have another access, or nil.
func readerOf(x *partnerTopic, topics []*partnerTopic) *partnerTopic {
	name, ofMirror := x.name, x.access == grants.Table && x.terms[0].IsCopy()
	if ofMirror {
		name = x.terms[0].Name
	}
	for _, read := range topics {
		if read != x && read.access == grants.Fetch && read.name == name && read.Mirror == ofMirror && read.Until.Time.Equal(x.Until.Time) {
			return read
		}
	}
	return nil
}

// hasUsualTable reports whether a topic's table is as the planner makes it.
func (e partnersExport) hasUsualTable(name string) bool {
	t, has := e.plain[id{tableKind, name}].(*tableObject)
	if !has {
		return false
	}
	s := t.Settings()
	return s.Format != table.Raw && s.Layout == table.Standard && s.Freshness == table.DefaultFreshness && s.Retention == 0 && len(s.Columns) == 0
}

func partsOf(topics []*partnerTopic) map[id]bool {
	parts := map[id]bool{}
	for _, x := range topics {
		for _, part := range x.parts {
			parts[part] = true
		}
	}
	return parts
}

// whyPlainTopic is whyPlain for one topic. parts are those of all the partner's topics.
func (e partnersExport) whyPlainTopic(x *partnerTopic, parts map[id]bool) string {
	switch g := x.terms[0].Grant; {
	case len(x.terms) > 1:
		return "it has several grants for " + x.name
	case g.Waits || g.Unasked:
		return fmt.Sprintf("its grant %s was not accepted", g.Name)
	case e.plain[id{grantKind, g.Name}] == nil || (!x.isSeveral() && e.plain[id{topicKind, x.name}] == nil):
		return "the export lacks the topic " + x.name + " or its grant"
	case len(x.id().String()) > maxObjectName:
		return "its name and that of " + x.name + " are too long together"
	case slices.ContainsFunc(x.parts, func(i id) bool { return e.terraforms[i] && i.kind != groupKind }):
		return "Terraform owns a part of its access to " + x.name
	case x.Mirror:
		return e.whyPlainMirror(x, parts)
	}
	return ""
}

// whyPlainMirror compares a partner's mirror with the one that the planner would make. parts are those of all its topics.
func (e partnersExport) whyPlainMirror(x *partnerTopic, parts map[id]bool) string {
	m := x.terms[0].Mirror
	name, in := planner.MirrorFor(client.AccessGrant{Group: x.group, Topic: x.name}, "")
	entry, _ := e.plain[id{topicKind, m.Topic}].(*topicObject)
	copies := func(access, share, name string) bool {
		g, found := e.view.Reach.Longest(client.AccessGrant{Group: m.Group, Access: access, Share: share, Topic: name})
		return found && (g.Until.IsZero() || !parts[id{grantKind, g.Name}])
	}
	switch {
	case entry == nil || m.Topic != name || m.Share != in:
		return "its mirror " + m.Topic + " has a name or share of its own"
	case m.State != mirrortext.Following || !copies(grants.Fetch, m.SourceShare, m.Source) || !copies(controlpb.RoleProduce, m.Share, m.Topic):
		return "its mirror " + m.Topic + " has stopped, or the grants to copy it expire"
	case m.RetentionMs != 0 || m.FreshnessMs != mirroring.DefaultFreshness.Milliseconds():
		return "its mirror " + m.Topic + " has a retention or freshness of its own"
	case x.terms[0].Bypassed || (m.Filter != nil && m.Filter.Older != ""):
		return "it can get more of " + x.name + " than the filter says"
	}
	for _, i := range e.inShare[id{shareKind, m.Share}] {
		r, isRole := e.plain[i].(*role)
		if isRole && e.comesWithShare(r) {
			continue
		}
		if !parts[i] || (isRole && r.Role.Role == grants.Fetch && r.Group != x.group) {
			return fmt.Sprintf("the share %s also has the %s", m.Share, i)
		}
	}
	if _, further := mirrortext.Around(e.view.Reach.Mirrors, m.Topic); len(further) > 0 {
		return "its mirror " + m.Topic + " has a mirror"
	}
	own, _ := e.view.Share(m.Share)
	source, _ := e.view.Share(m.SourceShare)
	if own.Bucket != source.Bucket || own.Region != source.Region || (source.KMSKey != "" && own.KMSKey != source.KMSKey) {
		return "the share " + m.Share + " has another bucket or key than " + m.SourceShare
	}
	return ""
}

// comesWithShare reports whether a role is that of a grant for all shares, so that apply derives it for a new share.
func (e partnersExport) comesWithShare(r *role) bool {
	g, _ := e.view.Reach.Longest(client.AccessGrant{Group: r.Group, Share: r.share, Access: r.Role.Role})
	return g.CopyOf != "" && e.isDerived(r)
}

func (e partnersExport) entryOf(t partners.Terms, topics []*partnerTopic) clusterfile.Partner {
	entry := clusterfile.Partner{Name: t.Group, Account: t.Account.ID, Guest: t.Guest}
	if t.Guest != "" {
		e.describeAgents(&entry)
	}
	if end, same := t.Until(); same {
		entry.Until = &clusterfile.End{Time: end}
	}
	if entry.Account+entry.Guest == "" {
		entry.Servers = e.servers[t.Group]
	}
	for _, x := range topics {
		if readerOf(x, topics) != nil {
			continue
		}
		each := clusterfile.PartnerTopic{Name: x.name, Access: []string{topic.AccessWord(x.access)}, Create: x.Create, MirrorGroup: x.MirrorGroup}
		for _, other := range topics {
			if readerOf(other, topics) == x {
				each.Access, each.Create = append(each.Access, topic.AccessWord(other.access)), each.Create || other.Create
			}
		}
		if x.access == grants.Fetch && len(each.Access) == 1 {
			each.Access = nil
		}
		if x.isSeveral() {
			each.Name, each.Share, each.Prefix = "", x.share, x.grant().Topic
		}
		if entry.Until == nil {
			each.Until = &x.Until
		}
		if f := x.Filter; f != nil {
			each.Where, each.Keep, each.Hash, each.Format, each.Envelope = f.Where, f.Keep, f.Hash, f.Format, f.Envelope
			each.Lists = f.Lists
		} else if x.Mirror {
			each.Mirror = new(true)
		}
		if x.Mirror {
			each.Start = e.plain[id{topicKind, x.terms[0].Mirror.Topic}].(*topicObject).Mirror.Start
		}
		entry.Topics = append(entry.Topics, each)
	}
	if !slices.ContainsFunc(entry.Topics, func(t clusterfile.PartnerTopic) bool { return t.Start != "" }) {
		return entry
	}
	for i, t := range entry.Topics { // or they would inherit a start
		if t.Mirror != nil || len(t.Where)+len(t.Keep)+len(t.Hash) > 0 {
			entry.Topics[i].Start = cmp.Or(t.Start, clusterfile.StartAtBeginning)
		} else if t.Name != "" {
			entry.Topics[i].Mirror = new(false)
		}
	}
	return entry
}

// takeOut removes the parts of partners from the plain entries, apart from those that a remaining entry needs.
func (e partnersExport) takeOut(f *clusterfile.File, taken map[id]bool) {
	f.Topics = those(f.Topics, func(t clusterfile.Topic) bool { return !taken[id{topicKind, t.Name}] })
	f.Bindings = those(f.Bindings, func(b clusterfile.Binding) bool { return !taken[id{bindingKind, b.Name}] })
	f.Tables = those(f.Tables, func(t clusterfile.Table) bool { return !taken[id{tableKind, t.Topic}] })
	copied, bound := map[[2]string]bool{}, map[string]bool{}
	for _, t := range f.Topics {
		if t.Mirror != nil {
			copied[[2]string{t.Mirror.Group, t.Mirror.From}] = true
		}
	}
	for _, b := range f.Bindings {
		for _, name := range slices.Concat(b.Grant.Shares, b.Grant.Own) {
			bound[name] = true
		}
	}
	f.Grants = those(f.Grants, func(g clusterfile.Grant) bool {
		return !taken[id{grantKind, g.Name}] || copied[[2]string{g.Group, g.Topic}]
	})
	f.Shares = those(f.Shares, func(s clusterfile.Share) bool { return !taken[id{shareKind, s.Name}] || bound[s.Name] })
	for i, s := range f.Shares {
		f.Shares[i].Roles = those(s.Roles, func(r clusterfile.Role) bool { return !taken[roleID(s.Name, r.Group, r.Role)] })
	}
	f.Groups = those(f.Groups, func(g clusterfile.Group) bool {
		bare := clusterfile.Group{Name: g.Name}
		if a := g.Account; a != nil {
			bare.Account = &clusterfile.Account{Cloud: a.Cloud, ID: a.ID}
		}
		return !taken[id{groupKind, g.Name}] || !same(&group{g}, &group{bare})
	})
}
