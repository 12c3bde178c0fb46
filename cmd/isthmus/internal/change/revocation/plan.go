package revocation

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// Plan lists what to revoke: all of a group's access, or one role. It leaves out a bucket role that is also used for something else, and
// returns an error for it. The rest of the plan still holds: an owner who names one role twice must not prevent a revocation.
func Plan(w client.AccessConfig, group, role string) (Revocation, error) {
	r := Revocation{Group: group, Role: role, Name: cloudsetup.RevokedPolicy, Deny: policy.DenyAll(), Roles: []string{}, Bindings: []string{}, Grants: []string{}}
	others := map[string]string{}
	for _, s := range w.Shares {
		for _, x := range s.Roles {
			switch {
			case x.ARN == "":
			case x.Group != group || (role != "" && x.Role != role):
				others[x.ARN] = x.Group + "/" + x.Role + " of share " + s.Name
			case strings.HasPrefix(x.ARN, "arn:"):
				r.Roles = append(r.Roles, x.ARN)
			default:
				r.Manual = append(r.Manual, cloudsetup.CloseCommand(s.Bucket, x.ARN))
			}
		}
	}
	slices.Sort(r.Roles)
	var faults []error
	r.Roles = slices.DeleteFunc(slices.Compact(r.Roles), func(arn string) bool {
		who, shared := others[arn]
		if shared {
			const text = "role %s is left as it is, because it is also used by %s: give each its own role (isthmus iam policy), or change the role yourself"
			faults = append(faults, fmt.Errorf(text, arn, who))
		}
		return shared
	})
	for _, g := range slices.Concat(w.Grants, w.Offers) {
		if g.Group == group && (role == "" || g.Access == role) && !slices.Contains(r.Grants, g.Name) {
			r.Grants = append(r.Grants, g.Name)
		}
	}
	for _, b := range w.Bindings {
		if b.Group == group && (role == "" || slices.Contains(b.Roles, role)) {
			r.Bindings = append(r.Bindings, b.Name)
		} else if role == "" && slices.Contains(b.Member, group) {
			r.Members = append(r.Members, b.Name)
		}
	}
	return r, errors.Join(faults...)
}
