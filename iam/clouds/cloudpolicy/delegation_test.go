package cloudpolicy_test

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
)

// issuer returns the policy of an issuer for a share with its own container.
func issuer(t *testing.T, account, share, member string) cloudpolicy.Azure {
	t.Helper()
	s := spec(cloudpolicy.Issuer, false)
	s.Account, s.Layout.Bucket, s.Layout.Share, s.Member = account, share, share, member
	p, err := cloudpolicy.NewAzure(s)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// delegation returns the resource that lets an issuer sign tokens.
func delegation(t *testing.T, p cloudpolicy.Azure) string {
	t.Helper()
	for _, resource := range strings.Split(p.HCL(), "\n\n") {
		if strings.Contains(resource, "Storage Blob Delegator") {
			return strings.TrimSpace(resource)
		}
	}
	t.Fatalf("no resource assigns the role Storage Blob Delegator:\n%s", p.HCL())
	return ""
}

// TestDelegationOfSeveralShares: Azure allows one assignment for a storage account and principal. So its resource is the same for all
// shares there, and has another name elsewhere.
func TestDelegationOfSeveralShares(t *testing.T) {
	const somebody = "99999999-2222-3333-4444-555555555555"
	orders := delegation(t, issuer(t, account, "orders", id))
	if bills := delegation(t, issuer(t, account, "bills", id)); bills != orders {
		t.Errorf("two shares have different resources:\n%s\n%s", orders, bills)
	}
	name, _, _ := strings.Cut(orders, "\n")
	for _, p := range []cloudpolicy.Azure{issuer(t, "acmeother", "orders", id), issuer(t, account, "orders", somebody)} {
		if other := delegation(t, p); strings.HasPrefix(other, name) {
			t.Errorf("two assignments have the same name:\n%s\n%s", orders, other)
		}
	}
}
