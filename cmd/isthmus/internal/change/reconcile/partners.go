package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Partner is the change of one partner's terms.
type Partner struct {
	Terms          partners.Terms `json:"partner"` // afterwards
	Steps          []string       `json:"steps"`
	DeletesRecords bool           `json:"deletes_records,omitempty"`
	Widens         string         `json:"widens_filter,omitempty"`
	Difference     []string       `json:"-"` // for people

	// Apply sets these.
	Code    string `json:"line,omitempty"`    // for isthmus join
	Command string `json:"command,omitempty"` // that writes the settings of an invited guest
	Printed string `json:"printed,omitempty"` // commands for roles, which somebody must still run

	wish    planner.Wish
	entry   object    // the first that concerns it
	changes []*Change // none if plain entries give its access, so that it needs only an invitation
}

// knownPartners is what a plan knows about partners beyond its objects. It is empty if the files have none, and never had.
type knownPartners struct {
	planner   planner.Planner
	view      *mirrors.Cluster
	terms     map[string]partners.Terms
	accounts  map[string]client.Account             // that the files name
	guests    map[string]*client.InvitedGuest       // that the files name
	ends      map[string]time.Time                  // see defaultEnd
	servers   map[string][]string                   // that the files name
	bound     map[string]bool                       // the groups that have a binding, as far as the caller sees
	written   map[string][]clusterfile.PartnerTopic // by topic: all topics of the first partner who writes to it
	regranted map[string]bool                       // the groups whose grants plain entries change
}

// readPartners adds to the cluster's objects the partners' topics that the files name or have named. Its calls don't depend on their number.
func (p *Plan) readPartners(ctx context.Context, o *cli.Operator, file *clusterfile.File, wanted []object) (err error) {
	needed, unwanted := map[id]*partnerTopic{}, map[id]*partnerTopic{}
	for key, label := range p.labels.stored {
		if x := partnerTopicIn(key); x != nil && p.labels.covers(label.GetFile()) {
			if needed[x.id()] = x; !p.labels.onlyNames(x) {
				unwanted[x.id()] = x
			}
		}
	}
	k := &p.partners
	k.guests, k.ends, k.servers = map[string]*client.InvitedGuest{}, map[string]time.Time{}, map[string][]string{}
	for _, entry := range wanted {
		if x, is := entry.(*partnerTopic); is {
			if needed[x.id()] = x; x.guest != nil {
				k.guests[x.group] = cmp.Or(k.guests[x.group], x.guest)
			}
			delete(unwanted, x.id())
		}
	}
	k.regranted, k.written = map[string]bool{}, map[string][]clusterfile.PartnerTopic{}
	for _, entry := range slices.Backward(file.Partners) {
		for _, t := range entry.Topics {
			if t.Name != "" && slices.Contains(t.Access, controlpb.RoleProduce) {
				k.written[t.Name] = entry.Topics
			}
		}
	}
	mayInvite := p.cluster.Rights.SeesAll() && slices.ContainsFunc(file.Groups, func(g clusterfile.Group) bool { return g.Account != nil })
	if len(needed) == 0 && !mayInvite {
		return nil
	}
	if k.view, err = mirrors.From(ctx, p.cluster.Cluster, planner.Parts...); err != nil {
		return fmt.Errorf("read the partners: %w", err)
	}
	k.planner = planner.Planner{O: o, Cloud: setup.ForFiles()}
	k.terms, k.accounts, k.bound = map[string]partners.Terms{}, map[string]client.Account{}, map[string]bool{}
	for _, b := range k.view.Bindings {
		for _, group := range append(slices.Clone(b.Member), b.Group) {
			k.bound[group] = true
		}
	}
	for _, t := range partners.Read(k.view.Partners()) {
		k.terms[t.Group] = t
	}
	for _, x := range needed {
		if _, known := k.terms[x.group]; !known {
			k.terms[x.group] = partners.Of(k.view.Partners(), x.group)
		}
	}
	for i, x := range unwanted { // its grant may be gone while its mirror or role is left, or the reverse
		lacksMirror := func(t partners.Topic) bool {
			return t.Grant.Access == x.access && planner.SourceOfMissingMirror(k.view, t.Grant) == x.name
		}
		if p.labels.isChanging(x) || slices.ContainsFunc(k.terms[x.group].Topics, lacksMirror) {
			p.cluster.objects[i] = x
		}
	}
	index := p.cluster.indexParts(k.view.AccessConfig)
	for _, t := range k.terms {
		for _, x := range derivedFrom(t, index) {
			if needed[x.id()] != nil && p.cluster.sees(x.share) {
				p.cluster.objects[x.id()] = x
			}
		}
	}
	return nil
}

