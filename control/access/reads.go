package access

import (
	"iter"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// This file has queries for package control only. Such queries belong on State, because Reader's methods become control's public API.

// Writer returns the binding of a caller, and whether the caller may commit: it must have the produce role, and its binding and group must
// still allow that role. The binding is nil if the caller needed none, because the cluster has no bindings yet.
func (s *State) Writer(who *Caller) (*Binding, bool) {
	pr, d := s.resolveCaller(who)
	return pr.binding, d.Allowed && s.config.hasRole(&pr, controlpb.RoleProduce)
}

// NeedsNoGrant reports whether every group may use a share without a grant.
func (s *State) NeedsNoGrant(share string) bool { return s.config.needsNoGrant(share) }

// ProduceUntil returns when a group's last grant to produce to a topic ends. It is 0 without a grant, and base.Never if a grant has no end.
func (s *State) ProduceUntil(group, share, name string) int64 {
	return s.config.grantsOf[group].until(share, name, controlpb.RoleProduce)
}

// HasGrantForAgents reports whether a group has a grant in a share, valid or ended. Grants for tables don't count.
func (s *State) HasGrantForAgents(group, share string) bool {
	return s.config.grantsOf[group].forAgents(share)
}

// WritesWithOthers reports whether a group may produce to a share to which another group may produce too.
func (s *State) WritesWithOthers(group string) bool {
	if s.config.grantsOf[group] == nil {
		return false
	}
	for share := range s.config.grantsOf[group].shares {
		if writers := s.config.index.writersOf[share]; len(writers) > 1 && writers[group] > 0 {
			return true
		}
	}
	return false
}

// Share returns a share, if it exists.
func (s *State) Share(name string) (Share, bool) { return s.config.shares.Get(name) }

// Shares yields all shares, sorted by name. The state may change during the iteration.
func (s *State) Shares() iter.Seq2[string, Share] { return base.Each(&s.config.shares, "") }

// EachShareForJobs calls f for the shares in which a caller may do the tasks of a worker, sorted by name.
func (s *State) EachShareForJobs(who Caller, f func(name string, sh Share)) {
	pr, d := s.resolveCaller(&who)
	if !d.Allowed {
		return
	}
	for _, name := range s.config.grantedShares(&pr) {
		if sh, ok := s.config.shares.Get(name); ok && s.Allow(who, Call{Kind: CallJobs, Share: name}).Allowed {
			f(name, sh)
		}
	}
}

// Group returns the stored settings of an agent group, or nil.
func (s *State) Group(name string) *controlpb.AgentGroup {
	g, _ := s.config.groups.Get(name)
	return g
}

// KnowsGroup reports whether a group has stored settings or a binding, or has agreed to a grant.
func (s *State) KnowsGroup(name string) bool {
	_, described := s.config.groups.Get(name)
	return described || s.config.index.groups[name] > 0
}

// KnownGroups returns the groups for which KnowsGroup is true. A name may be listed twice.
func (s *State) KnownGroups() []string {
	return slices.Concat(s.config.groups.Keys(), s.config.index.groups.Names())
}

// CountGroups returns how many groups have a binding or have agreed to a grant, and how many may produce.
func (s *State) CountGroups() (all, writers int) {
	return len(s.config.index.groups), len(s.config.index.writers)
}

// GroupsWithID returns the sorted names of the groups that have an id. Every group that a share's owner has invited is among them.
func (s *State) GroupsWithID() []string { return s.config.origins.Keys() }

// Sponsor returns the share whose owner has invited a group, or "".
func (s *Reader) Sponsor(group string) string { return s.config.originOf(group).sponsor }

// OffsetsKeptFor returns, for each share, the time until which a group's committed offsets don't expire. It is nil for most groups.
func (s *State) OffsetsKeptFor(group string) map[string]int64 { return s.offsetsKeptFor(group) }

// SeesAllOf reports whether a person may see all details of a consumer group.
func (s *State) SeesAllOf(r Rights, consumerGroup string) bool { return s.seesAllOf(r, consumerGroup) }

// AllowTopicName decides whether a person may use a name for a topic. A group's topic prefix can reserve the name.
func (s *State) AllowTopicName(r Rights, name string) Decision { return s.allowTopicName(r, name) }
