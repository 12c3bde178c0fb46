package tfpolicy

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// TestModulesExpectOurTableConditions: the modules for Google and Azure build the conditions of a table role themselves. Their tests compare
// them with texts, which must be what cloudpolicy writes.
func TestModulesExpectOurTableConditions(t *testing.T) {
	s := cloudpolicy.Spec{
		Role: iam.Table, Layout: policy.Layout{Bucket: "acme-stream", Cluster: "main", Share: "orders"},
		Tables: []iam.TableScope{{Topic: "paid", Until: time.Date(2099, 3, 31, 18, 0, 0, 0, time.UTC)}, {Topic: "web-", Prefix: true}},
		Member: member, Project: project, Account: storage, Subscription: subscription, ResourceGroup: resourceGroup,
	}
	atGoogle, err := cloudpolicy.NewGoogle(s)
	if err != nil {
		t.Fatal(err)
	}
	s.Member = principal
	atAzure, err := cloudpolicy.NewAzure(s)
	if err != nil {
		t.Fatal(err)
	}
	conditions := map[string]string{atAzure.Assignment.Condition: "azure-container"}
	for _, b := range atGoogle.Bucket.Bindings {
		conditions[b.Condition.Expression] = "google-bucket"
	}
	for condition, module := range conditions {
		text, err := os.ReadFile("../../terraform/modules/" + module + "/tests/tables.tftest.hcl")
		if err != nil || !strings.Contains(string(text), strconv.Quote(condition)) {
			t.Errorf("the test of %s doesn't expect %q: %v", module, condition, err)
		}
	}
}
