package clusterfile

import (
	"cmp"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Mirror is the field that makes a topic a mirror.
type Mirror struct {
	Place
	From      string  `yaml:"from,required" doc:"A topic of another share, or SOURCE/TOPIC at Kafka, with the name in the agents' --source. It can't change."`
	Group     string  `yaml:"group,required" doc:"The group whose agents copy. It needs grants to write the mirror, and to read a source in this cluster."`
	Freshness span    `yaml:"freshness" doc:"How long agents collect records for one object, 100ms to 1m. Default: 1s."`
	Retention period  `yaml:"retention" doc:"How long records stay after they were copied, unless the source deletes them earlier. A new mirror has the whole history for that long."`
	Filter    *Filter `yaml:"filter" doc:"Which records and fields pass. Default: all. A wider one needs apply --widen-filters."`
	Start     string  `yaml:"start" doc:"A date or time: the mirror gets only the records from then on, and a later one deletes records. end: from its creation on. Default: beginning, or the start that it has."`
}

func (m *Mirror) tidy() error {
	from := m.Origin()
	if strings.Contains(m.From, "/") {
		if err := schema.CheckRegistry(from.GetKafka()); err != nil {
			return m.Fault("from", err)
		}
	}
	if err := tidyStart(&m.Start); err != nil {
		return m.Fault("start", err)
	}
	trim(&m.Group)
	m.From, m.Freshness = mirroring.Name(from), cmp.Or(m.Freshness, span(mirroring.DefaultFreshness.Milliseconds()))
	return m.Fault("from", topic.CheckName(from.GetTopic()))
}

// Origin returns the parts of From.
func (m *Mirror) Origin() *mirrorpb.Source {
	if kafka, name, outside := strings.Cut(m.From, "/"); outside {
		return &mirrorpb.Source{Kafka: lower(kafka), Topic: strings.TrimSpace(name)}
	}
	return &mirrorpb.Source{Topic: strings.TrimSpace(m.From)}
}

// Inside reports whether there is a mirror, and its source is in the cluster. It then has that topic's schemas.
func (m *Mirror) Inside() bool { return m != nil && m.Origin().GetKafka() == "" }

// Settings converts the entry for the control plane.
func (m *Mirror) Settings() *mirrorpb.Settings {
	return &mirrorpb.Settings{Group: m.Group, FreshnessMs: int64(m.Freshness), RetentionMs: int64(m.Retention), Filter: m.Filter.Proto()}
}

// SetMirror makes the entry of a topic that of a mirror.
func (t *Topic) SetMirror(m *mirrorpb.Mirror) {
	s := m.GetSettings()
	t.Partitions, t.Config = nil, nil
	t.Mirror = &Mirror{From: mirroring.Name(m.GetSource()), Group: s.GetGroup(), Freshness: span(s.GetFreshnessMs()), Retention: period(s.GetRetentionMs())}
	if t.Mirror.Filter = filterOf(s.GetFilter()); m.GetStart() != 0 {
		t.Mirror.Start = StartOf(time.UnixMilli(m.GetStart()))
	}
}

// checkMirror refuses the fields about which a mirror's source decides.
func (t *Topic) checkMirror() error {
	switch {
	case t.Mirror == nil:
	case t.Share == "":
		return t.Faultf("share", "a mirror needs this field, because all readers of its share get its records")
	case t.Partitions != nil || len(t.Config) > 0:
		return t.Faultf("mirror", "a mirror has the partitions and the config of its source: remove these fields")
	case t.Contract != nil && *t.Contract:
		return t.Faultf("contract", "a mirror can refuse no record: give its source the contract")
	case t.Mirror.Inside() && (t.KeySchema != nil || t.ValueSchema != nil || t.SchemaSettings != SchemaSettings{Contract: t.Contract, ListFields: t.ListFields}):
		return t.Faultf("mirror", "a mirror has the schemas and the registry of its source: write them there")
	}
	return nil
}
