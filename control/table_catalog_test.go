package control

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

func (c *generator) tableLogin() *controlpb.Command_TableLogin {
	change := &controlpb.ChangeTableLoginRequest{Id: c.one("prod", "analytics", "analytics/a", "analytics/", "!")}
	switch hash := bytes.Repeat([]byte{byte(c.n(9))}, 32-c.n(9)/8); c.n(4) {
	case 0:
		change.Change = &controlpb.ChangeTableLoginRequest_Delete{Delete: true}
	case 1:
		change.Change = &controlpb.ChangeTableLoginRequest_Rotate{Rotate: hash}
	default:
		change.Change = &controlpb.ChangeTableLoginRequest_Create{Create: hash}
	}
	return &controlpb.Command_TableLogin{TableLogin: &controlpb.TableLoginCommand{Change: change, Identity: "me"}}
}

func TestNamesOfTablesNeverPassToAnother(t *testing.T) {
	tc := newTableCatalog()
	add := func(share, topic, want string) *controlpb.Table {
		t.Helper()
		tc.last++
		x := &controlpb.Table{Number: tc.last, TopicId: bytes.Repeat([]byte{byte(tc.last)}, 16), Share: share, Topic: topic}
		if tc.nameTable(x); x.GetNamespace()+"."+x.GetName() != want {
			t.Errorf("%s of %s is %s.%s, want %s", topic, share, x.GetNamespace(), x.GetName(), want)
		}
		tc.put(x)
		return x
	}
	first := add("eu-shop", "paid.v1", "eu_shop.paid_v1")
	add("eu-shop", "Paid-v1", "eu_shop.paid_v1_2")
	add("eu-shop", "paid_v1_2", "eu_shop.paid_v1_2_2")
	add("EU.shop", "paid-v1", "eu_shop_2.paid_v1")
	add("EU.shop", "_2026", "eu_shop_2.t__2026")
	add("1", "2026", "t_1.t_2026")
	tc.remove(first)
	add("eu-shop", "Paid-v1", "eu_shop.paid_v1_2") // while the earlier topic of this name is deleted, but not purged
}

func TestTableLoginsBelongToTheirGroup(t *testing.T) {
	w := newScript(testLimits())
	create := func(id string) int16 {
		return w.apply(&controlpb.Command{Op: &controlpb.Command_TableLogin{TableLogin: &controlpb.TableLoginCommand{
			Change: &controlpb.ChangeTableLoginRequest{Id: id, Change: &controlpb.ChangeTableLoginRequest_Create{Create: make([]byte, 32)}},
		}}}).Code
	}
	if code := create("lab"); code != kafka.UnsupportedVersion {
		t.Errorf("before rules 9: code %d", code)
	}
	w.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}})
	for i := range maxTableLoginsOfGroup {
		create(fmt.Sprint("lab/", i))
	}
	if over, other, again := create("lab"), create("lab-2"), create("lab-2"); over != kafka.PolicyViolation || other != 0 || again != kafka.DuplicateResource {
		t.Errorf("codes: %d beyond the limit, %d in another group, %d for the same", over, other, again)
	}
	w.check(t)
	w.change(&controlpb.WallChange{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: "lab"}})
	if left := w.s.TableLogins(""); len(left) != 1 || left[0].GetId() != "lab-2" {
		t.Errorf("after revoking lab: %v", left)
	}
}

// TestI6TheCatalogMayDoNothingElse, and nobody else but an admin may do what it does.
func TestI6TheCatalogMayDoNothingElse(t *testing.T) {
	w := clusterOfTable(t)
	put := func(b *controlpb.Binding) int16 {
		b.Name, b.Catalog, b.Match = "catalog", true, &controlpb.Match{Method: access.MethodMTLS, Uri: "spiffe://test/catalog"}
		return w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: b}}).Code
	}
	if put(&controlpb.Binding{View: true}) == 0 || put(&controlpb.Binding{Admin: true}) == 0 || put(&controlpb.Binding{}) != 0 {
		t.Fatal("catalog goes with another right, or not alone")
	}
	w.check(t)
	catalog := tableCaller{name: "catalog", who: access.Caller{Binding: "catalog"}}
	for _, row := range tableCalls() {
		if row.call.Kind != access.CallCatalog && w.s.Allow(catalog.who, row.of(catalog, true)).Allowed {
			t.Errorf("the catalog may call %s", row.name)
		}
	}
	for _, c := range append(tableCallers(), catalog) {
		if got := w.s.Allow(c.who, access.Call{Kind: access.CallCatalog}).Allowed; got != (c.name == "catalog" || c.name == "admin") {
			t.Errorf("%s may act as the catalog: %v", c.name, got)
		}
	}
}
