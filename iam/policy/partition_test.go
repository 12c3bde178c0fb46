package policy_test

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// TestPartitionFollowsTheRegion: documents name ARNs and services of the region's own partition, also where the region is newer
// than this program. If the region is unknown, the partition must be named.
func TestPartitionFollowsTheRegion(t *testing.T) {
	for region, want := range map[string]string{
		"eu-new-9": "aws s3.eu-new-9.amazonaws.com", "eusc-de-east-1": "aws-eusc s3.eusc-de-east-1.amazonaws.eu",
		"us-iso-east-1": "aws-iso s3.us-iso-east-1.c2s.ic.gov", "cn-north-1": "aws-cn s3.cn-north-1.amazonaws.com.cn",
	} {
		partition, service, _ := strings.Cut(want, " ")
		l := policy.Layout{Bucket: "acme-stream", Cluster: "main", Share: "orders", Group: "prod", Region: region, Account: "111111111111"}
		l.KMSKey = "arn:" + partition + ":kms:" + region + ":111111111111:key/1234abcd"
		d, err := policy.Permission(iam.Produce, l)
		if err != nil {
			t.Errorf("%s: %v", region, err)
			continue
		}
		if text := d.JSON(); !strings.Contains(text, `"arn:`+partition+`:s3:::acme-stream/`) || !strings.Contains(text, `"`+service+`"`) {
			t.Errorf("%s: %s", region, text)
		}
	}
	l := policy.Layout{Bucket: "acme-stream", Cluster: "main", Share: "orders", Group: "prod", Region: "mars-north-1"}
	if _, err := policy.Permission(iam.Produce, l); err == nil || !strings.Contains(err.Error(), "partition is missing") {
		t.Errorf("a region of no known partition: %v", err)
	}
	l.Partition = "aws-eusc"
	if _, err := policy.Permission(iam.Produce, l); err != nil {
		t.Errorf("with its partition: %v", err)
	}
}

// TestTrustAsksSTSForWhatItKnows: a condition on a key that STS does not set would let nobody in.
func TestTrustAsksSTSForWhatItKnows(t *testing.T) {
	d, err := policy.Trust(policy.TrustSpec{
		Principals: []string{"arn:aws:iam::222222222222:role/isthmus-agent-prod"}, ExternalID: "main/prod", Group: "prod",
		SourceVPCEs: []string{"vpce-0123456789abcdef0"},
	})
	if err != nil || !strings.Contains(d.JSON(), "aws:SourceVpce") || strings.Contains(d.JSON(), "aws:VpceAccount") {
		t.Errorf("%v: %s", err, d.JSON())
	}
}
