package cloudpolicy

import (
	"fmt"
	"slices"

	"cloud.google.com/go/auth/credentials/downscope"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/sas"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// googleRoles are predefined roles with the fewest permissions for each operation. Boundaries name roles, not permissions. The last one
// can also create objects and list them.
var googleRoles = map[operation]string{
	read: "storage.legacyObjectReader", create: "storage.objectCreator", parts: "storage.objectCreator", list: "storage.legacyBucketWriter", remove: "storage.legacyBucketWriter",
}

// Boundary returns the Credential Access Boundary that limits a token of Google to what a role may do, with one rule for each area. It
// also limits lists: unlike the conditions of a bucket's policy, those of a boundary see the prefix. Google accepts 10 rules, with
// conditions of 2,048 bytes.
func Boundary(role iam.Role, l policy.Layout) ([]downscope.AccessBoundaryRule, error) {
	if err := (Spec{Role: role, Layout: l}).validate(check{"bucket", l.Bucket, googleBucket, "acme-stream"}); err != nil {
		return nil, err
	}
	return boundary(grants(role, l), l), nil
}

// maxRules is how many rules a boundary can have.
const maxRules = 10

// TableBoundary returns the boundary that limits a token of Google to reading the files of some tables. It can't list them, and it has no
// end but that of the token: the bindings of the role table have the ends.
func TableBoundary(l policy.Layout, tables []iam.TableScope) ([]downscope.AccessBoundaryRule, error) {
	if err := (Spec{Role: iam.Fetch, Layout: l}).validate(check{"bucket", l.Bucket, googleBucket, "acme-stream"}); err != nil {
		return nil, err
	}
	if err := policy.CheckTables(tables); err != nil {
		return nil, err
	}
	if len(tables) > maxRules {
		return nil, fmt.Errorf("a token of Google can be limited to %d tables, not to %d", maxRules, len(tables))
	}
	g := grant{name: "table", may: []operation{read}}
	for _, t := range tables {
		g.in = append(g.in, area{prefix: l.TablesKey(t.Below())})
	}
	return boundary([]grant{g}, l), nil
}

func boundary(all []grant, l policy.Layout) (rules []downscope.AccessBoundaryRule) {
	for _, g := range all {
		var roles []string
		for _, o := range g.may {
			if name := "inRole:roles/" + googleRoles[o]; !slices.Contains(roles, name) {
				roles = append(roles, name)
			}
		}
		for _, a := range g.in {
			text := a.googleObjects(l.Bucket)
			if g.allows(list) {
				text += fmt.Sprintf(" || api.getAttribute('storage.googleapis.com/objectListPrefix', '').startsWith(%q)", a.prefix)
			}
			rules = append(rules, downscope.AccessBoundaryRule{
				AvailableResource: "//storage.googleapis.com/projects/_/buckets/" + l.Bucket, AvailablePermissions: roles,
				Condition: &downscope.AvailabilityCondition{Title: "isthmus " + g.name, Expression: text},
			})
		}
	}
	return rules
}

// Signed returns the permissions of a shared access signature of Azure for what a role may do, as letters. The one to create blobs also
// covers uploads in blocks, and never replaces a blob.
func Signed(role iam.Role) string {
	var p sas.ContainerPermissions
	for _, g := range grants(role, policy.Layout{}) {
		p.Read, p.Create, p.Delete, p.List = p.Read || g.allows(read), p.Create || g.allows(create), p.Delete || g.allows(remove), p.List || g.allows(list)
	}
	return p.String()
}

// googleObjects is a condition that is true for the objects of the area.
func (a area) googleObjects(bucket string) string {
	objects := "projects/_/buckets/" + bucket + "/objects/"
	switch {
	case a.key != "":
		return fmt.Sprintf("resource.name == %q", objects+a.key)
	case a.folder != "":
		return fmt.Sprintf("resource.name.startsWith(%q) && resource.name.extract(%q) != \"\"", objects+a.prefix, objects+a.prefix+"{before}/"+a.folder+"/")
	}
	return fmt.Sprintf("resource.name.startsWith(%q)", objects+a.prefix)
}
