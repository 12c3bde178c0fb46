package reach

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Why a group can read all topics of a share at the bucket. Without such a reason, it decrypts only what its grants name.
const (
	Works = "jobs"  // workers get the keys of the whole share
	Plain = "plain" // it may know the names of objects that are not encrypted
	Meta  = "meta"  // its own credentials read meta/, which has the secrets of all objects
)

// Opens returns why a grant or a role to read in a share opens all its topics to a group, or "" if it doesn't.
func (m *Map) Opens(group, share string) string {
	e := m.encryptionOf(share)
	switch {
	case m.guests[group]: // its agents and their role are the owner's
		return ""
	case !m.Encrypts:
		return Plain
	case e.BesideMeta && m.usesOwnCredentials(use{group: group, share: share, access: controlpb.RoleFetch}):
		return Meta
	case slices.Contains(e.PlainReaders, group):
		return Plain
	}
	return ""
}

// BesideMeta reports whether a share is in the bucket of meta/.
func (m *Map) BesideMeta(share string) bool { return m.encryptionOf(share).BesideMeta }

// encryptionOf returns the encryption of a share. One that a change creates has no plain objects, and is like others in its bucket.
func (m *Map) encryptionOf(share string) client.ShareEncryption {
	if e, exists := m.Encryption[share]; exists {
		return e
	}
	at := slices.IndexFunc(m.Shares, func(s client.Share) bool { return s.Name == share })
	if at < 0 || m.Shares[at].Bucket == "" {
		return client.ShareEncryption{}
	}
	for _, s := range m.Shares {
		if e, exists := m.Encryption[s.Name]; exists && s.Bucket == m.Shares[at].Bucket {
			return client.ShareEncryption{BesideMeta: e.BesideMeta, IssuesTokens: e.IssuesTokens}
		}
	}
	return client.ShareEncryption{}
}

// usesOwnCredentials reports whether a group's agents are meant to use a bucket without a role. Where other groups have roles, one
// that has none may just be waiting for it.
func (m *Map) usesOwnCredentials(u use) bool {
	if slices.Contains(m.newRoles, u) {
		return false
	}
	if role, named := m.roles[u]; named {
		return role.ARN == ""
	}
	return !m.hasRoles[u.share] && !m.encryptionOf(u.share).IssuesTokens
}

// WithoutRoleBesideMeta returns the sorted groups that use the bucket of meta/ without a role, for any share. Their own credentials may
// open all topics in that bucket.
func (m *Map) WithoutRoleBesideMeta() (groups []string) {
	for u := range m.last {
		e := m.encryptionOf(u.share)
		role, named := m.roles[u]
		usesBucket := u.access == controlpb.RoleFetch || u.access == controlpb.RoleProduce || u.access == controlpb.RoleJobs
		getsToken := e.IssuesTokens && !named
		if usesBucket && e.BesideMeta && role.ARN == "" && !getsToken && !m.guests[u.group] {
			groups = append(groups, u.group)
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// Reason says why a way at the bucket gives all topics of its share. It is empty for a share that the caller doesn't see.
func (w Way) Reason() string {
	return map[string]string{
		Works: "its workers get all keys", Plain: "some objects are not encrypted", Meta: "its own credentials read the keys in meta/",
	}[w.Because]
}