// changedPartners returns the partners that the planner must look at, each with its wish.
func (p *Plan) changedPartners() (all []*Partner, _ error) {
	k, byGroup := &p.partners, map[string]*Partner{}
	for _, c := range p.Changes {
		x, is := c.object().(*partnerTopic)
		if !is {
			continue
		}
		partner := byGroup[x.group]
		if partner == nil {
			partner = &Partner{entry: x, wish: planner.Wish{
				Group: x.group, Declared: true, Account: k.accounts[x.group], Guest: k.guests[x.group], Route: planner.Route(k.planner.O, nil),
				Uninvited: len(k.servers[x.group]) > 0,
			}}
			byGroup[x.group], all = partner, append(all, partner)
		}
		if partner.changes = append(partner.changes, c); c.Action == Delete {
			partner.wish.Remove = append(partner.wish.Remove, x.removals()...)
		}
	}
	for _, c := range p.named {
		x, is := c.wanted.(*partnerTopic)
		// A partner who has yet to join may need a new line, for any of its topics.
		if !is || byGroup[x.group] == nil || x.isIdle() || (c.Action == "" && !k.terms[x.group].Invited) {
			continue
		}
		t, err := p.wishFor(x)
		if err != nil {
			return nil, err
		}
		byGroup[x.group].wish.Put = append(byGroup[x.group].wish.Put, t)
	}
	for _, g := range p.groupsWithoutLogin() {
		// Only at first, so that a pipeline doesn't replace a binding or invitation that was deleted.
		getsFirstGrant := len(k.terms[g.Name].Topics) == 0 && slices.ContainsFunc(p.named, func(c *Change) bool {
			x, isGrant := c.wanted.(*grant)
			return isGrant && x.Group == g.Name && c.Action == Create
		})
		if k.view.Accounts[g.Name].ID == "" || getsFirstGrant {
			wish := planner.Wish{Group: g.Name, Account: client.Account(*g.Account), Invite: true, Route: planner.Route(k.planner.O, nil)}
			all = append(all, &Partner{entry: g, wish: wish})
		}
	}
	return all, nil
}

// groupsWithoutLogin returns the files' groups that have an account and get access from plain entries, but have no binding or invitation.
func (p *Plan) groupsWithoutLogin() (all []*group) {
	if p.partners.view == nil || !p.cluster.Rights.SeesAll() {
		return nil
	}
	granted, settled := map[string]bool{}, maps.Clone(p.partners.bound)
	for _, c := range p.named {
		switch x := c.wanted.(type) {
		case *grant:
			if x.Share == controlpb.AllShares { // the group is no partner
				settled[x.Group] = true
			} else if partners.IsTerm(x.Grant.Grant()) && !x.hasEnded() && !x.Waits {
				granted[x.Group] = true
			}
		case *binding:
			for _, name := range append(slices.Clone(x.Grant.Member), x.Grant.Group) {
				settled[name] = true
			}
		case *partnerTopic:
			settled[x.group] = true
		}
	}
	for _, c := range p.named {
		if g, is := c.wanted.(*group); is && g.Account != nil && granted[g.Name] && !settled[g.Name] && !p.partners.terms[g.Name].Invited {
			all = append(all, g)
		}
	}
	return all
}

// removals ends only this access. A removal for a share would also take the partner's single topics there.
func (x *partnerTopic) removals() (all []planner.Removal) {
	if !x.isSeveral() {
		return []planner.Removal{{Topic: x.name, Access: x.access}}
	}
	for _, t := range x.terms {
		all = append(all, planner.Removal{Grant: t.Grant.Name})
	}
	return all
}

func (p *Plan) wishFor(x *partnerTopic) (t planner.Topic, err error) {
	if x.copy != nil {
		t, err = p.wishFor(x.copy)
		t.Grant.Access, t.Grant.Until = x.access, x.Until.Time
		return t, err
	}
	if t.Grant, t.Itself = x.grant(), !x.Omits("mirror"); !x.Mirror {
		return t, nil
	}
	t.Copy = &planner.Copy{Group: x.MirrorGroup, Filter: x.Filter.Proto()}
	if x.start != "" {
		t.Copy.Start, err = mirrors.ParseStart(p.partners.planner.O, "start", x.start)
	}
	return t, err
}

