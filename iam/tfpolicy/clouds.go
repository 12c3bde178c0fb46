package tfpolicy

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// Values of other clouds that the policies are written with, in addition to those for AWS.
const (
	project       = "mark-project"
	member        = "serviceAccount:mark@mark-project.iam.gserviceaccount.com"
	container     = "mark-container"
	storage       = "markaccount"
	subscription  = "00000000-0000-0000-0000-000000000001"
	resourceGroup = "mark-resources"
	principal     = "00000000-0000-0000-0000-000000000002"
)

// cloudMarks replaces values with placeholders of Terraform's function templatefile.
var cloudMarks = strings.NewReplacer(
	member, "${member}", project, "${project}", bucket, "${bucket}",
	container, "${container}", storage, "${account}", subscription, "${subscription}", resourceGroup, "${resource_group}", principal, "${principal}",
	cluster, "${cluster}", share, "${share}", group, "${group}",
)

// Templates returns the files of the modules for clouds other than AWS, by their paths below terraform/modules. Each has what
// cloudpolicy returns for every role.
func Templates() (map[string][]byte, error) {
	google, azure := map[iam.Role]cloudpolicy.Google{}, map[iam.Role]cloudpolicy.Azure{}
	for _, role := range append(iam.Roles(), cloudpolicy.Issuer, iam.Table) {
		s := cloudpolicy.Spec{
			Role: role, Layout: policy.Layout{Bucket: bucket, Cluster: cluster, Share: share, Group: group},
			Member: member, Project: project, Account: storage, Subscription: subscription, ResourceGroup: resourceGroup,
			Tables: []iam.TableScope{{}}, // the modules narrow that to each grant
		}
		var err error
		if google[role], err = cloudpolicy.NewGoogle(s); err != nil {
			return nil, fmt.Errorf("%s at Google: %w", role, err)
		}
		if role == cloudpolicy.Issuer { // the only member of the module that has several shares
			s.ByFolder = true
			if google["issuer-by-folder"], err = cloudpolicy.NewGoogle(s); err != nil {
				return nil, fmt.Errorf("%s at Google, by folder: %w", role, err)
			}
		}
		s.Layout.Bucket, s.Member = container, principal
		if azure[role], err = cloudpolicy.NewAzure(s); err != nil {
			return nil, fmt.Errorf("%s at Azure: %w", role, err)
		}
	}
	files := map[string][]byte{}
	for path, all := range map[string]any{"google-bucket/roles.json.tftpl": google, "azure-container/roles.json.tftpl": azure} {
		text := cloudMarks.Replace(cloudpolicy.JSON(all, false)) + "\n"
		if i := strings.Index(text, "mark"); i >= 0 {
			return nil, fmt.Errorf("%s: a value was not marked: …%s…", path, text[max(0, i-40):min(len(text), i+40)])
		}
		files[path] = []byte(text)
	}
	return files, nil
}
