package reconcile

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/internal/mirroring"
)

// The same files give a cluster and its standby their access. Their topics differ: the standby has mirrors until it fails over. That must
// not keep a revocation from the standby, or a grant from it during an outage.

// forStandby returns the files with the cluster's own settings for topics whose entries describe the other side of a failover.
func (p *Plan) forStandby(file *clusterfile.File) *clusterfile.File {
	adapted := *file
	adapted.Topics = slices.Clone(file.Topics)
	var mirrored, failedOver []string
	for i := range adapted.Topics {
		t := &adapted.Topics[i]
		have, exists := p.cluster.objects[id{topicKind, t.Name}].(*topicObject)
		switch m, former := p.cluster.mirrors.byTopic[t.Name], p.cluster.mirrors.failedOver[t.Name]; {
		case !exists && t.Mirror == nil:
			p.warnOfPattern(t)
		case !exists:
		case t.Mirror == nil && mirrortext.CanFailOver(m):
			t.SetMirror(m)
			t.Share, t.KeySchema, t.ValueSchema = cmp.Or(t.Share, have.Share), nil, nil
			t.SchemaSettings = clusterfile.SchemaSettings{ListFields: t.ListFields}
			mirrored = append(mirrored, t.Name)
		case t.Mirror != nil && former != nil && t.Mirror.From == mirroring.Name(former.GetSource()):
			t.Mirror, t.Partitions, t.Config, t.Overrides = nil, have.Partitions, have.Config, have.Overrides
			failedOver = append(failedOver, t.Name)
		}
	}
	if len(mirrored) > 0 {
		p.warn(fmt.Errorf("these topics are mirrors here, so their partitions, configs, contracts and schemas in the files aren't applied: %s", words.Some(mirrored)))
	}
	if len(failedOver) > 0 {
		p.warn(fmt.Errorf("these mirrors have failed over, and stay as they are: %s. Take their new entries from isthmus export within a week", words.Some(failedOver)))
	}
	return &adapted
}

// warnOfPattern warns of a new topic that takes the name of a future mirror. It may be meant, as in a migration.
func (p *Plan) warnOfPattern(t *clusterfile.Topic) {
	for _, f := range p.cluster.Mirrors.GetFollowed() {
		if x := mirroring.PatternOf(f.GetSource(), t.Name); x.GetName() == "*" && (x.GetCreates() || f.GetSource().GetOffsets()) {
			p.warn(t.Faultf("", "this creates an ordinary topic, so %s/%s can't get a mirror with that name. In a standby, create the mirror first",
				f.GetSource().GetKafka(), t.Name))
			return
		}
	}
}
