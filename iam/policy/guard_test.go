package policy_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/policy/eval"
)

// The actions of S3 that reveal, store or remove the content of an object, by AWS's Service Authorization Reference.
var (
	reading  = strings.Fields("GetObject GetObjectVersion GetObjectAttributes GetObjectVersionAttributes GetObjectTorrent GetObjectVersionTorrent GetObjectVersionForReplication")
	storing  = strings.Fields("PutObject ReplicateObject")
	removing = strings.Fields("DeleteObject DeleteObjectVersion ReplicateDelete AbortMultipartUpload")
	altering = strings.Fields("UpdateObjectEncryption PutObjectAcl PutObjectVersionAcl PutObjectTagging PutObjectVersionTagging RestoreObject")
)

var anything = []policy.Document{{Statement: []policy.Statement{{Effect: "Allow", Action: policy.Strings{"*"}, Resource: policy.Strings{"*"}}}}}

// TestDenialsCoverEveryNameOfAnAction gives the caller every permission, so that only the bucket's policy decides.
func TestDenialsCoverEveryNameOfAnAction(t *testing.T) {
	const admin, control = "arn:aws:iam::111111111111:role/admin", "arn:aws:iam::111111111111:role/isthmus-main-control"
	const record, table, who = "data/orders/prod/x", "tables/orders/paid/x", "aws:PrincipalArn"
	type keys = map[string][]string
	guard, all := documents(t)["bucket-all"], slices.Concat(reading, storing, removing, altering)
	for name, c := range map[string]struct {
		object  string
		differs keys
		actions []string
		allowed bool
	}{
		"a listed role":           {record, nil, slices.Concat(reading, removing, []string{"PutObject"}), true},
		"another role":            {record, keys{who: {admin}}, all, false},
		"another role at a table": {table, keys{who: {admin}}, all, false},
		"a borrowed tag":          {record, keys{who: {admin}, "aws:PrincipalTag/" + policy.AccessTag: {"main/orders/fetch"}}, all, false},
		"another network":         {record, keys{"aws:VpceAccount": nil}, all, false},
		"another network at meta": {"meta/1/journal/x", keys{"aws:VpceAccount": nil}, all, false},
		"no TLS":                  {record, keys{"aws:SecureTransport": {"false"}}, all, false},
		"replacing":               {record, keys{"s3:if-none-match": nil}, storing, false},
		"the client's key":        {record, keys{"s3:x-amz-server-side-encryption-customer-algorithm": {"AES256"}}, storing, false},
		"another KMS key":         {record, keys{"s3:x-amz-server-side-encryption-aws-kms-key-id": {"mine"}}, append([]string{"UpdateObjectEncryption"}, storing...), false},
		"forging the pin":         {policy.Pin, keys{who: {admin}}, storing, false},
		"publishing the pin":      {policy.Pin, keys{who: {control}, "s3:if-none-match": nil}, []string{"PutObject"}, true},
		"reading and removing it": {policy.Pin, keys{who: {admin}}, slices.Concat(reading, removing), true},
		"storing the access file": {"meta/access.yaml", keys{who: {admin}, "s3:if-none-match": nil}, []string{"PutObject"}, true},
	} {
		context := keys{
			who: {arn + "prod-produce"}, "aws:SecureTransport": {"true"}, "s3:if-none-match": {"*"}, "s3:ObjectCreationOperation": {"true"},
			"aws:VpceAccount": {"222222222222"},
		}
		maps.Copy(context, c.differs)
		for _, action := range c.actions {
			r := eval.Request{Action: "s3:" + action, Resource: layouts()["kms"].ObjectARN(c.object), Context: context}
			if d := eval.Evaluate(eval.Set{Identity: anything, Resource: []policy.Document{guard}}, r); d.Allowed() != c.allowed {
				t.Errorf("%s, %s: %v", name, action, d)
			}
		}
	}
}

// TestKeyAndRevocationsLeaveNoOtherWay: nobody uses the key past S3 or passes it on, and a revoked role keeps no action.
func TestKeyAndRevocationsLeaveNoOtherWay(t *testing.T) {
	docs := documents(t)
	for _, action := range strings.Fields("Decrypt Encrypt ReEncryptFrom ReEncryptTo GenerateDataKey GenerateDataKeyWithoutPlaintext GenerateDataKeyPair CreateGrant ReplicateKey") {
		for _, caller := range []string{"arn:aws:iam::111111111111:role/admin", arn + "prod-produce"} {
			r := eval.Request{Action: "kms:" + action, Resource: layouts()["kms"].KMSKey, Context: map[string][]string{"aws:PrincipalArn": {caller}}}
			if d := eval.Evaluate(eval.Set{Resource: []policy.Document{docs["key"]}, Principal: caller}, r); d.Allowed() {
				t.Errorf("%s, %s: %v", caller, action, d)
			}
		}
	}
	for _, action := range slices.Concat(reading, storing, removing, altering) {
		for _, name := range []string{"deny-all", "revoke-before"} {
			r := eval.Request{Action: "s3:" + action, Resource: "arn:aws:s3:::acme-stream/x", Context: map[string][]string{"aws:TokenIssueTime": {"2026-01-01T00:00:00Z"}}}
			if d := eval.Evaluate(eval.Set{Identity: append([]policy.Document{docs[name]}, anything...)}, r); !d.Explicit() {
				t.Errorf("%s, %s: %v", name, action, d)
			}
		}
	}
}

