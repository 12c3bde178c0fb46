package access

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

func TestAnEmptyPoolDoesNotLookUnlimited(t *testing.T) {
	t.Parallel()
	for b, want := range map[client.BudgetUse]string{{}: "-", {Set: true}: "-", {Pool: "orders"}: "none left", {Pool: "orders", Limit: 7}: "7"} {
		if got := budgetRow(b)[3]; got != want {
			t.Errorf("%+v: the limit is %v, want %s", b, got, want)
		}
	}
}
