package preflight

import (
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
)

func TestTableRole(t *testing.T) {
	paid := []iam.TableScope{{Topic: "paid"}}
	wide := func(action, resource string) func(*policy.Document) {
		return func(d *policy.Document) {
			d.Statement = append(d.Statement, policy.Statement{Effect: "Allow", Action: policy.Strings{action}, Resource: policy.Strings{"arn:aws:s3:::bucket" + resource}})
		}
	}
	for name, c := range map[string]struct {
		change func(*policy.Document)
		check  string
		want   Result
		exit   int
	}{
		"right":          {unchanged, "read the tables of paid", OK, 0},
		"only lists":     {func(d *policy.Document) { d.Statement = d.Statement[1:] }, "read the tables of paid", Failed, 1},
		"reads segments": {wide("s3:GetObject", "/main/data/*"), "get an object of the share's topics", Excess, 2},
		"lists all":      {wide("s3:ListBucket", ""), "list the other tables of the share", Excess, 2},
		"writes":         {wide("s3:PutObject", "/main/tables/*"), "put a file of a table, If-None-Match", Excess, 2},
		"deletes":        {wide("s3:DeleteObject", "/main/tables/*"), "delete a file of a table", Excess, 2},
	} {
		w, o := newFixture(t, iam.Table, func(d *policy.Document) {
			var err error
			if *d, err = policy.TableSession(layout, paid); err != nil { // the fixture has a user, without tags
				t.Fatal(err)
			}
			c.change(d)
		})
		if name == "right" {
			if checks := RunTables(t.Context(), o, paid); result(checks, c.check) != Inconclusive || Works(checks) {
				t.Errorf("without a table: %+v", checks)
			}
		}
		w.PutObject(layout.Bucket, layout.TablesKey("paid/0/metadata/x"), []byte("{}"))
		w.PutObject(layout.Bucket, layout.Key("data/orders/.owner"), []byte("main"))
		if checks := RunTables(t.Context(), o, paid); result(checks, c.check) != c.want || ExitCode(checks) != c.exit || Works(checks) != (c.want != Failed) {
			t.Errorf("%s: %+v", name, checks)
		}
	}
}

// TestJobsFromBeforeTables: such a role passes, and its operator learns what a table would need.
func TestJobsFromBeforeTables(t *testing.T) {
	for _, old := range []bool{false, true} {
		checks, _ := run(t, iam.Jobs, func(d *policy.Document) {
			for i, s := range d.Statement {
				d.Statement[i].Resource = slices.DeleteFunc(slices.Clone(s.Resource), func(r string) bool { return old && strings.Contains(r, "/tables/") })
			}
		}, nil)
		c := checks[slices.IndexFunc(checks, func(c Check) bool { return c.Name == writeTables })]
		if ExitCode(checks) != 0 || strings.Contains(c.Detail, "before you create one") != old {
			t.Errorf("old %v: %+v", old, checks)
		}
	}
}
