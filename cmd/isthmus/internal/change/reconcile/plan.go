package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// Options say how far a plan may go.
type Options struct {
	Prune         bool // remove what the files have created and no longer name
	DeleteRecords bool // also if records go with it
	WidenFilters  bool // mirrors may show more than before
	Adopt         bool // count all that the files name as created by them
	OnlyShow      bool // the plan won't be applied, so the right view is enough
}

// Plan is what applying files would do.
type Plan struct {
	Changes   []*Change      `json:"changes"` // in the order in which they are made
	Access    []reach.Change `json:"access"`
	Partners  []*Partner     `json:"partners"` // whose terms change
	Kept      []Kept         `json:"kept"`
	Withheld  []Kept         `json:"withheld"` // what the files name, and somebody has revoked
	Warnings  []string       `json:"warnings"` // the first few
	Unchanged int            `json:"unchanged"`
	// Foreign is how many of the files' objects came from elsewhere, so that they won't be pruned.
	Foreign int `json:"foreign"`

	options   Options
	cluster   *Cluster
	labels    *labels
	revoked   map[string]string    // see revokedGroups
	named     []*Change            // every object of the files, changed or not
	after     world                // with all that the files name, and before anything is pruned
	offers    []client.AccessGrant // that will wait for their groups
	withRoles []*grant             // whose entries have bucket_role
	renewed   []*grant             // that keep an approved end instead of the file's

	partners       knownPartners
	released       []object          // that stay, and lose their labels because other entries describe them now
	removedMirrors map[string]string // the shares of withheld mirrors, by name
}

// The actions of a Change.
const (
	Create = "create"
	Alter  = "alter"
	Delete = "delete"
)

// Change creates, alters or deletes one object.
type Change struct {
	Action         string  `json:"action"`
	Kind           string  `json:"kind"`
	Name           string  `json:"name"`
	Fields         []Field `json:"fields,omitempty"` // that an alteration changes, or that a new mirror or lasting object has
	DeletesRecords bool    `json:"deletes_records,omitempty"`
	Widens         string  `json:"widens_filter,omitempty"` // how a mirror will show more than before
	CreatedBy      string  `json:"created_by,omitempty"`    // of a deletion: the file, as the cluster knows it

	old, wanted object       // either may be nil
	loss        *topics.Loss // of an alteration
	waitsFor    string       // the new guest after whose invitation it is made
}

func (c *Change) lose(l *topics.Loss) { c.loss, c.DeletesRecords = l, l != nil }

// Field is a changed field. A value that is not set is empty.
type Field struct {
	Name string `json:"name"`
	From string `json:"from"`
	To   string `json:"to"`
}

func newChange(action string, old, wanted object) *Change {
	c := &Change{Action: action, old: old, wanted: wanted}
	i := c.object().id()
	c.Kind, c.Name = kindNames[i.kind], i.name
	return c
}

func (c *Change) object() object { return cmp.Or(c.wanted, c.old) }

// NewPlan compares files with the cluster, and checks all changes.
func NewPlan(ctx context.Context, o *cli.Operator, file *clusterfile.File, sources []*clusterfile.Source, options Options) (_ *Plan, err error) {
	p := &Plan{options: options, Changes: []*Change{}, Access: []reach.Change{}, Partners: []*Partner{}, Kept: []Kept{}, Withheld: []Kept{}, Warnings: []string{}}
	defer progress.Begin(ctx, "checking the changes").End()
	if p.cluster, err = Read(ctx, o.Client); err != nil {
		return nil, err
	}
	if p.labels, err = newLabels(p.cluster, sources, options); err != nil {
		return nil, err
	}
	p.revoked, p.removedMirrors = p.cluster.revokedGroups(), map[string]string{}
	for _, wide := range file.Warnings {
		p.warn(wide)
	}
	wanted := objectsOf(p.forStandby(file))
	if err := p.cluster.readTextsFor(ctx, o.Client, wanted); err != nil {
		return nil, err
	}
	if err := p.readPartners(ctx, o, file, wanted); err != nil {
		return nil, err
	}
	if err := p.expandFilters(ctx, o, wanted); err != nil {
		return nil, err
	}
	if err := p.match(wanted); err != nil {
		return nil, cli.UsageError(err)
	}
	p.compare()
	if err := p.orderForGuests(); err != nil {
		return nil, err
	}
	p.prune()
	p.after.sortChanges(p.Changes)
	if err := cmp.Or(p.checkOwnMirrors(), p.check()); err != nil {
		return nil, err
	}
	if err := p.askSources(ctx, o); err != nil {
		return nil, err
	}
	if err := p.checkFilters(ctx, o); err != nil {
		return nil, err
	}
	p.warnOfNewGroups()
	if err := p.rehearse(ctx, o); err != nil {
		return p, err
	}
	return p, p.warnOfLosses(ctx, o)
}

