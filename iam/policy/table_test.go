package policy_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/policy/eval"
)

var grantEnd = time.Date(2027, 3, 31, 18, 0, 0, 0, time.UTC)

func readers() policy.TableTrustSpec {
	return policy.TableTrustSpec{
		TrustSpec: policy.TrustSpec{Principals: []string{"arn:aws:iam::333333333333:root", "arn:aws:iam::444444444444:user/snowflake"}, ExternalID: "main/lake", Group: "lake"},
		Catalogs:  []string{"arn:aws:iam::111111111111:role/isthmus-catalog"},
	}
}

// tableRole returns the policies for the table of the topic paid, and makes a request one of that role, a second before the grant's end.
func tableRole(t *testing.T, l policy.Layout, r eval.Request) (permission, session policy.Document) {
	t.Helper()
	tables := []iam.TableScope{{Topic: "paid", Until: grantEnd}}
	permission, err := policy.TablePermission(l, tables)
	if err == nil {
		session, err = policy.TableSession(l, tables)
	}
	if err != nil {
		t.Fatal(err)
	}
	r.Context["aws:CurrentTime"] = []string{grantEnd.Add(-time.Second).Format(time.RFC3339)}
	for key, value := range policy.TableTags(l, tables) {
		r.Context["aws:PrincipalTag/"+key] = []string{value}
	}
	return permission, session
}

func TestTableAccessEndsWithItsDateOrItsTag(t *testing.T) {
	for _, o := range []operation{{"Get", "s3:GetObject", true, nil}, {"List", "s3:ListBucket", false, nil}} {
		r := o.on("main/tables/orders/paid/")
		permission, session := tableRole(t, layouts()["plain"], r)
		allowed := func(d policy.Document) bool {
			return eval.Evaluate(eval.Set{Identity: []policy.Document{d}}, r).Allowed()
		}
		if !allowed(permission) || !allowed(session) {
			t.Errorf("%s is denied before the end", o.name)
		}
		before := r.Context["aws:CurrentTime"]
		if r.Context["aws:CurrentTime"] = []string{grantEnd.Format(time.RFC3339)}; allowed(permission) || allowed(session) {
			t.Errorf("%s is allowed at the end", o.name)
		}
		r.Context["aws:CurrentTime"] = before
		for key := range r.Context {
			if strings.HasPrefix(key, "aws:PrincipalTag/isthmus:table:") {
				delete(r.Context, key)
			}
		}
		if allowed(permission) {
			t.Errorf("%s is allowed without the tag", o.name)
		}
	}
}

func TestLaterEndOfTheSameTablesCounts(t *testing.T) {
	early, late, never := iam.TableScope{Topic: "a", Until: grantEnd}, iam.TableScope{Topic: "a", Until: grantEnd.Add(time.Hour)}, iam.TableScope{Topic: "a"}
	for _, c := range []struct {
		in   []iam.TableScope
		want iam.TableScope
	}{{[]iam.TableScope{early, late}, late}, {[]iam.TableScope{late, early}, late}, {[]iam.TableScope{early, never, late}, never}} {
		if got := policy.MergeTables(c.in); !slices.Equal(got, []iam.TableScope{c.want}) {
			t.Errorf("%v: %v", c.in, got)
		}
	}
}

func TestUngrantedTags(t *testing.T) {
	l := layouts()["plain"]
	topic, prefix, all := iam.TableScope{Topic: "web-a"}, iam.TableScope{Topic: "web-", Prefix: true}, iam.TableScope{}
	for _, c := range []struct {
		tagged, granted iam.TableScope
		stays           bool
	}{
		{topic, topic, true}, {topic, prefix, true}, {topic, all, true}, {prefix, prefix, true}, {prefix, iam.TableScope{Topic: "web", Prefix: true}, true},
		{prefix, topic, false}, {all, prefix, false}, {topic, iam.TableScope{Topic: "web-"}, false}, {topic, iam.TableScope{Topic: "WEB-A"}, false},
		{iam.TableScope{Topic: "web-a", Prefix: true}, topic, false},
	} {
		tags := policy.TableTags(l, []iam.TableScope{c.tagged})
		tags["team"] = "all"
		keys, err := policy.UngrantedTags(l, tags, []iam.TableScope{c.granted})
		if err != nil || len(keys) > 1 || (len(keys) == 0) != c.stays {
			t.Errorf("%+v: %v, %v", c, keys, err)
		}
	}
	other := l
	other.Share = "bills"
	if keys, err := policy.UngrantedTags(l, policy.TableTags(other, []iam.TableScope{all}), nil); err == nil {
		t.Errorf("the role of another share loses %v", keys)
	}
	for _, value := range policy.TableTags(l, []iam.TableScope{{Topic: strings.Repeat("t", 249), Prefix: true}}) {
		if len(value) > 256 {
			t.Errorf("a value has %d characters", len(value))
		}
	}
}

