package reconcile

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
)

// Today's level or contract may refuse a version that a cluster has accepted earlier. Finding those takes seconds for a long history, so an
// export doesn't. Its field accepted has a checksum of the versions and of those settings instead, and apply gives the reason where one is
// needed. The checksum keeps that from passing a version that somebody has edited, or a history under another level.

// acceptedEarlier is the reason for such a version, if its entry has no other.
const acceptedEarlier = "accepted before the export"

// checksums returns the checksum of the first version, of the first two, and so on.
func (t *trial) checksums(versions []clusterfile.Version) (all []string) {
	h := sha256.New()
	fmt.Fprintf(h, "%s %t", t.level, t.contract)
	for _, v := range versions {
		for _, x := range append([]clusterfile.Import{{Text: v.Text}}, v.Imports...) {
			fmt.Fprintf(h, "%q %q %q %q %q %q %q\n", x.Name, x.As, x.Type, x.Body, x.Metadata, x.RuleSet, x.References)
		}
		all = append(all, fmt.Sprintf("sha256:%.12x", h.Sum(nil)))
	}
	return all
}

// vouchFor returns the field accepted for some versions, or "" if nothing could refuse one.
func (t *trial) vouchFor(versions []clusterfile.Version) string {
	if len(versions) < 2 || (!t.level.Backward() && !t.level.Forward() && !t.contract) {
		return ""
	}
	return t.checksums(versions)[len(versions)-1]
}

// accepted returns the versions of an entry for which its export vouches. There are none if they would be compared with others of the cluster.
func (t *trial) accepted(entry clusterfile.History, r *registry, was *subject) (versions []clusterfile.Version) {
	for _, v := range entry.Versions {
		versions = append(versions, clusterfile.VersionOf(v.Bundle))
	}
	versions = versions[:1+slices.Index(t.checksums(versions), entry.Accepted)]
	compared, had := r.idsOf(was)
	if t.contract {
		compared = append(compared, had...)
	}
	if slices.ContainsFunc(compared, func(id int32) bool { return !slices.ContainsFunc(versions, r.texts[id].StandsFor) }) {
		return nil
	}
	return versions
}