// warnOfLosses says how many records the changes delete. The numbers are no part of the changes, because they grow while apply asks.
func (p *Plan) warnOfLosses(ctx context.Context, o *cli.Operator) error {
	var losses []*topics.Loss
	for _, c := range p.Changes {
		if c.Action == Delete && c.old.id().kind == topicKind {
			losses = append(losses, topics.LossByDeletion(c.Name))
		}
		losses = append(losses, c.loss)
	}
	texts, err := topics.Explain(ctx, o.Client, losses...)
	p.Warnings = append(p.Warnings, texts...)
	return err
}

// match pairs the objects of the files with those of the cluster, and completes them.
func (p *Plan) match(wanted []object) error {
	var faults clusterfile.Faults
	have, first := p.cluster.objects, world{}
	p.after = maps.Clone(have)
	users := map[[2]string]object{} // by name and group
	for _, u := range allOf[*user](have) {
		for _, group := range u.Groups {
			users[[2]string{u.Name, group}] = u
		}
	}
	for _, x := range wanted {
		i := x.id()
		old := have[i]
		if u, is := x.(*user); is {
			for _, group := range u.Groups {
				old = cmp.Or(old, users[[2]string{u.Name, group}])
			}
		}
		if p.withholdsWithMirror(x, old) { // it can't be completed without that topic
			continue
		}
		if c, is := x.(completer); is {
			faults.Add(c.complete(p, old))
		}
		if p.withholds(x, old) {
			continue
		}
		if g, is := x.(*grant); is && g.Waits { // isthmus grant list prints an offer beside the grant with its name
			p.named = append(p.named, newChange("", old, x))
			continue
		}
		key := cmp.Or(old, x).id()
		if other := first[key]; other != nil {
			if !same(other, x) {
				faults.Add(x.At().Faultf("", "%s:%d describes %s differently", other.At().Source.Path, other.At().Line(""), key))
			}
			continue
		}
		delete(p.after, key)
		first[key], p.after[i], p.named = x, x, append(p.named, newChange("", old, x))
	}
	return faults.Err()
}

// compare finds the named objects that must be created or altered.
func (p *Plan) compare() {
	for _, c := range p.named {
		g, isGrant := c.wanted.(*grant)
		a, isAuthorizer := c.wanted.(*authorizer)
		t, isPartners := c.wanted.(*partnerTopic)
		switch {
		case isGrant && g.isIdle(p, c.old), isPartners && t.isIdle(), isAuthorizer && a.mode() == acl.Off && c.old == nil:
		case c.old == nil && (c.wanted.id().kind.lasts() || isMirror(c.wanted)):
			if c.Fields = changedFields(lasting{}, c.wanted); len(c.Fields) > 0 {
				c.Action = Create
			}
		case c.old == nil:
			c.Action = Create
		default:
			if c.Fields = changedFields(c.old, c.wanted); len(c.Fields) > 0 || (isPartners && t.isUnsettled(p)) {
				c.Action = Alter
			}
		}
		if isGrant && c.Action != "" { // partners come last
			p.partners.regranted[g.Group] = true
		}
		if c.Action == "" {
			p.Unchanged++
		} else {
			p.Changes = append(p.Changes, c)
		}
		if c.old != nil && p.labels.canHave(c.old) && !p.options.Adopt && !p.labels.isOurs(c.old) {
			p.Foreign++
		}
	}
}

func changedFields(old, wanted any) (changed []Field) {
	from, to := clusterfile.Values(old), clusterfile.Values(wanted)
	all := maps.Clone(from)
	maps.Copy(all, to)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if from[name] != to[name] {
			changed = append(changed, Field{name, from[name], to[name]})
		}
	}
	return changed
}

// The stages of a plan. New objects come before removals, so that a renamed grant never lapses. From adminBindings on, all changes go in
// one request, because a binding may end the caller's own access.
const (
	puts = iota
	removals
	adminBindings // the first binding of a cluster needs admin, and some binding must keep it
	otherBindings
	lastRemovals // of bindings, and of what they refer to
	partnerPlans
	forNewGuests
)

