package reconcile

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// labels says which objects the files of a plan have created.
//
// A file is known by its machine and path. With a label of its own, it is known by that label and its base name, on any machine. A folder
// stands for all files below it, also deleted ones. A single file never stands for its neighbours.
type labels struct {
	cluster  *Cluster
	stored   map[labelKey]*controlpb.Label
	kept     map[labelKey]bool              // although their objects are gone
	nameOf   map[*clusterfile.Source]string // empty: standard input without a label
	names    map[string]bool                // of the plan's files
	prefixes map[string]bool                // of the names of all files in the plan's folders

	takenOver labelChanges // see whyRemoved
}

// labelKey has the share, so that an owner's label can't have an admin prune anything outside of that share.
type labelKey struct{ share, object string }

// The parts of a label must fit the control plane's limit together.
const maxObjectName, maxFileName = 200, 600

func storedLabels(facts *controlpb.FileFactsResponse) map[labelKey]*controlpb.Label {
	all := map[labelKey]*controlpb.Label{}
	for _, in := range facts.GetLabels() {
		for _, x := range in.GetLabels() {
			all[labelKey{in.GetShare(), x.GetObject()}] = x
		}
	}
	return all
}

func newLabels(c *Cluster, sources []*clusterfile.Source, options Options) (*labels, error) {
	l := &labels{
		cluster: c, stored: storedLabels(c.Files), kept: map[labelKey]bool{}, nameOf: map[*clusterfile.Source]string{}, names: map[string]bool{}, prefixes: map[string]bool{},
		takenOver: labelChanges{},
	}
	l.keepRevoked()
	folderOf := map[string]string{} // by label
	for _, s := range sources {
		// Otherwise one of the folders, applied by itself, would prune the other's objects.
		folder := filepath.Dir(s.Path)
		if other := cmp.Or(folderOf[s.Label], folder); s.Label != "" && other != folder {
			return nil, cli.UsageError(fmt.Errorf("%s: files in %s have the label %s too: give each folder a label of its own", s.Path, other, s.Label))
		}
		folderOf[s.Label] = folder
		if err := l.add(s); err != nil {
			return nil, fmt.Errorf("%s: %w", s.Path, err)
		}
		if name := l.nameOf[s]; len(name) > maxFileName || (name == "" && (options.Prune || options.Adopt)) {
			return nil, cli.UsageError(fmt.Errorf("%s: the cluster can't recognize this file by its path: add a line such as label: my-team", s.Path))
		}
	}
	return l, nil
}

func (l *labels) add(s *clusterfile.Source) error {
	host, err := os.Hostname()
	local := func(path string) string {
		whole, more := filepath.Abs(path)
		err = errors.Join(err, more)
		return strings.ToValidUTF8(host+":"+whole, "?")
	}
	// Pipes have no name of their own: the shell calls the output of every command /dev/fd/63.
	base := "-"
	if info, missing := os.Stat(s.Path); s.Path != clusterfile.Stdin && missing == nil && info.Mode().IsRegular() && s.Path != "/dev/stdin" {
		base, l.nameOf[s] = strings.ToValidUTF8(filepath.Base(s.Path), "?"), local(s.Path)
		l.names[l.nameOf[s]] = true // also with a label, which may be new
	}
	if s.Folder != "" {
		l.prefixes[strings.TrimSuffix(local(s.Folder), "/")+"/"] = true
	}
	if s.Label != "" {
		l.nameOf[s] = s.Label + "/" + base
		if l.names[l.nameOf[s]] = true; s.Folder != "" {
			l.prefixes[s.Label+"/"] = true
		}
	}
	return err
}

func (l *labels) covers(file string) bool {
	for prefix := range l.prefixes {
		if strings.HasPrefix(file, prefix) {
			return true
		}
	}
	return l.names[file]
}

func (l *labels) keyOf(x object) labelKey { return keyIn(x.ties(l.cluster.objects).share, x.id()) }

func keyIn(share string, i id) labelKey {
	name := i.String()
	if len(name) > maxObjectName {
		name = digest(name)
	}
	return labelKey{share, name}
}

