package policy_test

import (
	"os"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// The tests of the Terraform module agent-group compare its policy with the same file.
func TestMSK(t *testing.T) {
	const cluster = "arn:aws:kafka:eu-west-1:222222222222:cluster/prod/1234abcd-2"
	want, err := os.ReadFile("../../terraform/modules/agent-group/tests/msk.json")
	if err != nil {
		t.Fatal(err)
	}
	if d, err := policy.MSK(cluster, []string{"shop-*", " orders"}); err != nil || d.JSON() != strings.Join(strings.Fields(string(want)), "") {
		t.Errorf("%v\n%s", err, d.Indent())
	}
	for fault, args := range map[string][]string{`msk "prod"`: {"prod", "orders"}, "topic is missing": {cluster}, `topic "${x}"`: {cluster, "${x}"}} {
		if _, err := policy.MSK(args[0], args[1:]); err == nil || !strings.Contains(err.Error(), fault) {
			t.Errorf("%q: %v, want %s", args, err, fault)
		}
	}
}

func TestMirrorUsesOtherRoles(t *testing.T) {
	_, err := policy.Permission(iam.Role("mirror"), policy.Layout{Bucket: "bucket", Cluster: "c", Share: "s"})
	if err == nil || !strings.Contains(err.Error(), "produce at the mirror's share") {
		t.Error(err)
	}
}
