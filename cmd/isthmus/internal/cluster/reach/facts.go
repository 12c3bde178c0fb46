// Package reach computes how groups reach the records of topics: through their agents, at the bucket, by a table, or in a mirror. Every
// command and page that says who can read, or how a change alters that, shows this answer.
//
// It computes from what the caller may see, so it reveals nothing new. Whether a group's agents may log in is for the control plane to say.
package reach

import (
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/control/client"
)

// Facts are what decides the answer: as it is, or as a change would leave it.
type Facts struct {
	client.AccessConfig
	// Mirrors have as Readers only the groups whose grants the caller can't see.
	Mirrors []mirrortext.Mirror
	Now     time.Time

	newRoles []use // that a change creates, and whose names are not known yet
}

// From returns the facts in answers of the control plane.
func From(config client.AccessConfig, mirrors []mirrortext.Mirror, now time.Time) Facts {
	f := Facts{AccessConfig: config, Mirrors: slices.Clone(mirrors), Now: now}
	if len(mirrors) == 0 {
		return f
	}
	m := f.Map()
	for i, x := range f.Mirrors {
		f.Mirrors[i].Readers = slices.DeleteFunc(slices.Clone(x.Readers), func(group string) bool { return len(m.direct(group, x.Share, x.Topic)) > 0 })
	}
	return f
}

// OfReview returns the facts about a share at the time of its review.
func OfReview(r client.Review) Facts {
	f := Facts{Now: r.At}
	f.Shares = []client.Share{{Name: r.Share, Bucket: r.Bucket, Roles: slices.Clone(r.OpenRoles)}}
	if r.Encryption != nil {
		f.Encrypts, f.Encryption = true, map[string]client.ShareEncryption{r.Share: *r.Encryption}
	}
	open := map[string]bool{}
	for _, role := range r.OpenRoles {
		open[role.ARN] = true
	}
	for _, l := range r.Lines {
		if f.Grants = append(f.Grants, l.Grant); l.Guest != "" {
			f = f.WithGuest(client.Guest{Group: l.Grant.Group, Address: l.Guest})
		}
		// A line's role that isn't open is closed. A review without any open role may be of a version that didn't record them.
		if g := l.Grant; l.BucketRole != "" && len(open) > 0 && !open[l.BucketRole] {
			f.Shares[0].Roles = append(f.Shares[0].Roles, client.ShareRole{Group: g.Group, Role: g.Access, ARN: l.BucketRole})
			f.ClosedRoles = append(f.ClosedRoles, client.ClosedRole{Share: r.Share, Group: g.Group, Role: g.Access, ARN: l.BucketRole})
		}
	}
	for _, m := range r.Mirrors {
		// In a chain, SourceShare is right only for the first mirror, which is the only one whose SourceShare counts.
		f.Mirrors = append(f.Mirrors, mirrortext.Mirror{
			Topic: m.Topic, Share: m.Share, Source: m.Source, SourceShare: r.Share, Group: m.Copier, Filter: mirrortext.FilterOf(m.Filter).WithOlder(m.Older),
			Readers: m.Readers, BucketReaders: m.BucketReaders,
		})
	}
	return f
}

// WithGrants returns the facts after grants were created or replaced.
func (f Facts) WithGrants(put ...client.AccessGrant) Facts {
	replaced := map[string]bool{}
	for _, g := range put {
		replaced[g.Name] = g.Name != ""
	}
	f.Grants = append(slices.DeleteFunc(slices.Clone(f.Grants), func(g client.AccessGrant) bool { return replaced[g.Name] }), put...)
	return f
}

// WithoutGrant returns the facts after a grant was deleted.
func (f Facts) WithoutGrant(name string) Facts {
	f.Grants = slices.DeleteFunc(slices.Clone(f.Grants), func(g client.AccessGrant) bool { return g.Name == name })
	return f
}

// WithEnded returns the facts as if no grant had ended.
func (f Facts) WithEnded() Facts {
	f.Now = time.Time{}
	return f
}

// WithShares returns the facts after shares were created or replaced.
func (f Facts) WithShares(put ...client.Share) Facts {
	kept := slices.DeleteFunc(slices.Clone(f.Shares), func(have client.Share) bool {
		return slices.ContainsFunc(put, func(s client.Share) bool { return s.Name == have.Name })
	})
	f.Shares = append(kept, put...)
	return f
}

// WithRole returns the facts after a share has named a role.
func (f Facts) WithRole(share string, role client.ShareRole) Facts {
	i := slices.IndexFunc(f.Shares, func(s client.Share) bool { return s.Name == share })
	if i < 0 || role.Group == "" {
		return f
	}
	s := f.Shares[i]
	s.Roles = append(slices.DeleteFunc(slices.Clone(s.Roles), func(r client.ShareRole) bool { return r.Group == role.Group && r.Role == role.Role }), role)
	return f.WithShares(s)
}

// WithNewRole returns the facts after isthmus has made a role for a group.
func (f Facts) WithNewRole(share, group, access string) Facts {
	f.newRoles = append(slices.Clip(f.newRoles), use{group: group, share: share, access: access})
	return f.WithRole(share, client.ShareRole{Group: group, Role: access})
}

// WithGuest returns the facts after a guest was invited.
func (f Facts) WithGuest(g client.Guest) Facts {
	f.Guests = append(slices.DeleteFunc(slices.Clone(f.Guests), func(have client.Guest) bool { return have.Group == g.Group }), g)
	return f
}

// WithMirror returns the facts after a mirror was created or restored.
func (f Facts) WithMirror(x mirrortext.Mirror) Facts {
	f.Mirrors = append(slices.Clip(f.Mirrors), x)
	return f
}

// WithoutMirror returns the facts after a mirror was deleted.
func (f Facts) WithoutMirror(name string) Facts {
	f.Mirrors = slices.DeleteFunc(slices.Clone(f.Mirrors), func(x mirrortext.Mirror) bool { return x.Topic == name })
	return f
}

// WithClosed returns the facts after a bucket role was closed.
func (f Facts) WithClosed(role client.ClosedRole) Facts {
	f.ClosedRoles = append(slices.Clip(f.ClosedRoles), role)
	return f
}

// WithOpened returns the facts after bucket roles were opened again.
func (f Facts) WithOpened(roles []string) Facts {
	f.ClosedRoles = slices.DeleteFunc(slices.Clone(f.ClosedRoles), func(c client.ClosedRole) bool { return slices.Contains(roles, c.ARN) })
	return f
}
