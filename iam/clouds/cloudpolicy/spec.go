package cloudpolicy

import (
	"errors"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// Spec describes who gets a role, and where.
type Spec struct {
	Role   iam.Role
	Layout policy.Layout    // Bucket, Prefix, Cluster, Share, Group and Multipart. On Azure, Bucket is the container
	Member string           // on Google, such as serviceAccount:EMAIL; on Azure, an object id
	Tables []iam.TableScope // what the role table may read

	Project string // of Google, where the custom roles are
	// ByFolder gives access through managed folders of Google instead of conditions, of which a member can have only
	// GoogleConditions for a role in a bucket: one for each share.
	ByFolder bool

	Account, Subscription, ResourceGroup string // of the storage account on Azure
}

var (
	googleBucket  = lazyregexp.New(`^[a-z0-9][a-z0-9._-]{1,220}[a-z0-9]$`)
	googleProject = lazyregexp.New(`^([a-z0-9.-]+:)?[a-z][a-z0-9-]{4,28}[a-z0-9]$`)
	googleMember  = lazyregexp.New(`^[A-Za-z]+:[A-Za-z0-9._%+@:/=-]+$`)

	azureContainer = lazyregexp.New(`^[a-z0-9](-?[a-z0-9]){2,62}$`)
	azureAccount   = lazyregexp.New(`^[a-z0-9]{3,24}$`)
	azureGroup     = lazyregexp.New(`^[A-Za-z0-9_().-]{0,89}[A-Za-z0-9_()-]$`)
	uuid           = lazyregexp.New(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)
)

// check is one field and what it must look like.
type check struct {
	field, value string
	pattern      lazyregexp.Regexp
	like         string
}

// validate reports all faults at once, as policy.Faults.
func (s Spec) validate(checks ...check) error {
	var faults policy.Faults
	l := s.Layout
	known := s.Role
	if known == Issuer {
		known = iam.Jobs // which needs the same fields
	}
	_, err := policy.Permission(known, policy.Layout{Bucket: "bucket", Prefix: l.Prefix, Cluster: l.Cluster, Share: l.Share, Group: l.Group})
	if err != nil && !errors.As(err, &faults) {
		return err
	}
	if s.Role == iam.Table {
		var more policy.Faults
		errors.As(policy.CheckTables(s.Tables), &more)
		faults = append(faults, more...)
	}
	for _, c := range checks {
		if !c.pattern.MatchString(c.value) {
			faults = append(faults, policy.Fault{Field: c.field, Reason: fmt.Sprintf("%q: write one like %s", c.value, c.like)})
		}
	}
	if len(faults) == 0 {
		return nil
	}
	return faults
}

// label returns a name for Terraform, from parts that may have characters that it doesn't allow.
func label(parts ...string) string {
	return strings.Map(func(r rune) rune {
		if (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') || r == '-' {
			return r
		}
		return '_'
	}, strings.Join(parts, "_"))
}

// place names what the role is for: the cluster, and for some roles also the share and the group.
func (s Spec) place() []string {
	parts := []string{s.Layout.Cluster}
	if s.Role != iam.Control {
		parts = append(parts, s.Layout.Share)
	}
	if s.Role == iam.Produce || (s.Role == iam.Table && s.Layout.Group != "") {
		parts = append(parts, s.Layout.Group)
	}
	return parts
}