func TestJobsOnlyEndTableAccess(t *testing.T) {
	jobs := documents(t)["permission-jobs-plain"]
	for _, c := range []struct {
		action, share, key string
		want               bool
	}{
		{"iam:ListRoleTags", "main/orders", "", true}, {"iam:UntagRole", "main/orders", "isthmus:table:0123", true},
		{"iam:ListRoleTags", "", "", false}, {"iam:UntagRole", "main/bills", "isthmus:table:0123", false}, {"iam:UntagRole", "main/orders", "isthmus:tables", false},
		{"iam:UntagRole", "main/orders", "team", false}, {"iam:TagRole", "main/orders", "isthmus:table:0123", false}, {"iam:PutRolePolicy", "main/orders", "", false},
	} {
		r := eval.Request{Action: c.action, Resource: arn + "lake-table", Context: map[string][]string{
			"iam:ResourceTag/isthmus:tables": strings.Fields(c.share), "aws:TagKeys": strings.Fields(c.key),
		}}
		if d := eval.Evaluate(eval.Set{Identity: []policy.Document{jobs}}, r); d.Allowed() != c.want {
			t.Errorf("%+v: %v", c, d)
		}
	}
}

// TestSessionsOfJobsStillFit: names that fitted a session policy before there were tables still do.
func TestSessionsOfJobsStillFit(t *testing.T) {
	l := layouts()["kms"]
	l.Share, l.Prefix = strings.Repeat("s", 60), strings.Repeat("p", 45)
	session, err := policy.Session(iam.Jobs, l)
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]bool{l.TablesKey("paid/x"): true, l.Key("data/" + l.Share + "/x"): true, l.Key("data/bills/x"): false} {
		r := eval.Request{Action: "s3:GetObject", Resource: l.BucketARN() + "/" + key}
		if d := eval.Evaluate(eval.Set{Identity: []policy.Document{session}}, r); d.Allowed() != want {
			t.Errorf("%s: %v", key, d)
		}
	}
}

func TestTableTrust(t *testing.T) {
	trust := documents(t)["trust-table"]
	for _, c := range []struct {
		action, caller, external string
		want                     bool
	}{
		{"sts:AssumeRole", "333333333333:role/any", "main/lake", true}, {"sts:AssumeRole", "444444444444:user/snowflake", "main/lake", true},
		{"sts:AssumeRole", "111111111111:role/isthmus-catalog", "main/lake", true}, {"sts:AssumeRole", "333333333333:role/any", "main/other", false},
		{"sts:AssumeRole", "444444444444:user/other", "main/lake", false}, {"sts:AssumeRole", "111111111111:role/admin", "main/lake", false},
		{"sts:TagSession", "333333333333:role/any", "main/lake", false},
	} {
		r := eval.Request{Action: c.action, Context: map[string][]string{
			"aws:PrincipalArn": {"arn:aws:iam::" + c.caller}, "aws:PrincipalAccount": {c.caller[:12]}, "sts:ExternalId": {c.external}, "sts:RoleSessionName": {"engine"},
		}}
		if d := eval.Trusts(trust, r); d.Allowed() != c.want {
			t.Errorf("%+v: %v", c, d)
		}
	}
	for name, change := range map[string]func(*policy.TableTrustSpec){
		"session tags": func(s *policy.TableTrustSpec) { s.AllowSessionTags = true }, "everybody": func(s *policy.TableTrustSpec) { s.Principals = []string{"*"} },
		"nobody": func(s *policy.TableTrustSpec) { s.Principals, s.Catalogs = nil, nil }, "no external id": func(s *policy.TableTrustSpec) { s.ExternalID = "" },
	} {
		s := readers()
		change(&s)
		if d, err := policy.TableTrust(s); err == nil {
			t.Errorf("%s: %s", name, d.JSON())
		}
	}
}

func TestTablePermissionRefusesBadInput(t *testing.T) {
	var many []iam.TableScope
	for i := range 30 {
		many = append(many, iam.TableScope{Topic: fmt.Sprint("topic-", i), Until: grantEnd})
	}
	if _, err := policy.TablePermission(layouts()["kms"], many[:14]); err != nil {
		t.Errorf("14 grants: %v", err)
	}
	for name, tables := range map[string][]iam.TableScope{"none": nil, "wildcard": {{Topic: "a*"}}, "variable": {{Topic: "${aws:username}"}}, "parent": {{Topic: ".."}}, "many": many} {
		if d, err := policy.TablePermission(layouts()["plain"], tables); err == nil {
			t.Errorf("%s: %s", name, d.JSON())
		}
	}
}
