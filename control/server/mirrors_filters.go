package server

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Only the leader parses filters. A later version may parse them differently, and must still replay the log to the same state (I4).

// admitFilter says why the filter of a change is refused, which the state has checked otherwise. It binds an alteration to the settings
// that it has compared it with.
func admitFilter(st *control.State, r *controlpb.ChangeMirrorRequest) error {
	if q := r.GetCreate(); q.GetSettings().GetFilter() != nil {
		_, err := parseFilter(q.GetSettings().GetFilter(), sourceIsCompacted(st, q))
		return err
	}
	q := r.GetAlter()
	if q == nil {
		return nil
	}
	t, _ := st.TopicByName(q.GetTopic())
	q.Was = st.MirrorOf(t.ID).GetSettings()
	was, next, compacted := q.GetWas().GetFilter(), q.GetSettings().GetFilter(), t.Config.Cleanup.Keyed()
	if proto.Equal(was, next) {
		return nil
	}
	_, err := parseFilter(next, compacted)
	return err
}

func sourceIsCompacted(st *control.State, q *controlpb.CreateMirror) bool {
	if q.GetKafka() == "" {
		source, _ := st.TopicByName(q.GetSource())
		return source.Config.Cleanup.Keyed()
	}
	return slices.ContainsFunc(q.GetSeen().GetTopics(), func(t *mirrorpb.SourceTopic) bool {
		if t.GetName() != q.GetSource() {
			return false
		}
		config, err := topic.ParseConfig(t.GetConfig())
		return err != nil || config.Cleanup.Keyed()
	})
}

var keyPart = filter.Part{Key: true}

func parseFilter(f *mirrorpb.Filter, compacted bool) (*filter.Rules, error) {
	rules, err := filter.Parse(f)
	switch err = cmp.Or(err, filter.CheckLists(f)); {
	case err != nil:
		return nil, err
	case filter.CoversHash(f):
		return nil, filter.ErrCoversHash
	case rules.Shows(keyPart) != registry.ShowsKey(f):
		return nil, errors.New("keep: write the key as @key")
	case rules.Hashes() && f.GetSecretFingerprint() == "":
		return nil, errors.New("hash: it needs the fingerprint of the agents' secret: add the section filters to a file of their --source")
	case !validFingerprint(f.GetSecretFingerprint()):
		return nil, fmt.Errorf("hash: %.40q is not the fingerprint of a secret, which has %d hex digits", f.GetSecretFingerprint(), fingerprintDigits)
	case compacted:
		return rules, rules.SuitCompaction()
	}
	return rules, nil
}

const fingerprintDigits = 16

// validFingerprint also accepts the empty one, which stands for no secret.
func validFingerprint(text string) bool {
	if len(text) != fingerprintDigits {
		return text == ""
	}
	raw, err := hex.DecodeString(text)
	return err == nil && hex.EncodeToString(raw) == text
}

// mayUseGroup reports whether a group has agreed to work in a share that the person owns. Any owner can give any group a grant.
func mayUseGroup(st *control.State, r access.Rights, group string) bool {
	return slices.ContainsFunc(r.Own, func(share string) bool {
		return st.UsesOwnShare(access.Rights{Own: []string{share}}, group) && !st.IsUnasked(group, share)
	})
}
