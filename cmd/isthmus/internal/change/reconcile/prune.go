package reconcile

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// Kept is an object that stays, although the files have created it and no longer name it. It also describes one that is withheld.
type Kept struct {
	Kind   string `json:"kind"`
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// prune adds a removal or a Kept for each object that the files have dropped.
func (p *Plan) prune() {
	named := map[id]bool{}
	for _, c := range p.named {
		named[c.wanted.id()] = true
	}
	all, neededBy, partOf := p.after.sorted(), map[id]id{}, p.partsOfPartners(named)
	stillGranted := map[id]bool{}
	slices.SortStableFunc(all, func(a, b object) int { return p.after.depth(a) - p.after.depth(b) })
	// An object needs only earlier ones. So it is known by each object's turn whether something that stays needs it.
	for _, x := range slices.Backward(all) {
		i := x.id()
		l, isListing := x.(*listing)
		t, isPartners := x.(*partnerTopic)
		r, isRole := x.(*role)
		whole, isPart := partOf[i]
		switch {
		case named[i], isListing && !named[l.of]: // such a listing goes or stays with its topic
		case isPartners && t.isPlain(named):
			p.released = append(p.released, x)
		case isPartners && !p.labels.isOurs(x) && t.isSeveral():
			p.Kept = append(p.Kept, Kept{kindNames[i.kind], i.name, "these files have not created it; isthmus grant delete " + t.terms[0].Grant.Name + " removes it"})
		case isPartners && !p.labels.isOurs(x):
			p.Kept = append(p.Kept, Kept{kindNames[i.kind], i.name, fmt.Sprintf("these files have not created it; isthmus revoke %s --topic %s removes it", t.group, t.name)})
		case !p.labels.isOurs(x):
		case isRole && p.cluster.isDerived(r) && stillGranted[i]: // an export leaves it out
			p.released = append(p.released, x)
		case isPart:
			why := "it is now a part of " + whole.String()
			if !named[whole] { // a guest outlasts its topics
				why = cmp.Or(p.whyGuestKeeps(x), why)
			}
			p.released, p.Kept = append(p.released, x), append(p.Kept, Kept{kindNames[i.kind], i.name, why})
		default:
			why := cmp.Or(p.whyGuestKeeps(x), p.whyKept(x))
			if by, needed := neededBy[i]; needed && why == "" {
				why = by.String() + " needs it"
			}
			if why == "" {
				c := newChange(Delete, x, nil)
				c.DeletesRecords, c.CreatedBy, p.Changes = holdsRecords(i.kind), p.labels.fileOf(x), append(p.Changes, c)
				continue
			}
			p.Kept = append(p.Kept, Kept{kindNames[i.kind], i.name, why})
		}
		if g, is := x.(*grant); is {
			stillGranted[roleID(g.Share, g.Group, g.Access)] = true
		}
		for _, needed := range x.ties(p.after).needs {
			neededBy[needed] = i
		}
	}
}

// holdsRecords is true for a share too: its deleted topics can be restored until the share goes.
func holdsRecords(k kind) bool { return k == topicKind || k == tableKind || k == shareKind }

func (p *Plan) whyKept(x object) string {
	i := x.id()
	a, isAuthorizer := x.(*authorizer)
	switch origin := p.cluster.Files.GetGrantOrigins()[i.name]; {
	case i.kind == grantKind && origin != "":
		return fmt.Sprintf("it was approved by %s; isthmus grant delete %s removes it", origin, i.name)
	case i.kind == groupKind && p.cluster.belongings[i.name] != "":
		return fmt.Sprintf("it has %s; isthmus group delete %s deletes those too", p.cluster.belongings[i.name], i.name)
	case i.kind == topicKind && p.cluster.mirrors.foreign[i.name] != "":
		return fmt.Sprintf("it has a mirror; isthmus mirror delete %s deletes that", p.cluster.mirrors.foreign[i.name])
	case i.kind == topicKind && p.cluster.mirrors.failedOver[i.name] != nil: // the files have created a mere copy
		return fmt.Sprintf("it has failed over, and may have the only copy of its records; isthmus topic delete %s deletes it", i.name)
	case isAuthorizer && a.mode() == acl.On:
		return "without it, clients could do whatever their group may; write mode: off if you want that"
	case holdsRecords(i.kind) && !(p.options.Prune && p.options.DeleteRecords):
		return "it may have records; --prune --delete-records deletes it"
	case !p.options.Prune:
		return "--prune deletes it"
	}
	return ""
}