// TestGroupRolesOpenOnlyTheGroupsOwn: the pattern of prod matches roles of eu-prod too, whose trust refuses.
func TestGroupRolesOpenOnlyTheGroupsOwn(t *testing.T) {
	const role = "arn:aws:iam::111111111111:role/"
	source, err := policy.Source(policy.SourceSpec{Roles: []string{role + policy.GroupRoles("main", "prod", iam.Fetch)}})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		group, access    string
		matches, trusted bool
	}{{"prod", "fetch", true, true}, {"eu-prod", "fetch", true, false}, {"prod-eu", "fetch", false, false}, {"prod", "table", false, true}} {
		trust, err := policy.Trust(policy.TrustSpec{Principals: []string{role + "isthmus-agent-" + c.group}, ExternalID: "main/" + c.group, Group: c.group})
		if err != nil {
			t.Fatal(err)
		}
		r := eval.Request{Action: "sts:AssumeRole", Resource: role + "isthmus-main-later-" + c.group + "-" + c.access, Context: map[string][]string{
			"aws:PrincipalArn": {role + "isthmus-agent-prod"}, "aws:PrincipalAccount": {"111111111111"},
			"sts:ExternalId": {"main/" + c.group}, "sts:RoleSessionName": {c.group + "-1"},
		}}
		if matches, trusted := eval.Evaluate(eval.Set{Identity: []policy.Document{source}}, r), eval.Trusts(trust, r); matches.Allowed() != c.matches || trusted.Allowed() != c.trusted {
			t.Errorf("%+v: %v, %v", c, matches, trusted)
		}
	}
	for _, wider := range []string{"*", "isthmus-main-*", "isthmus-main-*-prod-*", "isthmus-*-*-prod-fetch", "isthmus-main-*-prod-table"} {
		if _, err := policy.Source(policy.SourceSpec{Roles: []string{role + wider}}); err == nil {
			t.Errorf("%s is accepted", wider)
		}
	}
}

func TestKeyCanBeDeletedOnlyIfItsPolicySaysSo(t *testing.T) {
	const admin = "arn:aws:iam::111111111111:role/admin"
	for _, deletable := range []bool{false, true} {
		key, err := policy.Key(policy.KeySpec{Layout: layouts()["kms"], Recovery: []string{arn + "recovery"}, Deletable: deletable})
		if err != nil {
			t.Fatal(err)
		}
		for action, want := range map[string]bool{"kms:ScheduleKeyDeletion": deletable, "kms:PutKeyPolicy": true, "kms:Decrypt": false} {
			got := eval.Evaluate(eval.Set{Resource: []policy.Document{key}, Principal: admin}, eval.Request{Action: action, Resource: "key"})
			if got.Allowed() != want {
				t.Errorf("deletable: %t: an administrator may call %s: %t", deletable, action, got.Allowed())
			}
		}
	}
}

func TestRecoveryRolesAndPaths(t *testing.T) {
	const role = "arn:aws:iam::111111111111:role/"
	l := layouts()["kms"]
	l.RolePath = "/platform/"
	bucket, errBucket := policy.Bucket(policy.BucketSpec{Layout: l, Recovery: []string{role + "recovery"}})
	key, errKey := policy.Key(policy.KeySpec{Layout: l, Decrypt: []string{arn + "lab-fetch"}, Recovery: []string{role + "recovery"}})
	if errBucket != nil || errKey != nil {
		t.Fatal(errBucket, errKey)
	}
	for name, want := range map[string]string{
		"recovery":                    "s3:PutObject s3:ReplicateObject kms:Decrypt kms:Encrypt kms:GenerateDataKey",
		"sso/recovery":                "s3:PutObject s3:ReplicateObject kms:Decrypt kms:Encrypt kms:GenerateDataKey",
		"admin":                       "",
		"platform/isthmus-main-later": "kms:Decrypt",
		"other/isthmus-main-later":    "",
	} {
		context := map[string][]string{
			"aws:PrincipalArn": {role + name}, "aws:SecureTransport": {"true"}, "s3:ObjectCreationOperation": {"true"},
			"kms:ViaService": {"s3." + l.Region + ".amazonaws.com"}, "kms:EncryptionContext:aws:s3:arn": {"arn:aws:s3:::" + l.Bucket},
			"aws:PrincipalTag/" + policy.AccessTag: {l.AccessTagValue(iam.Fetch)},
		}
		var allowed []string
		for _, action := range strings.Fields("s3:PutObject s3:ReplicateObject kms:Decrypt kms:Encrypt kms:GenerateDataKey kms:CreateGrant") {
			set, resource := eval.Set{Identity: anything, Resource: []policy.Document{bucket}}, l.ObjectARN("data/orders/prod/x")
			if strings.HasPrefix(action, "kms:") {
				set, resource = eval.Set{Resource: []policy.Document{key}, Principal: role + name}, l.KMSKey
			}
			if eval.Evaluate(set, eval.Request{Action: action, Resource: resource, Context: context}).Allowed() {
				allowed = append(allowed, action)
			}
		}
		if got := strings.Join(allowed, " "); got != want {
			t.Errorf("%s may %q, want %q", name, got, want)
		}
	}
}
