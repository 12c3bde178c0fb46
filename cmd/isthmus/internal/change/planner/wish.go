// Package planner changes what a partner gets. A caller says what the terms shall be, and the planner finds the grants, mirrors, roles and
// invitation that are missing or too many. Commands, files and the console all use it.
//
// # Guarantees
//
//   - Planning changes nothing.
//   - Steps prepare first, then take away, then change filters, and give last. So after an interruption, the access to each topic is within
//     the old terms or the new, and a new plan has the remaining steps.
//   - A plan fails once somebody else has changed the group's grants, or has revoked the group.
//   - Terraform's grants, other owners' parts, and mirrors with further readers never change. A plan that they would defeat is refused.
package planner

import (
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Wish says how a partner's terms shall change. Topics that it doesn't name stay as they are.
type Wish struct {
	Group  string
	Put    []Topic
	Remove []Removal
	// Until is a new end for all topics, in a wish that names none. It points to the zero time for no end.
	Until *time.Time

	// Uninvited is for the commands that give grants: the group need not be a partner, and gets no invitation.
	Uninvited bool
	// Declared is for files, which repeat all terms each time: a start that is no time counts only while the partner lacks the mirror.
	Declared bool
	// Sketch keeps the planner from asking the leader about invitations and roles, for a view that isn't real yet, or a caller who only looks.
	Sketch bool

	Account client.Account // zero: the partner has been invited before
	// Guest invites the group as a guest, in place of Account and Invite. A Declared wish does so only if the guest differs.
	Guest  *client.InvitedGuest
	Invite bool   // a new line is wanted in any case, which changes no other rule. Otherwise there is one if the partner needs it
	Name   string // of that invitation; empty: the default
	// OnServers is for a group whose agents will join with codes, in place of Account and Invite. The caller makes the codes.
	OnServers bool
	// Route says how the account reaches the control plane.
	Route func(*invite.Draft) (invite.Code, error)
	// Give, if set, gives the grant for a mirror instead of the planner.
	Give func(client.AccessGrant) error
}

// Topic is what a partner shall get of a topic, a prefix or a share.
type Topic struct {
	// Grant names the source and its share, also if the partner gets a copy. With a name, exactly that grant is put.
	Grant client.AccessGrant
	// KeepsEnd leaves a topic its end, and gives a new topic the earliest. Grant.Until then counts only if no topic is valid.
	KeepsEnd bool
	// OnlyRenews, without Copy, sets only the end of the grants that the partner has for the topic. It adds the topic if there are none.
	OnlyRenews bool
	AnyAccess  bool  // with OnlyRenews: also of those with another access
	Copy       *Copy // nil: the partner uses the topic itself, unless that would give it more history than it has of others
	Itself     bool  // without Copy: also then
}

// Copy asks for a mirror in place of a topic.
type Copy struct {
	Share, Group string // empty: the default
	Start        mirrors.Start
	Filter       *mirrorpb.Filter     // nil: everything passes
	Flags        *mirrors.FilterFlags // from which Filter comes; may be nil
}

// Removal names access that shall end.
type Removal struct {
	Topic  string // or the partner's mirror of it; empty: all grants in Share, and for mirrors of its topics
	Share  string
	Access string // empty: all
	Grant  string // in place of the others: only the grant with this name, and the mirror that it leaves unread
}

// Parts are what a plan needs of a cluster, beside what one for mirrors does.
var Parts = []reading.Part{reading.Invitations, reading.Accounts, reading.Terraform}
