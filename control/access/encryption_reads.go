package access

import (
	"net/url"
	"path"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// PlainReaders returns the groups with a grant or a role to read in a share that may know the names of its plain objects, sorted.
func (s *Reader) PlainReaders(share string) []string {
	isPlain := s.rest.PlainObjects(share) > 0
	if s.Encrypted(share) && !isPlain {
		return nil
	}
	var groups []string
	for group := range s.config.index.usersOf[share] {
		if s.reads(group, share) {
			groups = append(groups, group)
		}
	}
	sh, _ := s.config.shares.Get(share)
	for _, r := range sh.PB.GetRoles() {
		if r.GetRole() == controlpb.RoleFetch {
			groups = append(groups, r.GetGroup())
		}
	}
	if len(groups) > 0 && !isPlain && len(s.OlderGroups(share)) == 0 { // it switches before its first record
		return nil
	}
	return base.Those(base.Sorted(groups), func(group string) bool { return s.MayNamePlain(group, share) })
}

// BesideMeta reports whether a share is in the bucket of meta/, where the journal has the secrets of all objects.
func (s *Reader) BesideMeta(share string) bool {
	sh, _ := s.config.shares.Get(share)
	home, _ := s.config.shares.Get(topic.DefaultShare)
	return sameCredentialsOpen(sh.PB.GetBucket(), home.PB.GetBucket())
}

// sameCredentialsOpen reports whether credentials for all of one bucket may open another. A store can have several endpoints, so those
// don't count. Nobody outside the process reaches a bucket in memory.
func sameCredentialsOpen(bucket, other string) bool {
	a, errA := url.Parse(bucket)
	b, errB := url.Parse(other)
	switch {
	case errA != nil || errB != nil:
		return true
	case a.Scheme != b.Scheme || a.Scheme == "mem":
		return false
	case a.Scheme == "file":
		within := func(inner, outer *url.URL) bool {
			return strings.HasPrefix(path.Clean(inner.Path)+"/", path.Clean(outer.Path)+"/")
		}
		return within(a, b) || within(b, a)
	case a.Scheme == "azblob" && !strings.EqualFold(a.Query().Get("account"), b.Query().Get("account")):
		return false
	}
	return strings.EqualFold(a.Host, b.Host)
}

// encryptionForReview returns what decides who reaches a share at the bucket. It is nil under earlier rules, because finished reviews
// are stored.
func (s *Reader) encryptionForReview(share string) *controlpb.ShareEncryption {
	if s.rules() < base.EncryptionRules {
		return nil
	}
	return &controlpb.ShareEncryption{Share: share, Encrypted: s.Encrypted(share), PlainReaders: s.PlainReaders(share), BesideMeta: s.BesideMeta(share)}
}

// opensAll returns a function that reports whether a group that can get a share's objects can also read all topics in them.
func (s *Reader) opensAll(share string) func(group string) bool {
	e := s.encryptionForReview(share)
	sh, _ := s.config.shares.Get(share)
	hasRole := map[string]bool{} // false: the share says that the group uses its own credentials
	for _, r := range sh.PB.GetRoles() {
		if r.GetRole() == controlpb.RoleFetch {
			hasRole[r.GetGroup()] = r.GetRoleArn() != ""
		}
	}
	return func(group string) bool {
		has, named := hasRole[group]
		ownCredentials := (named && !has) || len(sh.PB.GetRoles()) == 0
		return e == nil || hasName(e.GetPlainReaders(), group) || (e.GetBesideMeta() && ownCredentials)
	}
}
