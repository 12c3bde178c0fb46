package cloudpolicy_test

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"testing"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/internal/test/standin"
)

var shareRoles = []iam.Role{iam.Produce, iam.Fetch, iam.Jobs, cloudpolicy.Issuer}

func googlePolicy(t *testing.T, role iam.Role, share string, byFolder bool) cloudpolicy.Google {
	t.Helper()
	s := spec(role, false)
	s.Member, s.Layout.Share, s.ByFolder = "agent@acme-prod.iam.gserviceaccount.com", share, byFolder
	p, err := cloudpolicy.NewGoogle(s)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestFoldersAllowWhatConditionsDo sends every request of the truth table under both kinds of policy.
func TestFoldersAllowWhatConditionsDo(t *testing.T) {
	conditions, folders := clouds()[0], clouds()[0]
	folders.allow = func(t *testing.T, role iam.Role, _ bool) http.Handler {
		google := conditions.allow(t, role, false).(*standin.Google)
		google.Deny(member)
		if err := google.Allow(member, googlePolicy(t, role, "orders", true)); err != nil {
			t.Fatal(err)
		}
		return google
	}
	for _, role := range shareRoles {
		a, b := conditions.start(t, role, false), folders.start(t, role, false)
		for _, o := range operations {
			for _, target := range targets {
				if want, got := a.try(t, o.name, target.name, target.prefix), b.try(t, o.name, target.name, target.prefix); got != want {
					t.Errorf("%s, %s on %s: %v by folder, %v by condition", role, o.name, target.name, got, want)
				}
			}
		}
	}
}

// TestManyShares: conditions end at the 20th share of a member, and folders allow more.
func TestManyShares(t *testing.T) {
	for _, role := range shareRoles {
		google := standin.NewGoogle()
		var err error
		for i := 1; i <= 50; i++ {
			err = errors.Join(err, google.Allow(member, googlePolicy(t, role, fmt.Sprint("share-", i), i > 20)))
		}
		if err != nil {
			t.Errorf("%s: %v", role, err)
		}
		if google.Allow(member, googlePolicy(t, role, "one-more", false)) == nil {
			t.Errorf("%s: a 21st condition is taken", role)
		}
	}
}

func TestFoldersHaveResourcesOfDistinctNames(t *testing.T) {
	seen := map[string]bool{}
	for _, name := range regexp.MustCompile(`(?m)^resource .*`).FindAllString(googlePolicy(t, cloudpolicy.Issuer, "orders", true).HCL(), -1) {
		if seen[name] {
			t.Errorf("twice: %s", name)
		}
		seen[name] = true
	}
	if len(seen) != 3+4+10 { // roles, folders and their members
		t.Errorf("%d resources: %v", len(seen), seen)
	}
}
