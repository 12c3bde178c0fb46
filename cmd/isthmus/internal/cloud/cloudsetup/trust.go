package cloudsetup

import (
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// keepsTrust reports whether a role keeps whom it trusts. Only the cloud knows an earlier --principal.
func keepsTrust(f client.BucketRoleFacts, o Options) bool {
	return f.Access == string(iam.Table) && f.Role().ARN != "" && len(o.Principals) == 0
}

// noNewTrust says why a role that keeps its trust gains none for an identity. That must not keep its permissions from being replaced.
func noNewTrust(who, why string) string {
	return "The role gains no trust in " + who + ", and keeps any that it has. " + why
}

// usedBy says who may use a role at Google or Azure.
func usedBy(f client.BucketRoleFacts, o Options, who []agent) string {
	switch {
	case !keepsTrust(f, o):
		return "which only " + describe(who) + " may use"
	case len(who) == 0:
		return "whose trust stays as it is"
	}
	return "which keeps its trust, and which " + describe(who) + " may use"
}

// resourcesFor begins the resources of a role at Google or Azure.
func resourcesFor(f client.BucketRoleFacts, o Options) *resources {
	t := &resources{}
	if keepsTrust(f, o) {
		t.WriteString("# Keep the resources for the readers that you named with --principal, or name them again.\n")
	}
	return t
}

// CloseCommand returns the command that shuts a table role of Google or Azure out of a share's bucket.
func CloseCommand(bucket, role string) string {
	if strings.Contains(role, "@") {
		return "gcloud iam service-accounts disable " + shell.Quote(role)
	}
	spec, err := open.Parse(bucket)
	if err != nil || spec.Azure.Account == "" {
		return "sh -c " + shell.Quote(`echo "$0" >&2; exit 1`) + " " + shell.Quote("isthmus has no command for this bucket: remove the access of "+role+" yourself")
	}
	// The app may have other work. az looks only at one subscription, so finding nothing is no success.
	query := "[?ends_with(scope, '/storageAccounts/" + spec.Azure.Account + "/blobServices/default/containers/" + spec.Azure.Container + "')].id"
	return "sh -ec " + shell.Quote(`IDS=$(az role assignment list --all --assignee "$0" --query "$1" --output tsv); `+
		`az role assignment delete --ids ${IDS:?this subscription has none at the container, so choose that of the storage account}`) + " " + shell.Quote(role) + " " + shell.Quote(query)
}

// ReopenCommand returns the command that undoes CloseCommand, if RoleCommand doesn't. It comes before that.
func ReopenCommand(role string) (command string, needed bool) {
	return "gcloud iam service-accounts enable " + shell.Quote(role), strings.Contains(role, "@")
}
