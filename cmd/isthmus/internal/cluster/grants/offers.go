package grants

import (
	"context"
	"fmt"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// DescribeOffer says that a grant waits for its group, and how to accept it.
func DescribeOffer(g client.AccessGrant) string {
	return fmt.Sprintf("grant %s waits, and gives group %s nothing new until one of its members or an admin runs: %s", g.Name, g.Group, AcceptCommand(g))
}

// NoteWaiting names the offers that concern a command which shows only the access in effect. An error is only a note too.
func NoteWaiting(ctx context.Context, o *cli.Operator, concerns func(client.AccessGrant) bool) {
	w, err := o.Client.AccessConfig(ctx)
	if err != nil {
		o.Note("cannot tell whether a grant waits for its group: %v", err)
	}
	var notes []func() string
	for _, g := range w.Offers {
		if concerns(g) && !HasEnded(g) {
			notes = append(notes, func() string { return DescribeOffer(g) })
		}
	}
	o.NoteAll(notes)
}

// AcceptCommand names the terms of a grant, so that its owner can't widen them unseen.
func AcceptCommand(g client.AccessGrant) string {
	line := fmt.Sprintf("isthmus grant accept %s --group %s --access %s --share %s", g.Name, g.Group, topic.AccessWord(g.Access), g.Share)
	if g.Prefix {
		line += " --prefix=" + g.Topic
	} else if g.Topic != "" {
		line += " --topic=" + g.Topic
	}
	if g.Create {
		line += " --create-topics"
	}
	return line
}
