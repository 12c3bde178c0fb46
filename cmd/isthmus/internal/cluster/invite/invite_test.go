package invite

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

func TestARepairOfTheRoleIsAdvisedOnlyWhereItHelps(t *testing.T) {
	for detail, helps := range map[string]bool{
		"no resource-based policy allows the kms:Decrypt action (the key's policy must admit the role: ...)": false,
		"no resource-based policy allows the kms:Decrypt action (the bucket uses a KMS key: ...)":            true,
		"no identity-based policy allows the s3:GetObject action":                                            true,
	} {
		if _, command := Progress(client.Invitation{Stage: client.StageRefused, Detail: detail}); (command != "") != helps {
			t.Errorf("%s: the advice is %q", detail, command)
		}
	}
}

func TestTheLineHasTheRegionOfABucketAtS3(t *testing.T) {
	for bucket, want := range map[string]string{"s3://b": "eu-west-1", "s3://b/p?region=us-east-2": "us-east-2", "gs://b": ""} {
		if got := regionOf(client.Share{Bucket: bucket, Region: "eu-west-1"}); got != want {
			t.Errorf("%s is in %q, want %q", bucket, got, want)
		}
	}
}
