package reconcile

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// partnerTopic is one topic of a partner's terms. The cluster doesn't store it: it is derived from grants and mirrors, and only if the
// files name it or have done so. It adds nothing to scripts, because the planner makes its changes.
type partnerTopic struct {
	clusterfile.Place
	Until       clusterfile.End     `yaml:"until"`
	Create      bool                `yaml:"create"`
	Mirror      bool                `yaml:"mirror"`
	MirrorGroup string              `yaml:"mirror_group"`
	Filter      *clusterfile.Filter `yaml:"filter"` // without the secret's fingerprint
	Guest       string              `yaml:"guest"`  // the partner's address, if it is one

	group, name, access, share string // for name, see severalTopics

	// Of an entry.
	account  client.Account
	guest    *client.InvitedGuest
	servers  []string
	copy     *partnerTopic // the entry of the mirror whose table this is
	start    string
	keepsEnd bool // it has no until
	owned    bool // the files may prune it

	// Of the cluster. An entry has those of the object that it describes.
	terms []partners.Topic // one for each grant; the first lasts longest
	parts []id             // see partsIndex
}

func (x *partnerTopic) id() id {
	if x.access == grants.Fetch {
		return id{partnerKind, x.group + "/" + x.name}
	}
	return id{partnerKind, x.group + "/" + x.name + "/" + topic.AccessWord(x.access)}
}

func (x *partnerTopic) ties(world) ties {
	return ties{x.share, []id{{shareKind, x.share}, {groupKind, x.group}, {topicKind, x.name}}}
}

func (x *partnerTopic) put(*script)    {}
func (x *partnerTopic) remove(*script) {}

// severalTopics returns the name that stands for a share, or for a prefix in it. No topic has such a name.
func severalTopics(share, prefix string) string { return share + ":" + prefix + "*" }

func (x *partnerTopic) isSeveral() bool { return strings.HasSuffix(x.name, "*") }

// nameOfTopics returns the name of the partnerTopic for a grant that is not for a mirror.
func nameOfTopics(g client.AccessGrant) string {
	if g.Topic == "" || g.Prefix {
		return severalTopics(g.Share, g.Topic)
	}
	return g.Topic
}

// grant returns what the partner gets, with a mirror's source in place of the mirror.
func (x *partnerTopic) grant() client.AccessGrant {
	g := client.AccessGrant{Group: x.group, Share: x.share, Access: x.access, Topic: x.name, Create: x.Create, Until: x.Until.Time}
	if x.isSeveral() {
		g.Topic = strings.TrimSuffix(strings.TrimPrefix(x.name, x.share+":"), "*")
		g.Prefix = g.Topic != ""
	}
	return g
}

func partnerTopicsOf(entries []clusterfile.Partner) (all []object) {
	for _, p := range entries {
		for _, t := range p.Topics {
			var read *partnerTopic
			for _, access := range t.Access {
				x := &partnerTopic{
					Place: t.Place, Until: *cmp.Or(t.Until, &clusterfile.End{}), Create: t.Create && access == controlpb.RoleProduce, Guest: p.Guest,
					group: p.Name, name: cmp.Or(t.Name, severalTopics(t.Share, t.Prefix)), access: access, share: t.Share,
					account: p.Invited, guest: p.InvitedGuest, servers: p.Servers, keepsEnd: t.Until == nil,
				}
				if access == grants.Fetch {
					read, x.Mirror, x.MirrorGroup, x.Filter, x.start = x, *t.Mirror, t.MirrorGroup, t.Filter, t.Start
				} else if access == grants.Table && *t.Mirror {
					x.copy = read
					x.name, x.share = planner.MirrorFor(read.grant(), "")
				}
				all = append(all, x)
			}
		}
	}
	return all
}

