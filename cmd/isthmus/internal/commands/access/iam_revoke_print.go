package access

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/revocation"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// printRevocation prints the changes. did describes them, unless all were applied.
func printRevocation(o *cli.Operator, r revocation.Revocation, restore bool, did string) error {
	if o.JSON {
		return o.Print(r, "", nil)
	}
	if r.Applied {
		did = "done"
	}
	deny, err := cli.IndentedJSON(r.Deny)
	if err != nil {
		return err
	}
	var b strings.Builder
	if len(r.Unchecked) > 0 {
		fmt.Fprintf(&b, "not checked: whether AWS has the roles %s, which no share names (--apply looks for them)\n", words.List(r.Unchecked))
	}
	switch {
	case restore:
		if len(r.Roles) == 0 {
			fmt.Fprintf(&b, "no role at AWS is opened: isthmus share describe SHARE shows the roles of a share\n")
		} else {
			fmt.Fprintf(&b, "%s: remove the policy %s from\n", did, r.Name)
		}
		for _, arn := range r.Roles {
			fmt.Fprintf(&b, "  %s\n", arn)
		}
		fmt.Fprintf(&b, "to restore all bindings and grants too: isthmus binding apply with the file that revoke printed, if any\n")
		for _, command := range r.Retag {
			fmt.Fprintf(&b, "then give its roles their access again: %s\n", command)
		}
	case r.Role == controlpb.RoleMirror: // it has no grants and bucket roles of its own
		fmt.Fprintf(&b, "control plane, %s: take the role mirror from bindings %s\n", did, words.List(r.Bindings))
		if r.Undo != "" {
			fmt.Fprintf(&b, "to undo this: isthmus binding apply with\n%s", r.Undo)
		}
	default:
		if r.Share == "" {
			fmt.Fprintf(&b, "control plane, %s: delete bindings %s, grants %s\n", did, words.List(r.Bindings), words.List(r.Grants))
		}
		if len(r.Members) > 0 {
			fmt.Fprintf(&b, "  and revoke the membership of the people in the bindings %s\n", words.List(r.Members))
		}
		fmt.Fprintf(&b, "bucket, %s: add the policy %s to\n", did, r.Name)
		for _, arn := range r.Roles {
			fmt.Fprintf(&b, "  %s\n", arn)
		}
		if r.Share == "" || !r.Applied {
			fmt.Fprintf(&b, "%s\n", deny)
		}
		for _, command := range r.Manual {
			fmt.Fprintf(&b, "a role stays open until you run: %s\n", command)
		}
		if len(r.Roles)+len(r.Manual) == 0 {
			fmt.Fprintf(&b, "  no share names a role of the group: revoke the access of its agents where you gave it to them\n")
		}
		rest := "\n"
		if r.Undo != "" {
			rest = ", and isthmus binding apply with\n" + r.Undo
		}
		if r.Share != "" {
			rest = " --share " + r.Share + rest
		}
		if r.Role != "" {
			rest = " --role " + r.Role + rest
		}
		fmt.Fprintf(&b, "to undo this: isthmus iam revoke --group %s --restore --apply%s", r.Group, rest)
	}
	_, err = fmt.Fprint(o.Out, play.Advice(b.String()))
	return err
}
