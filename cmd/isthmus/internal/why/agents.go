package why

import (
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// hidden reports whether the control plane has answered an owner as for any name, because the group has no grant in the share.
func (in *inquiry) hidden() bool {
	return !in.seesGroup() && !slices.ContainsFunc(in.access.Identities, func(id client.AccessIdentity) bool { return id.Allowed || id.Binding+id.Lacks != "" })
}

func (in *inquiry) binding(granted bool) Check {
	ids := in.access.Identities
	invited := func(i client.Invitation) bool { return i.Grant.Group == in.Group && i.Stage == client.StageInvited }
	// The control plane reports a missing binding or role before a missing grant.
	switch {
	case in.access.Allowed, !granted && in.runs():
	case slices.ContainsFunc(in.Report.Invitations, invited):
		return Check{Result: No, Title: "Its account hasn't joined yet", Text: "Its agents can log in once somebody there has run the line of its invitation."}
	case len(ids) == 0 || in.hidden():
		return Check{Result: Unknown, Title: "Its agents must be able to log in", Text: "You see that once it has a grant."}
	case ids[0].Binding == "" && ids[0].Lacks == controlpb.LacksBinding:
		return Check{
			Result: No, Title: "Its agents can't log in", Text: "No identity is bound to this group for this share.", advice: "An owner's invitation binds one, and gives the grant.",
			Command: in.withTerms("invite create") + " --account ID", Form: formIf(in.Rights.Decides(in.share), "invite", "Invite its account", in.terms()...),
		}
	case granted || !slices.ContainsFunc(ids, func(id client.AccessIdentity) bool { return id.Lacks != controlpb.LacksRole }):
		return Check{Result: No, Title: "Its agents may not log in for this", Text: ids[0].Reason}
	}
	return Check{Result: Yes, Title: "Its agents may log in"}
}

func (in *inquiry) serves(a overview.Agent) bool {
	return a.Group == in.Group && slices.Contains(a.Roles, in.Access)
}

func (in *inquiry) runs() bool {
	return in.access.Agents > 0 || slices.ContainsFunc(in.Report.Agents, in.serves)
}

func (in *inquiry) agents() Check {
	switch {
	case in.runs():
		return Check{Result: Yes, Title: "Its agents are running"}
	case in.hidden():
		return Check{Result: Unknown, Title: "Its agents must be running"}
	case play.Current() != nil && play.Current().Of == play.OfPlayground:
		return Check{Result: No, Title: "No agent is running with the role " + in.Access, advice: "The playground starts an agent after the account has joined and passed the check of the bucket."}
	}
	return Check{
		Result: No, Title: "No agent is running with the role " + in.Access, Command: command("agent --group %s --roles %s", in.Group, in.Access),
		Text: "Clients connect to agents.", advice: "The group's account starts one with this command, and its login options.",
	}
}

// fault returns why the group's agents can't use the bucket, if they have reported that.
func (in *inquiry) fault() (overview.Fault, bool) {
	for _, a := range in.Report.Agents {
		for _, f := range a.Faults {
			if in.serves(a) && f.Share == in.share && (f.Role == in.Access || f.Role == "") {
				return f, true
			}
		}
	}
	return overview.Fault{}, false
}

func (in *inquiry) bucket() Check {
	fault, faulty := in.fault()
	refused := slices.IndexFunc(in.Report.Invitations, func(i client.Invitation) bool {
		return i.Stage == client.StageRefused && i.Grant.Group == in.Group && i.Grant.Share == in.share && i.Grant.Access == in.Access
	})
	obstacle := in.known.Obstacle(in.Group, in.share, in.Access)
	used := slices.ContainsFunc(in.access.Identities, func(id client.AccessIdentity) bool { return !id.LastUsed.IsZero() })
	createRole := command("share role %s --group %s --access %s", in.share, in.Group, in.operation())
	switch a := in.access; {
	case obstacle == reach.Closed:
		return Check{
			Result: No, Title: "Its role at the bucket is closed", Command: reach.OpenCommand(in.share, in.Group, in.Access),
			Text: "A revocation has denied the role everything.", advice: "This command, with credentials of the bucket's account, opens the role.",
		}
	case faulty && fault.Role == "":
		return Check{Result: No, Title: "Its agents can't reach the bucket", Detail: fault.Reason, Command: command("doctor")}
	case a.Allowed && obstacle == reach.NoRole && (faulty || !used):
		result := Warning
		if faulty {
			result = No
		}
		return Check{
			Result: result, Title: "The bucket has no role for it", Command: createRole,
			Text: "Other groups reach this bucket through a role.", advice: "Run this command with credentials of the bucket's account, unless the agents' own credentials are enough.",
		}
	case faulty && cloudsetup.LooksRevoked(fault.Reason):
		return Check{
			Result: No, Title: "The bucket refuses its agents", Detail: fault.Reason, Command: reach.OpenCommand(in.share, in.Group, in.Access),
			Text: "A policy denies the request.", advice: "If the group was revoked, this command opens its role again. Otherwise run isthmus doctor with an agent's options.",
		}
	case faulty:
		return Check{
			Result: No, Title: "The bucket refuses its agents", Detail: fault.Reason, Command: createRole,
			advice: "This command, with credentials of the bucket's account, repairs the group's role. isthmus doctor, with an agent's options, says what is missing.",
		}
	case refused >= 0 && !used:
		// Only a warning: the role may have been repaired since, or may allow too much.
		_, repair := invite.Progress(in.Report.Invitations[refused])
		return Check{
			Result: Warning, Title: "The last check of the bucket failed", Command: repair,
			Text: "isthmus invite list shows the reason.", advice: "If the group should have access, fix the cause with credentials of the bucket's account. " +
				"Then the group's account runs its invitation's line again, or isthmus doctor --report with the group's --role-arn (see isthmus doctor --help).",
		}
	case !a.Allowed || !in.runs():
		return Check{Result: Unknown, Title: "The bucket must let it in", Text: "Its agents try that once they run and have a grant."}
	case a.BucketRole != "":
		return Check{Result: Yes, Title: "The bucket hasn't refused it", Text: "Its agents use the role " + a.BucketRole + "."}
	}
	return Check{Result: Yes, Title: "The bucket hasn't refused it"}
}