// derivedFrom returns the objects of a partner's terms.
func derivedFrom(t partners.Terms, index partsIndex) (all []*partnerTopic) {
	byID := map[id]*partnerTopic{}
	for _, term := range t.Topics {
		g := term.Grant
		if g.CopyOf != "" || g.Share == controlpb.AllShares {
			continue
		}
		x := &partnerTopic{
			Until: clusterfile.End{Time: g.Until}, Create: g.Create, Guest: t.Guest, group: t.Group, name: nameOfTopics(g), access: g.Access, share: g.Share,
		}
		if m := term.Mirror; term.IsCopy() && g.Access == grants.Fetch { // a grant for a mirror's table names the mirror
			x.name, x.share, x.Mirror, x.MirrorGroup = term.Name, term.Share, true, m.Group
			if f := m.Filter; f != nil {
				x.Filter = &clusterfile.Filter{Format: f.Format, Envelope: f.Envelope, Where: f.Where, Keep: f.Keep, Hash: f.Hash, Lists: clusterfile.ListsOf(f.Lists)}
			}
		}
		if first := byID[x.id()]; first != nil {
			x = first
		} else {
			byID[x.id()], all = x, append(all, x)
		}
		x.terms, x.parts = append(x.terms, term), append(x.parts, index.of(term)...)
	}
	return all
}

func (x *partnerTopic) hasEnded() bool {
	return grants.HasEnded(client.AccessGrant{Until: x.Until.Time})
}

// isIdle reports whether an entry has ended, and the partner has no access that must end.
func (x *partnerTopic) isIdle() bool {
	return x.hasEnded() && (len(x.terms) == 0 || x.terms[0].Ended)
}

func (x *partnerTopic) complete(p *Plan, old object) error {
	was, exists := old.(*partnerTopic)
	if x.share = cmp.Or(p.after.shareOf(x.name), x.share); exists {
		x.share, x.terms, x.parts = cmp.Or(x.share, was.share), was.terms, was.parts
		if x.keepOmitted(was); x.Omits("create") {
			x.Create = was.Create
		}
		x.keepEnd(p, was)
	} else if x.keepsEnd {
		x.Until.Time = p.defaultEnd(x.group)
	}
	if x.share == "" { // a removal deletes the mirror that an entry for its table names
		x.share = p.labels.lastShareOf(x)
	}
	if x.share == "" {
		x.share = p.shareForNewTopic(x.name)
	}
	x.owned = p.options.Adopt || (exists && p.labels.isOurs(was)) || (!exists && !p.labels.onlyNames(x))
	account := cmp.Or(p.partners.accounts[x.group], x.account)
	p.partners.accounts[x.group] = account
	if len(x.servers) > 0 {
		p.partners.servers[x.group] = x.servers
	}
	guest := p.partners.guests[x.group]
	source, _ := p.after[id{topicKind, x.name}].(*topicObject)
	earlier, _ := p.after[x.id()].(*partnerTopic)
	switch {
	case x.share == "":
		return x.Fault("name", p.need(id{topicKind, x.name}))
	case x.isSeveral() && p.after[id{shareKind, x.share}] == nil:
		return x.Fault("share", p.need(id{shareKind, x.share}))
	case len(x.id().String()) > maxObjectName:
		return x.Faultf("name", "the names of the partner and the topic are too long together: give this topic with an entry of grants")
	case x.account.ID != "" && x.account != account:
		return x.Faultf("", "another entry gives %s the account %s", x.group, account.ID)
	case x.guest != nil && !reflect.DeepEqual(x.guest, guest):
		return x.Faultf("", "another entry describes the guest %s differently", x.group)
	case x.account.ID != "" && p.isGuest(x.group):
		return x.Faultf("", "%s is a guest, so it has no account: leave that out, or choose another name for the account's group", x.group)
	case earlier != nil && earlier.Source != nil && cmp.Or(earlier.start, clusterfile.StartAtBeginning) != cmp.Or(x.start, clusterfile.StartAtBeginning):
		return x.Faultf("start", "%s:%d gives this topic another start", earlier.Source.Path, earlier.Line(""))
	case source != nil && source.Mirror.Inside() && !x.Mirror && x.access == grants.Fetch:
		return x.Faultf("name", "this is a mirror of %s: name that topic with its filter, or give the mirror with an entry of grants", source.Mirror.From)
	}
	return nil
}

// shareForNewTopic returns the share in which the planner creates a topic that a partner writes to, as for isthmus invite create.
// It returns "" if no partner does.
func (p *Plan) shareForNewTopic(name string) string {
	beside, written := p.partners.written[name]
	if !written {
		return ""
	}
	for _, t := range beside {
		if share := cmp.Or(t.Share, p.after.shareOf(t.Name)); share != "" {
			return share
		}
	}
	return topic.DefaultShare
}

