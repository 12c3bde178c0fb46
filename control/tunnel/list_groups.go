package tunnel

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/coordinator"
)

// listGroups answers ListGroups.
//
// Lists groups by name: those with members and those that have only committed offsets.
// Filters by state (v4+) and type (v5+) ignore case. The types are classic, consumer and share.
// Groups that the caller may not see are left out.
func (t *Tunnel) listGroups(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.ListGroupsRequest)
	tm, err := t.serving()
	if err != nil {
		return nil, err
	}
	found := map[string]coordinator.Description{}
	err = t.read(ctx, func(s *control.State, visited func(int)) {
		for g := range s.Groups() {
			found[g.Name] = coordinator.Description{Group: g.Name, Type: coordinator.ClassicType, State: coordinator.Empty, ProtocolType: g.ProtocolType}
			visited(1)
		}
		for g := range s.ShareGroups() {
			found[g.Name] = coordinator.Description{Group: g.Name, Type: shareType, State: shareGroupState(g), ProtocolType: shareType}
			visited(1)
		}
	})
	if err != nil {
		return nil, err
	}
	err = tm.withMachine(func(m *coordinator.Machine, _ int64) {
		for _, d := range m.Groups() {
			if found[d.Group].Type != shareType {
				found[d.Group] = d
			}
		}
	})
	if err != nil {
		return nil, err
	}
	err = t.read(ctx, func(s *control.State, visited func(int)) {
		maps.DeleteFunc(found, func(name string, _ coordinator.Description) bool {
			visited(1)
			return !c.aclsShow(s, onGroup(name)) || !t.decide(s, c, aboutGroup(name)).Allowed
		})
	})
	if err != nil {
		return nil, err
	}
	resp := kmsg.NewPtrListGroupsResponse()
	wantsState, wantsType := wanted(req.StatesFilter), wanted(req.TypesFilter)
	for _, name := range slices.Sorted(maps.Keys(found)) {
		d := found[name]
		if !wantsState(string(d.State)) || !wantsType(d.Type) {
			continue
		}
		g := kmsg.NewListGroupsResponseGroup()
		g.Group, g.ProtocolType, g.GroupState, g.GroupType = name, d.ProtocolType, string(d.State), d.Type
		resp.Groups = append(resp.Groups, g)
	}
	return resp, nil
}

// wanted returns a function that reports whether a filter matches a value. An empty filter matches everything.
func wanted(filter []string) func(value string) bool {
	set := map[string]bool{}
	for _, f := range filter {
		set[strings.ToLower(f)] = true
	}
	return func(value string) bool { return len(set) == 0 || set[strings.ToLower(value)] }
}
