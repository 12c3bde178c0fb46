package policy_test

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/policy/eval"
)

const keyInUS = "arn:aws:kms:us-east-1:111111111111:key/us"

// TestAPairedRoleMayDoWhatItsTwoHalvesMay compares with the policies for each bucket alone.
func TestAPairedRoleMayDoWhatItsTwoHalvesMay(t *testing.T) {
	for _, role := range append(iam.Roles(), iam.Table, iam.Standby) {
		for _, prefix := range []string{"", "main/data"} {
			eu := policy.Layout{Bucket: "acme-stream", Cluster: "main", Share: "orders", Group: "prod", Region: "eu-west-1"}
			us, both := eu, eu
			us.Bucket, us.Prefix, us.Region, us.KMSKey = "acme-other", prefix, "us-east-1", keyInUS
			both.Standby = policy.Place{Bucket: us.Bucket, Prefix: us.Prefix, Region: us.Region, KMSKey: us.KMSKey}
			allowed, inBoth, inEU, inUS := 0, judge(t, role, both), judge(t, role, eu), judge(t, role, us)
			for _, r := range requestsAtBoth(us) {
				got := inBoth(r)
				if want := inEU(r) || inUS(r); got != want {
					t.Errorf("%s with the prefix %q: %s on %s is allowed: %t", role, prefix, r.Action, r.Resource, got)
				}
				if got && strings.Contains(r.Resource, us.Bucket) {
					allowed++
				}
			}
			if allowed == 0 {
				t.Errorf("%s with the prefix %q may do nothing at the standby", role, prefix)
			}
		}
	}
}

func requestsAtBoth(us policy.Layout) (all []eval.Request) {
	for _, o := range operations() {
		for _, x := range targets {
			if !strings.HasPrefix(x.prefix, "@") {
				moved := strings.TrimPrefix(us.Prefix+"/", "/") + x.prefix
				all = append(all, o.on(x.prefix), o.on("@"+x.prefix), o.on(moved), o.on("@"+moved))
			}
		}
	}
	return append(all, eval.Request{Action: "kms:Decrypt", Resource: keyInUS, Context: map[string][]string{
		"kms:ViaService": {"s3.us-east-1.amazonaws.com"}, "kms:EncryptionContext:aws:s3:arn": {us.BucketARN()},
	}})
}

func TestTheStandbyRoleKeepsClaimsAndTurns(t *testing.T) {
	l := policy.Layout{Bucket: "acme-stream", Cluster: "main"}
	deletes := operation{"Delete", "s3:DeleteObject", true, nil}
	for prefix, want := range map[string]bool{
		"main/data/orders/prod/": true, "main/meta/1/journal/": true, "main/meta/1/turns/": false, "main/meta/audit/": false, "main2/data/orders/prod/": false,
	} {
		if judge(t, iam.Standby, l)(deletes.on(prefix)) != want {
			t.Errorf("it may delete below %s: %t", prefix, !want)
		}
	}
}

func TestAStandbysFaultsNameItsOwnFields(t *testing.T) {
	l := policy.Layout{Bucket: "acme-stream", Cluster: "main", Region: "eu-west-1", Standby: policy.Place{Bucket: "US", Region: "cn-north-1"}}
	if _, err := policy.Permission(iam.Control, l); err == nil || !strings.Contains(err.Error(), "standby-bucket") || !strings.Contains(err.Error(), "standby-region") {
		t.Error(err)
	}
}

func judge(t *testing.T, role iam.Role, l policy.Layout) (allows func(eval.Request) bool) {
	t.Helper()
	permission, err := policy.Permission(role, l)
	if err != nil {
		t.Fatal(err)
	}
	tags := policy.TableTags(l, []iam.TableScope{{}})
	return func(r eval.Request) bool {
		for key, value := range tags {
			r.Context["aws:PrincipalTag/"+key] = []string{value}
		}
		return eval.Evaluate(eval.Set{Identity: []policy.Document{permission}}, r).Allowed()
	}
}
