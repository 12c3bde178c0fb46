package partners

import (
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Who names the partner with its account, such as "acme (AWS 444444444444)".
func (t Terms) Who() string {
	if t.Guest != "" {
		return t.Group + " (guest at " + t.Guest + ")"
	}
	if t.Account.ID == "" {
		return t.Group
	}
	return t.Group + " (" + t.Account.String() + ")"
}

// Label names the topics in a table: "orders", "orders* of shop" or "all of shop". Only a topic's name is unique across shares.
func (x Topic) Label() string {
	switch {
	case x.Share == controlpb.AllShares:
		return "all shares"
	case x.Name == "":
		return "all of " + x.Share
	case x.Grant.Prefix:
		return words.Pattern(x.Name, true) + " of " + x.Share
	}
	return x.Name
}

// May returns the access as people type it: read, write or table.
func (x Topic) May() string { return topic.AccessWord(x.Grant.Access) }

// Gets says which rows and fields the group gets, such as "tenant=acme: id, total".
func (x Topic) Gets() string {
	switch {
	case x.Grant.Access == controlpb.RoleProduce:
		return "-"
	case x.Bypassed:
		return "everything, despite the filter"
	case x.Mirror == nil:
		return "everything"
	case x.Mirror.Filter == nil && x.IsCopy():
		return "everything, in a copy" + x.Mirror.Since()
	}
	return x.Mirror.Filter.Short() + x.Mirror.Since()
}

// Until returns the end of an access for a sentence, such as "until 2 Apr 2027".
func Until(end time.Time) string {
	if end.IsZero() {
		return "with no expiry"
	}
	return "until " + words.LastDay(end)
}

// Now says whether the group can use a topic of its terms, and how far its mirror is. It knows nothing of the group's own clients.
func (t Terms) Now(x Topic) string {
	switch {
	case x.Ended:
		return "expired"
	case t.Invited:
		return "has not joined yet"
	case x.Grant.Waits:
		return "has not accepted yet"
	case x.Obstacle == reach.Closed:
		return "its role at the bucket is closed"
	case x.Mirror != nil && x.Mirror.NothingPassed() != "":
		return "no record has passed the filter"
	case x.Mirror != nil:
		return x.Mirror.Progress()
	}
	return "granted"
}
