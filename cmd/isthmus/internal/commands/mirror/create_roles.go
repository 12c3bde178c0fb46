package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// roleSettles is how long a cloud may refuse a new role although nothing is wrong with it.
const roleSettles = time.Minute

// checkRoles fails if a bucket refuses the agents that copy some mirrors, which then never get a record. It asks for the agents' own
// reports, because a mirror shows a fault only after an upload has run out of time, and doesn't say why.
func checkRoles(o *cli.Operator, all []mirrortext.Mirror, made mirrors.Made) error {
	var patience time.Duration
	if play.Current() == nil && slices.ContainsFunc(made.Roles, func(r mirrors.Role) bool { return r.Created }) {
		patience = roleSettles
	}
	var refusal error
	err := mirrors.Await(o, patience, func(ctx context.Context) (string, error) {
		status, err := o.Client.Status(ctx)
		if err != nil {
			return "", err
		}
		config, err := o.Client.AccessConfig(ctx)
		if refusal = refusedRole(all, status.Agents, config.Shares); refusal == nil {
			return "", err
		}
		return "waiting for the new roles to take effect", err
	})
	switch {
	case errors.Is(err, mirrors.ErrWaited):
		return refusal
	case err != nil:
		return fmt.Errorf("the mirrors exist, but it is not known whether the bucket lets their agents in: %w", err)
	}
	return nil
}

// refusedRole explains the first denial that keeps a mirror from copying, or returns nil.
func refusedRole(all []mirrortext.Mirror, agents []client.Agent, shares []client.Share) error {
	for _, m := range all {
		for _, a := range agents {
			if a.Group != m.Group || !slices.Contains(a.Roles, "mirror") {
				continue
			}
			for _, f := range a.Faults {
				writes, reads := f.Share == m.Share && f.Role == controlpb.RoleProduce, f.Share == m.SourceShare && f.Role == controlpb.RoleFetch
				if (writes || reads) && strings.Contains(f.Reason, objstore.ErrDenied.Error()) {
					return fmt.Errorf("mirror %s exists, but copies nothing: %s", m.Topic, explainDenial(m.Group, f, shares))
				}
			}
		}
	}
	return nil
}

// explainDenial takes the role from the share, because an agent's report must not choose what an advised command allows.
func explainDenial(group string, f client.ShareFault, shares []client.Share) string {
	var arn string
	for _, s := range shares {
		for _, r := range s.Roles {
			if s.Name == f.Share && r.Group == group && r.Role == f.Role {
				arn = r.ARN
			}
		}
	}
	repair := cloudsetup.RoleCommand(f.Share, group, f.Role)
	if !strings.HasPrefix(arn, "arn:") || !strings.Contains(f.Reason, creds.ErrTrustDenied.Error()) {
		return fmt.Sprintf("the bucket of %s refuses the agents of group %s: %s\nThis creates or repairs their role, and copying then begins:\n  %s", f.Share, group, printable.Line(f.Reason), repair)
	}
	return fmt.Sprintf("the agents of group %s may not assume the role %s.\nAdd the policy that this prints to their own role, and copying then begins:\n"+
		"  isthmus iam source-policy --assume-role %s\nIf they have that policy, this repairs the role, or says what to compare:\n  %s", group, cloudsetup.RoleName(arn), shell.Quote(arn), repair)
}
