package control

import (
	"cmp"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// nameTable gives a new table its namespace and its name in the catalog. Both are stored, not computed on each use. A computed name could
// pass to another table when a table is deleted, and queries would then read the wrong table.
//
// The hidden table of a deleted topic keeps its name. The table of a new topic with the same name gets that name too, because only one of
// the two topics can exist at a time.
func (tc *tableCatalog) nameTable(t *controlpb.Table) {
	namespaces, names := map[string]bool{}, map[string]bool{}
	for _, other := range base.Each(&tc.byNumber, 0) {
		switch {
		case other.GetDropped() != 0:
		case other.GetShare() != t.GetShare():
			namespaces[other.GetNamespace()] = true
		case other.GetTopic() == t.GetTopic():
			t.Namespace, t.Name = other.GetNamespace(), other.GetName()
			return
		default:
			t.Namespace, names[other.GetName()] = other.GetNamespace(), true
		}
	}
	t.Namespace, t.Name = cmp.Or(t.GetNamespace(), table.FreeName(t.GetShare(), namespaces)), table.FreeName(t.GetTopic(), names)
}

// GrantedTables tells the catalog which tables a group may read at the wall-clock time now. It hides the tables without a grant.
func (s *State) GrantedTables(group string, r *controlpb.GrantedTablesRequest, now int64) (*controlpb.GrantedTablesResponse, error) {
	answer := &controlpb.GrantedTablesResponse{Cluster: s.limits.Meta.Cluster}
	namespaces := map[string]bool{}
	for _, t := range base.Each(&s.tables.byNumber, 0) {
		wanted := r.GetNamespace() == "" || t.GetNamespace() == r.GetNamespace()
		named := r.GetNamespace() != "" && (r.GetTable() == "" || t.GetName() == r.GetTable())
		if !wanted || (!named && namespaces[t.GetNamespace()]) || t.GetCommit() == nil || s.topics.byID[topic.ID(t.GetTopicId())] == nil {
			continue
		}
		grant := s.TableGrant(group, t.GetShare(), t.GetTopic(), now)
		if grant == nil {
			continue
		}
		if namespaces[t.GetNamespace()] = true; !named {
			continue
		}
		prefix, location, err := s.tableFiles(t)
		if err != nil {
			return nil, err
		}
		x := &controlpb.GrantedTable{Name: t.GetName(), Topic: t.GetTopic(), Prefix: prefix, Location: location, Pointer: t.GetCommit().GetPointer(), Until: grant.GetUntil()}
		if r.GetTable() != "" {
			x.Columns = t.GetCommit().GetColumns()
		}
		if answer.Tables = append(answer.Tables, x); answer.GetShare() == nil {
			answer.Share = s.shareForTables(group, t.GetShare())
		}
	}
	answer.Namespaces = slices.Sorted(maps.Keys(namespaces))
	slices.SortFunc(answer.Tables, func(a, b *controlpb.GrantedTable) int { return cmp.Compare(a.GetName(), b.GetName()) })
	return answer, nil
}

// shareForTables describes a share to the catalog. Of the share's cloud roles, it includes only the role with which the group reads tables.
func (s *State) shareForTables(group, name string) *controlpb.Share {
	sh, role := s.TableRole(group, name)
	seen := &controlpb.Share{Name: name, Bucket: sh.GetBucket(), Region: sh.GetRegion(), KmsKey: sh.GetKmsKey(), Account: sh.GetAccount()}
	if role != nil {
		seen.Roles = []*controlpb.ShareRole{role}
	}
	return seen
}
