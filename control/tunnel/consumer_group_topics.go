package tunnel

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// With the consumer protocol, the coordinator assigns partitions, so it must know each member's topics. The tunnel looks for them with
// the rights of the member's own request, while the coordinator serves others.

// view describes what the caller can see.
func (c *call) view(s *control.State) coordinator.View {
	rules := s.ClientRules(c.who.Group)
	viewer := c.who.Group + "\n" + c.who.Binding
	if c.who.Admin {
		viewer += "\nadmin"
	}
	if rules.Policy.Mode == acl.On {
		viewer += "\n" + c.principal()
		if rules.Policy.NamesHosts() {
			viewer += "\n" + c.from.GetClientHost()
		}
	}
	return coordinator.View{Viewer: viewer, Version: coordinator.ViewVersion{State: 1 + s.TopicsVersion() + s.AccessVersion(), ACLs: rules.Version}}
}

// maxSearches is how often one request looks for topics. It looks again only if its group has changed meanwhile.
const maxSearches = 3

// waitWithTopics is wait for a request that the coordinator may answer with a query for topics.
func (tm *term) waitWithTopics(ctx context.Context, c *call, budgeted bool, v coordinator.View, ask func(*coordinator.Machine, int64, coordinator.RequestID, coordinator.View)) (coordinator.Reply, error) {
	for searches := 0; ; searches++ {
		reply, err := tm.wait(ctx, budgeted, func(m *coordinator.Machine, now int64, id coordinator.RequestID) { ask(m, now, id, v) })
		switch {
		case err != nil || reply.Query == nil:
			return reply, err
		case searches == maxSearches:
			return reply, ErrAway
		}
		if v.Found, err = tm.t.findTopics(ctx, c, v, reply.Query); err != nil {
			return reply, err
		}
	}
}

// findTopics answers a query. Members that ask the same at the same time share one search.
func (t *Tunnel) findTopics(ctx context.Context, c *call, v coordinator.View, q *coordinator.TopicQuery) (*coordinator.FoundTopics, error) {
	key := fmt.Sprintf("%q %d %q %q %q %q", v.Viewer, v.Version, q.Regex, q.Names, q.Others, q.Owned)
	found, err, _ := t.searches.Do(key, func() (any, error) { return t.search(ctx, c, v.Version, q) })
	switch {
	case err == nil:
		return found.(*coordinator.FoundTopics), nil
	case ctx.Err() == nil && (errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)): // another member has disconnected
		return nil, ErrAway
	}
	return nil, err
}

func (t *Tunnel) search(ctx context.Context, c *call, version coordinator.ViewVersion, q *coordinator.TopicQuery) (*coordinator.FoundTopics, error) {
	f := &coordinator.FoundTopics{Query: q, Version: version, Visited: len(q.Names), Others: map[string]coordinator.Topic{}, Owned: map[string]coordinator.Topic{}}
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		each := func(names []string, all bool, add func(coordinator.Topic)) {
			for _, name := range names {
				if tp, ok := s.TopicByName(name); ok && (all || t.sees(s, c, tp)) {
					add(memberTopic(tp))
				}
				visited(1)
			}
		}
		each(q.Names, false, func(tp coordinator.Topic) { f.Topics = append(f.Topics, tp) })
		each(q.Others, false, func(tp coordinator.Topic) { f.Others[tp.Name] = tp })
		each(q.Owned, true, func(tp coordinator.Topic) { f.Owned[tp.Name] = tp })
	})
	if err == nil && q.Regex != "" {
		err = t.addMatches(ctx, c, f)
	}
	slices.SortFunc(f.Topics, coordinator.CompareTopics)
	f.Topics = slices.CompactFunc(f.Topics, func(a, b coordinator.Topic) bool { return a.ID == b.ID })
	return f, err
}

func memberTopic(tp topic.Topic) coordinator.Topic {
	return coordinator.Topic{ID: tp.ID, Name: tp.Name, Partitions: tp.Partitions}
}

// sees reports whether a topic exists for the client.
func (t *Tunnel) sees(s *control.State, c *call, tp topic.Topic) bool {
	return t.mayDescribe(s, c, tp) && c.aclsAllow(s, acl.Describe, acl.OnTopic(tp.Name))
}

// addMatches adds the topics that match the query's regular expression, of those that the client sees and its group may fetch.
func (t *Tunnel) addMatches(ctx context.Context, c *call, f *coordinator.FoundTopics) error {
	name := func(tp coordinator.Topic) string { return tp.Name }
	found, err := findMatches(ctx, t, f.Query.Regex, name, func(s *control.State, visited func(int)) (readable []coordinator.Topic) {
		for tp := range s.Topics() {
			if s.Allow(c.who, access.Call{Kind: access.CallPlan, Topic: tp.Name, Share: tp.Share}).Allowed && t.sees(s, c, tp) {
				readable = append(readable, memberTopic(tp))
			}
			f.Visited++
			visited(1)
		}
		return readable
	})
	f.Topics = append(f.Topics, found...)
	return err
}