func (c *Change) stage() int {
	if c.waitsFor != "" {
		return forNewGuests
	}
	switch x := c.object().(type) {
	case *binding:
		switch {
		case c.wanted == nil:
			return lastRemovals
		case x.Grant.Admin:
			return adminBindings
		}
		return otherBindings
	case *partnerTopic:
		return partnerPlans
	case *group, *share:
		if c.wanted == nil {
			return lastRemovals
		}
	}
	if c.wanted == nil {
		return removals
	}
	return puts
}

// sortChanges keeps the order within each stage, except that mirrors are put last.
func (w world) sortChanges(all []*Change) {
	depths := map[*Change]int{}
	for _, c := range all {
		if c.wanted != nil {
			depths[c] = w.depth(c.wanted)
		}
	}
	slices.SortStableFunc(all, func(a, b *Change) int {
		return cmp.Or(cmp.Compare(a.stage(), b.stage()), cmp.Compare(depths[a], depths[b]))
	})
}

// split returns the changes of the first stage, and the others.
func (p *Plan) split() (early, late []*Change) {
	return those(p.Changes, func(c *Change) bool { return c.stage() == puts }), those(p.Changes, func(c *Change) bool { return c.stage() != puts })
}

// onlyViews reports whether the plan shows what an admin's run would do.
func (p *Plan) onlyViews() bool {
	return p.options.OnlyShow && p.cluster.Rights.View && !p.cluster.Rights.Admin
}

// actsFor reports whether a grant for a group takes effect without its consent.
func (p *Plan) actsFor(group string) bool { return p.cluster.Rights.ActsFor(group) || p.onlyViews() }

// check checks the rights of the caller, and each change by itself.
func (p *Plan) check() error {
	var faults clusterfile.Faults
	for _, c := range p.Changes {
		x := &step{of: []object{c.object()}}
		switch in := c.object().ties(p.after).share; {
		case p.cluster.Rights.Decides(in) || p.onlyViews():
			if wanted, is := c.wanted.(checker); is {
				faults.Add(wanted.check(p, c))
			}
		case in == "":
			faults.Add(x.fault(errors.New("it needs a binding with admin: an owner changes only the topics, tables, grants, listings and bucket roles of a share")))
		default:
			faults.Add(x.fault(fmt.Errorf("it needs a binding with admin, or own for share %s", in)))
		}
		if c.Action == Create && p.labels.wasDeleted(c.wanted) {
			p.warn(x.fault(fmt.Errorf("somebody has deleted this %s since it was applied, and this creates it again", c.Kind)))
		}
		if c.DeletesRecords && !p.options.DeleteRecords && !p.options.OnlyShow {
			faults.Add(x.fault(errors.New("with these settings it would keep fewer records: isthmus diff shows the settings, and --delete-records allows them")))
		}
	}
	return faults.Err()
}

// need returns an error unless the cluster or the files have an object.
func (p *Plan) need(i id) error {
	if p.after[i] != nil {
		return nil
	}
	return p.cluster.missing(p.after, i)
}

func (p *Plan) warn(what error) {
	switch n := len(p.Warnings); {
	case n < cli.MaxNotes:
		p.Warnings = append(p.Warnings, what.Error())
	case n == cli.MaxNotes:
		p.Warnings = append(p.Warnings, "there are more warnings")
	}
}

// warnOfNewGroups warns of names that may be typos. It is enough to name a group to create it.
func (p *Plan) warnOfNewGroups() {
	known := world{}
	for _, name := range slices.Concat(cli.GroupsOf(p.cluster.AccessConfig), p.cluster.agentGroups()) {
		known[id{groupKind, name}] = nil
	}
	for _, c := range p.named {
		switch x := c.wanted.(type) {
		case *group:
			known[x.id()] = nil
		case *binding:
			known[id{groupKind, x.Grant.Group}] = nil
		case *partnerTopic: // the planner demands an account for a new group
			known[id{groupKind, x.group}] = nil
		}
	}
	warned := map[id]bool{}
	for _, c := range p.Changes {
		for _, i := range c.object().ties(p.after).needs {
			if _, is := known[i]; c.wanted != nil && i.kind == groupKind && !is && !warned[i] {
				warned[i] = true
				p.warn(c.wanted.At().Fault("group", p.cluster.missing(known, i)))
			}
		}
	}
}