// sketchPartners plans the partners' changes as they will be after all others, which state and after have. It returns the access that
// results, or nil if no partner changes.
func (p *Plan) sketchPartners(ctx context.Context, state Copy, after world) (*reach.Map, error) {
	all, err := p.changedPartners()
	if len(all) == 0 {
		return nil, err
	}
	var faults clusterfile.Faults
	var wishes []planner.Wish
	for _, partner := range all {
		wishes = append(wishes, partner.wish)
	}
	batch := planner.NewBatch(p.viewOf(after), wishes)
	task := progress.Begin(ctx, "planning partners")
	defer task.End()
	for i, partner := range all {
		task.Set("planning partners: %d of %d", i, len(all))
		w := partner.wish
		w.Sketch = true
		plan, err := p.planPartner(ctx, p.partners.planner, batch.View(w.Group), w)
		if err == nil && !w.Invite { // an invitation for plain entries puts one of their grants as it is
			err = cmp.Or(p.checkParts(plan), tryNew(state, plan.Steps()))
		}
		switch {
		case err != nil:
			faults.Add(partner.fault(err))
		case len(plan.Steps()) == 0:
			p.settle(partner.changes)
		default:
			partner.describe(plan)
			p.Partners = append(p.Partners, partner)
			batch.Keep(plan)
			for _, text := range plan.Warnings() {
				p.warn(errors.New(w.Group + ": " + inFiles.Replace(text)))
			}
		}
	}
	p.Changes = those(p.Changes, func(c *Change) bool { return c.Action != "" })
	if len(p.Partners) == 0 {
		return nil, faults.Err()
	}
	return batch.Reach(), faults.Err()
}

// settle takes back changes for which the planner finds nothing to do.
func (p *Plan) settle(changes []*Change) {
	for _, c := range changes {
		if c.Action == Delete {
			p.released = append(p.released, c.old)
		} else {
			p.Unchanged++
		}
		c.Action = ""
	}
}

// inFiles has the planner's advice name fields instead of flags.
var inFiles = strings.NewReplacer(
	"--account is missing", "account is missing", "give --guest", "give guest", "--mirror-group", "mirror_group", "add --mirror", "add mirror: true",
)

// planPartner refuses a plan that needs a flag which the caller hasn't given.
func (p *Plan) planPartner(ctx context.Context, by planner.Planner, v *mirrors.Cluster, w planner.Wish) (*planner.Plan, error) {
	plan, err := by.Plan(ctx, v, w)
	if err != nil {
		return nil, errors.New(inFiles.Replace(err.Error()))
	}
	var needs []string
	if plan.DeletesRecords && !p.options.DeleteRecords {
		needs = append(needs, "--delete-records, because records that were copied for "+w.Group+" are deleted")
	}
	if plan.Widens != "" && !p.options.WidenFilters {
		needs = append(needs, "--widen-filters, because "+w.Group+" learns more than now: "+plan.Widens)
	}
	if len(needs) > 0 && !p.options.OnlyShow {
		return nil, errors.New("this needs " + strings.Join(needs, ", and "))
	}
	return plan, nil
}

// checkParts refuses a plan that the next apply would undo, or that would lift the revocation of a group that copies.
func (p *Plan) checkParts(plan *planner.Plan) error {
	for _, name := range plan.Changes() {
		if g := p.after[id{grantKind, name}]; g != nil && g.At().Source != nil {
			return namedTwice(g, plan.After.Group)
		}
		if t := p.after[id{topicKind, name}]; isMirror(t) && t.At().Source != nil {
			return namedTwice(t, plan.After.Group)
		}
	}
	for _, g := range plan.Facts().Grants {
		if why := p.revoked[g.Group]; why != "" {
			return fmt.Errorf("its mirror needs a grant for another group, but %s", why)
		}
	}
	return nil
}

func (x *Partner) describe(plan *planner.Plan) {
	x.Terms, x.Steps, x.DeletesRecords, x.Widens, x.Difference = plan.After, plan.Texts(), plan.DeletesRecords, plan.Widens, plan.Difference()
	if !slices.ContainsFunc(x.Difference, func(line string) bool { return strings.HasPrefix(line, "  + ") || strings.HasPrefix(line, "  - ") }) {
		for _, text := range x.Steps { // nothing else would show what is left to do
			x.Difference = append(x.Difference, "  still to do: "+text)
		}
		return
	}
	for _, name := range plan.NewTopics() {
		x.Difference = append(x.Difference, "  creates the topic "+name)
	}
}

// fault names the partner's first entry in an error.
func (x *Partner) fault(err error) error {
	return (&step{of: []object{x.entry}}).fault(err)
}
