package cloudsetup

import (
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
)

func tableFacts(bucket string) client.BucketRoleFacts {
	return client.BucketRoleFacts{
		Cluster: "main", Share: client.Share{Name: "orders", Bucket: bucket}, Group: "lake", Access: "table", BucketAccount: "222222222222",
		Tables:  []iam.TableScope{{Topic: "paid", Until: time.Date(2027, 3, 31, 18, 0, 0, 0, time.UTC)}, {Topic: "web-", Prefix: true}},
		Account: client.Account{Cloud: client.CloudAWS, ID: "333333333333"},
	}
}

func TestTableRoleAtEveryBucket(t *testing.T) {
	for _, bucket := range []string{"s3://orders?region=eu-west-1", "gs://orders", "azblob://orders?account=acme"} {
		f := tableFacts(bucket)
		f.Agents = []client.Match{{Method: "google-oidc", Subject: "reader@acme-lab.iam.gserviceaccount.com", UniqueID: "112233"}}
		f.Catalogs = []client.Match{{Method: "aws-sigv4", ARN: "arn:aws:iam::222222222222:role/the-catalog"}, {Method: "mtls", URI: "spiffe://acme/catalog"}}
		p, err := BucketRole(f, options)
		for _, text := range []string{"the-catalog", "2027-03-31T18:00:00", "tables/orders/web-"} {
			checkForms(t, p, err, text)
		}
		if strings.HasPrefix(bucket, "s3") {
			checkForms(t, p, err, "topic:paid")
		}
	}
}

func TestWhomATableRoleTrusts(t *testing.T) {
	const snowflake, account = "arn:aws:iam::444444444444:user/snowflake", "333333333333:root"
	f, named := tableFacts("s3://orders"), options
	named.Principals = []string{snowflake}
	p, err := BucketRole(f, options)
	checkForms(t, p, err, account)
	if p, err = BucketRole(f, named); err != nil || strings.Contains(p.Shell(), account) || !strings.Contains(p.Shell(), snowflake) {
		t.Fatalf("with --principal: %v\n%s", err, p.Shell())
	}
	f.Share.Roles = []client.ShareRole{p.Role}
	if p, err = BucketRole(f, options); err != nil || strings.Contains(p.Shell(), "update-assume-role-policy") || !strings.Contains(p.Shell(), "put-role-policy") {
		t.Errorf("again without it: %v\n%s", err, p.Shell())
	}
	f.Account = client.Account{}
	p, err = BucketRole(f, options)
	checkForms(t, p, err, "topic:paid")
	f.Share.Roles = nil
	if p, err = BucketRole(f, options); err != nil || !p.Waits || !strings.Contains(p.Note, "--principal") {
		t.Errorf("without anybody to trust: %+v, %v", p, err)
	}
}