func digest(text string) string { return fmt.Sprintf("%.16x", sha256.Sum256([]byte(text))) }

// instanceOf tells an object from an earlier one with its name. Kinds that have no id use what makes up their identity.
func (l *labels) instanceOf(x object) string {
	switch x := x.(type) {
	case *listing:
		return l.cluster.instances[x.of]
	case *binding:
		m := x.Match
		return digest(strings.Join([]string{m.ARN, m.Issuer, m.Subject, m.URI, m.Claim}, "\n"))
	case *role:
		return digest(x.ARN)
	case *userIssuer:
		return digest(x.URL)
	case *userRule:
		return digest(x.Authorities)
	}
	return l.cluster.instances[x.id()]
}

// isOurs reports whether the plan's files have created an object of the cluster.
func (l *labels) isOurs(x object) bool {
	if t, is := x.(*partnerTopic); is {
		return l.ownsTopic(t)
	}
	label := l.stored[l.keyOf(x)]
	return label != nil && !x.id().kind.lasts() && !l.cluster.terraforms[x.id()] && label.GetInstance() == l.instanceOf(x) && l.covers(label.GetFile())
}

// wasDeleted reports whether the plan's files have once created an object that the cluster lacks.
func (l *labels) wasDeleted(x object) bool { return l.covers(l.fileOf(x)) && !l.isChanging(x) }

func (l *labels) fileOf(x object) string { return l.stored[l.keyOf(x)].GetFile() }

// canHave reports whether the caller may label an object, and could ever prune it.
func (l *labels) canHave(x object) bool {
	if a, is := x.(*authorizer); (is && a.mode() == acl.Off) || x.id().kind.lasts() || l.cluster.terraforms[x.id()] {
		return false
	}
	return l.cluster.Rights.Decides(l.keyOf(x).share) && x.id() != id{shareKind, topic.DefaultShare}
}

// labelChanges are the labels to set and to remove.
type labelChanges map[labelKey]*controlpb.Label

// drop removes the label of an object.
func (c labelChanges) drop(key labelKey) { c[key] = &controlpb.Label{Object: key.object} }

// stale returns the removal of the labels whose objects are gone. Those of other files stay for wasRemoved, unless they outnumber the objects.
func (l *labels) stale() labelChanges {
	gone, changes := maps.Clone(l.stored), labelChanges{}
	for _, x := range l.cluster.objects {
		key := l.keyOf(x)
		seenByOthers := gone[key].GetInstance() == onlyNamed && !l.covers(gone[key].GetFile())
		if seenByOthers || gone[key].GetInstance() == l.instanceOf(x) {
			delete(gone, key)
		}
	}
	for key, label := range gone {
		stays := l.kept[key] || partnerTopicIn(key) != nil // see labelPartners
		if l.cluster.Rights.Decides(key.share) && !stays && (l.covers(label.GetFile()) || len(gone) > len(l.cluster.objects)) {
			changes.drop(key)
		}
	}
	return changes
}

// claim labels an object as created by a file.
func (l *labels) claim(changes labelChanges, x object, from *clusterfile.Source) {
	key := l.keyOf(x)
	switch label := (&controlpb.Label{Object: key.object, Instance: l.instanceOf(x), File: l.nameOf[from]}); {
	case label.GetFile() == "" || !l.canHave(x):
	case proto.Equal(label, l.stored[key]):
		delete(changes, key)
	default:
		changes[key] = label
	}
}

func (c labelChanges) send(ctx context.Context, to *client.Client) error {
	byShare := map[string][]*controlpb.Label{}
	for key, label := range c {
		byShare[key.share] = append(byShare[key.share], label)
	}
	return bulk.Each(ctx, "", slices.Sorted(maps.Keys(byShare)), func(ctx context.Context, share string) error {
		// Removals first, because they make room.
		slices.SortFunc(byShare[share], func(a, b *controlpb.Label) int { return cmp.Compare(a.GetFile(), b.GetFile()) })
		return to.SetLabels(ctx, share, byShare[share])
	})
}
