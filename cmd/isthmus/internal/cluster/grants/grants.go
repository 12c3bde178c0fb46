package grants

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Names are the names of all grants and offers.
var Names = cli.InAccessConfig(WithOffers, func(g client.AccessGrant) string { return g.Name })

// TopicsOf names the topics of a grant in a table.
func TopicsOf(g client.AccessGrant) string { return words.Pattern(g.Topic, g.Prefix) }

// HasEnded reports whether a grant's end has passed.
func HasEnded(g client.AccessGrant) bool { return reach.Ended(g, time.Now()) }

// UntilOf returns a grant's end for a table.
func UntilOf(g client.AccessGrant) string {
	if HasEnded(g) {
		return words.End(g.Until) + " (expired)"
	}
	return words.End(g.Until)
}

// DefaultEnd returns the end of a partner's new grant for which none is given: the earliest of its valid grants, or else 90 days from now.
func DefaultEnd(held []client.AccessGrant) time.Time {
	valid := slices.DeleteFunc(slices.Clone(held), HasEnded)
	if len(valid) == 0 {
		return time.Now().Add(90 * units.Day).UTC().Truncate(time.Millisecond)
	}
	end := valid[0].Until
	for _, g := range valid {
		if reach.EndsBefore(g.Until, end) {
			end = g.Until
		}
	}
	return end
}

// The kinds of access, apart from "produce".
const (
	Fetch   = "fetch"
	Jobs    = "jobs"    // delete objects of a whole share that nothing refers to
	Offsets = "offsets" // commit offsets of a consumer group in transactions
	Table   = "table"   // read the tables of topics from the bucket, without agents
)

// bucketRoles are the roles of agents that need a grant, and an IAM role at the bucket.
var bucketRoles = []string{"produce", Fetch, Jobs}

// NamedRoles are the roles for which a share names identities at its bucket.
var NamedRoles = append(slices.Clone(bucketRoles), Table)

// AskedAccesses are those of invitations and requests.
var AskedAccesses = []string{Fetch, "produce", Table}

// Accesses are the values of --access. Offsets are stored by the control plane, so that access needs no IAM role.
var Accesses = append(slices.Clone(bucketRoles), Offsets, Table)

// ParseAccess returns the stored name of an access as people type it: in any letter case, and with read for fetch and write for produce.
func ParseAccess(typed string) string { return cli.ParseRole(typed) }

// AccessFlag parses the value of --access, which must be one of some. Those include fetch and produce.
func AccessFlag(typed string, allowed []string) (string, error) {
	access := ParseAccess(typed)
	if access == controlpb.RoleMirror && !slices.Contains(allowed, access) {
		return "", usage.Error{Err: errors.New("--access mirror: that role of agents uses the access read at a source, and write at its mirror (isthmus mirror create gives both)")}
	}
	if err := cli.CheckOneOf(append([]string{"read", "write"}, allowed...), access); err != nil {
		return "", usage.Error{Err: fmt.Errorf("--access %w", err)}
	}
	return access, nil
}

// AccessWords returns the manual's words for values of --access.
func AccessWords(allowed []string) []string {
	offers := make([]string, len(allowed))
	for i, access := range allowed {
		offers[i] = topic.AccessWord(access)
	}
	return offers
}

// ByAccess is the filter --access of a list.
func ByAccess[T any](accessOf func(T) string) cli.Filter[T] {
	return cli.Filter[T]{Flag: "access", Select: func(_ context.Context, _ *cli.Operator, typed string) (func(T) bool, error) {
		access, err := AccessFlag(typed, Accesses)
		return func(x T) bool { return accessOf(x) == access }, err
	}}
}

// Check returns an error if a grant has a field that its access excludes, or lacks one that it needs.
func Check(g client.AccessGrant) error {
	switch {
	case g.Access == Jobs && g.Topic != "":
		return errors.New("a grant with the access jobs is for a whole share, because an object holds records of many topics: leave out topic and prefix")
	case g.Access == Offsets && g.ConsumerGroup == "":
		return errors.New("a grant with the access offsets is for a consumer group: name it with --consumer-group, or with consumer_group in a file")
	case g.Access != Offsets && g.ConsumerGroup != "":
		return fmt.Errorf("only a grant with the access offsets is for a consumer group, and this one has the access %s: leave out consumer group %s", g.Access, g.ConsumerGroup)
	}
	return nil
}

// WithOffers returns offers and grants by name. Of two with the same name, the offer comes first.
func WithOffers(w client.AccessConfig) []client.AccessGrant {
	all := slices.Concat(w.Offers, w.Grants)
	slices.SortStableFunc(all, func(a, b client.AccessGrant) int { return cmp.Compare(a.Name, b.Name) })
	return all
}
