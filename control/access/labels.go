package access

import (
	"iter"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// labelTable remembers which files have created which objects, so that isthmus apply --prune removes nothing else. A label gives no access,
// and no decision of the state depends on it.
type labelTable struct {
	byKey   cow.Map[string, *controlpb.Label] // by labelKey; the values are immutable
	bytesIn base.Counts                       // total size of each share's labels; derived from byKey
}

// Limits of labels. Changing a limit needs a new version of the log's rules.
const (
	maxLabelBytes         = 1 << 10
	maxLabelBytesOfShare  = 16 << 20
	maxLabelBytesOfAdmins = 64 << 20
	labelOverhead         = 64 // bytes added for each label, so that the limits on size also limit the number of labels
)

func labelKey(share, object string) string { return share + "/" + object }

func labelBytes(l *controlpb.Label) int {
	if l.GetFile() == "" {
		return 0
	}
	return labelOverhead + len(l.GetObject()) + len(l.GetInstance()) + len(l.GetFile())
}

// SetLabels sets and removes labels of one share. It makes all of these changes or none.
func (s *State) SetLabels(c *controlpb.Labels) base.Status {
	share, most := c.GetShare(), maxLabelBytesOfShare
	switch {
	case s.rules() < base.LabelRules:
		return base.Refuse(kafka.UnsupportedVersion, "a label %s", base.NeedsUpgrade)
	case share == "":
		most = maxLabelBytesOfAdmins
	case !s.HasShare(share):
		return noShareToSee(share)
	}
	used, seen := s.labels.bytesIn[share], map[string]bool{}
	for _, l := range c.GetLabels() {
		if seen[l.GetObject()] || labelBytes(l) > maxLabelBytes {
			return base.Refuse(kafka.InvalidRequest, "the label of %.80q is given twice, or has more than %d bytes", l.GetObject(), maxLabelBytes)
		}
		have, _ := s.labels.byKey.Get(labelKey(share, l.GetObject()))
		used, seen[l.GetObject()] = used+labelBytes(l)-labelBytes(have), true
	}
	if used > most {
		return base.Status{Code: kafka.PolicyViolation, Reason: limittext.Fixed(int64(most), "give the files a short label", "the labels would have %d bytes", used)}
	}
	for _, l := range c.GetLabels() {
		s.labels.set(share, proto.CloneOf(l))
	}
	return base.Status{}
}

func (t *labelTable) set(share string, l *controlpb.Label) {
	key := labelKey(share, l.GetObject())
	have, _ := t.byKey.Delete(key)
	if t.bytesIn.Add(share, labelBytes(l)-labelBytes(have)); l.GetFile() != "" {
		t.byKey.Set(key, l)
	}
}

// of yields the labels of a share. The table may change during the iteration.
func (t *labelTable) of(share string) iter.Seq[*controlpb.Label] {
	return func(yield func(*controlpb.Label) bool) {
		prefix := labelKey(share, "")
		for key, l := range base.Each(&t.byKey, prefix) {
			if !strings.HasPrefix(key, prefix) || !yield(l) {
				return
			}
		}
	}
}

// forgetShare deletes the labels of a share, so that the owners of a later share with the same name can't read them.
func (t *labelTable) forgetShare(share string) {
	for l := range t.of(share) {
		t.set(share, &controlpb.Label{Object: l.GetObject()})
	}
}

// ForgetGroup does nothing: a deleted group's labels may stay. They name it by an id that is never reused, and members of groups can't
// see labels.
func (*labelTable) ForgetGroup(string) {}

// Since, Snapshot and Read implement base.Part.
func (*labelTable) Since() uint64 { return 14 }

func (t *labelTable) Snapshot() func(*base.Encoder) {
	byKey := t.byKey.Copy()
	return func(e *base.Encoder) { base.WriteMessages(e, byKey, e.String) }
}

func (t *labelTable) Read(d *base.Decoder) {
	base.ReadMessages(d, &t.byKey, func() string { return d.String("label") })
	for key, l := range base.Each(&t.byKey, "") {
		share, _, _ := strings.Cut(key, "/")
		if key != labelKey(share, l.GetObject()) || l.GetFile() == "" {
			d.Fail("label %.140q is invalid", key)
			return
		}
		t.bytesIn.Add(share, labelBytes(l))
	}
}
