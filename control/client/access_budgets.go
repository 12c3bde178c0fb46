package client

import (
	"context"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Budgets limit how much of the control plane a group may use. nil is the default, and 0 is no limit.
type Budgets struct {
	IndexEntries     *int64 `json:"index_entries,omitempty"`
	Segments         *int64 `json:"segments,omitempty"`
	Producers        *int64 `json:"producers,omitempty"` // producer ids times partitions
	TransactionalIDs *int64 `json:"transactional_ids,omitempty"`
	ConsumerGroups   *int64 `json:"consumer_groups,omitempty"`
	Offsets          *int64 `json:"offsets,omitempty"`
	Topics           *int64 `json:"topics,omitempty"` // that the group created
	Agents           *int64 `json:"agents,omitempty"`
	Rows             *int64 `json:"rows,omitempty"` // of commits, per second
	SchemaBytes      *int64 `json:"schema_bytes,omitempty"`
}

func budgetsOf(b *controlpb.Budgets) Budgets {
	if b == nil {
		return Budgets{}
	}
	return Budgets{b.IndexEntries, b.Segments, b.Producers, b.TransactionalIds, b.ConsumerGroups, b.Offsets, b.Topics, b.Agents, b.Rows, b.SchemaBytes}
}

func (b Budgets) proto() *controlpb.Budgets {
	if b == (Budgets{}) {
		return nil
	}
	return &controlpb.Budgets{
		IndexEntries: b.IndexEntries, Segments: b.Segments, Producers: b.Producers, TransactionalIds: b.TransactionalIDs,
		ConsumerGroups: b.ConsumerGroups, Offsets: b.Offsets, Topics: b.Topics, Agents: b.Agents, Rows: b.Rows, SchemaBytes: b.SchemaBytes,
	}
}

// BudgetUse is how much of one of its budgets a group uses.
type BudgetUse struct {
	Group string `json:"group"`
	Name  string `json:"name"` // the name of the flag of isthmus group alter that sets it
	Used  int64  `json:"used"`
	Limit int64  `json:"limit"` // 0: only the cluster's limit applies, or its pool is used up
	Set   bool   `json:"set"`   // by an operator; otherwise it is the default
	// Pool is the share whose invited groups share this budget. Empty: it is the group's own.
	Pool string `json:"pool,omitempty"`
}

// Budgets reads the budgets of a group, or of all if the name is empty. A group that doesn't exist has none. It needs admin.
func (c *Client) Budgets(ctx context.Context, group string) ([]BudgetUse, error) {
	got, err := controlpb.NewWallsServiceClient(c.conn(always)).Budgets(ctx, &controlpb.BudgetsRequest{Group: group})
	all := make([]BudgetUse, len(got.GetBudgets()))
	for i, b := range got.GetBudgets() {
		all[i] = BudgetUse{Group: b.GetGroup(), Name: b.GetName(), Used: b.GetUsed(), Limit: b.GetLimit(), Set: b.GetSet(), Pool: b.GetPool()}
	}
	return all, err
}
