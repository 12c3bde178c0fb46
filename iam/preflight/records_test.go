package preflight

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
)

const (
	owner    = "111111111111"
	key      = "arn:aws:kms:us-east-1:" + owner + ":key/k"
	somebody = "arn:aws:iam::" + owner + ":role/somebody"
)

func checked(t *testing.T, d policy.Document, err error) policy.Document {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// mark stores the share's marker and probe as a worker does, so with the bucket's key.
func mark(t *testing.T, w *standin.World, o Options) {
	t.Helper()
	w.SetPermission(w.UserARN(owner, "agent"), policy.Document{Statement: []policy.Statement{{Effect: "Allow", Action: policy.Strings{"*"}, Resource: policy.Strings{"*"}}}})
	for _, name := range []string{segment.MarkerKey(layout.Cluster, layout.Share), canary.WorkerKey(layout.Cluster, layout.Share, key)} {
		if err := (&s3Bucket{o}).Put(t.Context(), name, []byte("{}"), true); err != nil {
			t.Fatal(err)
		}
	}
}

// TestChecksMeetThePoliciesOfRecords: the canary and the folder _preflight pass policies that records don't.
func TestChecksMeetThePoliciesOfRecords(t *testing.T) {
	encrypted := layout
	encrypted.Region, encrypted.Account, encrypted.KMSKey = "us-east-1", owner, key
	d, err := policy.Key(policy.KeySpec{Layout: encrypted, Decrypt: []string{somebody}})
	closedKey := checked(t, d, err)
	d, err = policy.Bucket(policy.BucketSpec{Layout: layout, Roles: []string{somebody}, BreakGlass: []string{somebody}})
	closedData := checked(t, d, err)
	closedData.Statement = closedData.Statement[1:] // the fixture has no TLS
	for name, c := range map[string]struct {
		role                                        iam.Role
		kms, named, marked, bare, lockKey, lockData bool
		check                                       string
		want                                        Result
		words                                       string
	}{
		"an open key":              {kms: true, named: true, marked: true, want: OK},
		"a closed key":             {kms: true, named: true, marked: true, lockKey: true, want: Failed, words: "kms-policy"},
		"a key that nobody names":  {kms: true, marked: true, want: Failed, words: "--kms-key"},
		"a key, and no canary":     {kms: true, named: true, bare: true, want: Inconclusive, words: "role jobs"},
		"a key of only the share":  {role: iam.Jobs, named: true, check: inParts, want: OK},
		"the same, to a writer":    {role: iam.Produce, named: true, check: putNew, want: OK},
		"a key, and no marker":     {kms: true, named: true, want: Inconclusive, words: "role jobs"},
		"closed data, to a reader": {marked: true, lockData: true, want: Failed, words: "bucket-policy"},
		"closed data, to a writer": {role: iam.Produce, lockData: true, check: putProbe, want: Failed, words: "bucket-policy"},
		"closed data, to a worker": {role: iam.Jobs, lockData: true, check: putProbe, want: Failed, words: "bucket-policy"},
	} {
		t.Run(name, func(t *testing.T) {
			w, o := newFixture(t, cmp.Or(c.role, iam.Fetch), unchanged)
			if c.kms {
				w.SetBucketKey(layout.Bucket, key)
			}
			if c.bare {
				w.Remove(layout.Bucket, layout.Key(policy.Canary))
			}
			if c.marked {
				mark(t, w, o)
			}
			if o.Settle = 0; c.named {
				o.Layout = encrypted
			}
			d, err := policy.Permission(o.Role, o.Layout)
			w.SetPermission(w.UserARN(owner, "agent"), checked(t, d, err))
			if c.lockKey {
				w.SetKeyPolicy(key, closedKey)
			}
			if c.lockData {
				w.SetBucketPolicy(layout.Bucket, closedData)
			}
			checks := Run(t.Context(), o)
			got := checks[slices.IndexFunc(checks, func(k Check) bool { return k.Name == cmp.Or(c.check, getCanary) })]
			if got.Result != c.want || !strings.Contains(got.Detail, c.words) {
				t.Errorf("%+v, want %s and %q", got, c.want, c.words)
			}
		})
	}
}

func TestAWriterLeavesOneProbeAndMustNotReadIt(t *testing.T) {
	w, o := newFixture(t, iam.Produce, func(d *policy.Document) {
		d.Statement = append(d.Statement, policy.Statement{Effect: "Allow", Action: policy.Strings{"s3:GetObject"}, Resource: policy.Strings{layout.ObjectARN("data/*")}})
	})
	for range 2 {
		if checks := Start(t.Context(), o); result(checks, putProbe) != OK || result(checks, getProbe) != Excess {
			t.Errorf("%+v", checks)
		}
	}
	if left := slices.DeleteFunc(w.Keys(layout.Bucket), func(key string) bool { return !strings.Contains(key, "/data/") }); len(left) != 1 {
		t.Errorf("among the records are %q", left)
	}
}

func TestAnotherClustersCanaryFails(t *testing.T) {
	w, o := newFixture(t, iam.Fetch, unchanged)
	w.PutObject(layout.Bucket, layout.Key(policy.Canary), []byte(policy.CanaryBody("other")))
	if checks := Run(t.Context(), o); result(checks, getCanary) != Failed {
		t.Errorf("%+v", checks)
	}
}