// keepOmitted leaves a mirror its group and format, and the order of its lists.
func (x *partnerTopic) keepOmitted(was *partnerTopic) {
	if x.Guest = cmp.Or(x.Guest, was.Guest); x.Mirror {
		x.MirrorGroup = cmp.Or(x.MirrorGroup, was.MirrorGroup)
	}
	f, have := x.Filter, was.Filter
	if f == nil || have == nil {
		return
	}
	f.Format = cmp.Or(f.Format, have.Format)
	for list, earlier := range map[*[]string][]string{&f.Where: have.Where, &f.Keep: have.Keep, &f.Hash: have.Hash} {
		if slices.Equal(slices.Sorted(slices.Values(*list)), slices.Sorted(slices.Values(earlier))) {
			*list = earlier
		}
	}
}

// keepEnd follows the rules of grants. But the grant of an invitation is no approval here, because the files make those themselves.
func (x *partnerTopic) keepEnd(p *Plan, was *partnerTopic) {
	g := was.terms[0].Grant
	requested := strings.HasPrefix(p.cluster.Files.GetGrantOrigins()[g.Name], "request ")
	switch {
	case x.keepsEnd:
		x.Until = was.Until
	case requested && (p.labels.isOurs(was) || p.labels.onlyNames(was)) && reach.EndsBefore(x.Until.Time, g.Until):
		x.Until, p.renewed = was.Until, append(p.renewed, &grant{clusterfile.GrantOf(g)})
	case x.Until.After > 0 && reach.EndsBefore(g.Until, x.Until.Time):
		x.Until = was.Until
	}
}

// defaultEnd returns the end of a partner's new topics that have no until. It is the same for all of them.
func (p *Plan) defaultEnd(group string) time.Time {
	if _, known := p.partners.ends[group]; !known {
		var held []client.AccessGrant
		for _, t := range p.partners.terms[group].Topics {
			held = append(held, t.Grant)
		}
		p.partners.ends[group] = grants.DefaultEnd(held)
	}
	return p.partners.ends[group]
}

// check explains what the control plane would refuse: it takes no end in the past.
func (x *partnerTopic) check(*Plan, *Change) error {
	if !x.hasEnded() {
		return nil
	}
	return x.Faultf("until", "this expiry has passed, but %s has the topic %s: write a later one, or remove the topic and apply with --prune",
		x.group, partners.Until(x.terms[0].Grant.Until))
}

// isUnsettled reports whether the planner must look at a topic whose fields agree with the cluster.
func (x *partnerTopic) isUnsettled(p *Plan) bool {
	first, has := x.terms[0], p.partners.view.Accounts[x.group]
	showsMore := first.Bypassed || (x.Filter != nil && first.Mirror.Filter != nil && first.Mirror.Filter.Older == mirrortext.OlderPresent)
	twoWays := slices.ContainsFunc(x.terms, func(t partners.Topic) bool { return !t.Ended && t.Grant.Topic != first.Grant.Topic })
	otherAccount := x.account.ID != "" && x.account.ID != has.ID && (has.ID != "" || !p.partners.bound[x.group])
	otherAgents := planner.LacksBinding(p.partners.view, x.group, p.partners.guests[x.group])
	start := clusterfile.TimeOfStart(x.start)
	otherStart := !start.IsZero() && first.IsCopy() && !start.Equal(first.Mirror.Start)
	return showsMore || otherStart || twoWays || otherAccount || otherAgents || p.partners.regranted[x.group] || p.labels.isChanging(x)
}

// checkOwnMirrors refuses plain entries that give a partner's mirror another filter than its entry of partners does.
func (p *Plan) checkOwnMirrors() error {
	refiltered := map[id]bool{}
	for _, c := range p.Changes {
		if c.Action == Alter && slices.ContainsFunc(c.Fields, func(f Field) bool { return strings.HasPrefix(f.Name, "mirror.filter.") }) {
			refiltered[c.wanted.id()] = true
		}
	}
	var faults clusterfile.Faults
	for _, c := range p.named {
		if x, is := c.wanted.(*partnerTopic); is {
			if at := slices.IndexFunc(x.parts, func(i id) bool { return refiltered[i] }); at >= 0 {
				faults.Add(namedTwice(p.after[x.parts[at]], x.group))
			}
		}
	}
	return faults.Err()
}

func namedTwice(part object, group string) error {
	return part.At().Fault("", fmt.Errorf("this is a part of what %s gets, and its entry of partners says something else: remove one of the two", group))
}
