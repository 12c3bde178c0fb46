package registryapi

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// document is a schema as the API writes it.
type document struct {
	Subject    string          `json:"subject,omitempty"`
	Version    int32           `json:"version,omitempty"`
	ID         int32           `json:"id,omitempty"`
	GUID       string          `json:"guid,omitempty"`
	Type       string          `json:"schemaType,omitempty"` // empty: Avro
	References []reference     `json:"references,omitempty"`
	Metadata   json.RawMessage `json:"metadata,omitempty"`
	RuleSet    json.RawMessage `json:"ruleSet,omitempty"`
	Schema     string          `json:"schema,omitempty"`
	Deleted    bool            `json:"deleted,omitempty"`
}

type reference struct {
	Name    string `json:"name"`
	Subject string `json:"subject"`
	Version int32  `json:"version"`
}

// version is one version of a subject.
type version struct {
	*controlpb.SubjectVersion
	subject *controlpb.Subject
}

// onlyVersion returns the version that an answer is about.
func onlyVersion(s *controlpb.Subject) version {
	if len(s.GetVersions()) == 0 {
		return version{subject: s}
	}
	return version{s.GetVersions()[0], s}
}

// idOf returns the id that a version has under the request's path.
func (r *request) idOf(v version) int32 {
	if r.registry != "" && v.subject.GetRegistry() == r.registry && v.GetOutsideId() != 0 {
		return v.GetOutsideId()
	}
	return v.GetId()
}

// document describes a schema, as a version of a subject unless v is zero.
func (r *request) document(b *schemapb.Bundle, v version) (d document, err error) {
	s := b.GetSchema()
	d = document{
		Subject: v.subject.GetName(), Version: v.GetVersion(), ID: r.idOf(v), GUID: guidText(s.GetGuid()), Deleted: v.GetDeleted(),
		Metadata: []byte(s.GetMetadata()), RuleSet: []byte(s.GetRuleSet()), Schema: s.GetText(),
	}
	if s.GetType() != schema.Avro {
		d.Type = s.GetType()
	}
	for _, to := range s.GetReferences() {
		shown := reference{to.GetName(), to.GetSubject(), to.GetVersion()}
		if !r.sees(topicOf(shown.Subject)) {
			shown.Subject, shown.Version = schema.IDSubject(to.GetId()), 1
		}
		d.References = append(d.References, shown)
	}
	if d.Type == schema.Protobuf && strings.EqualFold(r.query.Get("format"), "serialized") {
		d.Schema, err = r.serialized(b)
	}
	return d, err
}

// serialized returns a Protobuf schema as a descriptor in base64.
func (r *request) serialized(b *schemapb.Bundle) (string, error) {
	key := "serialized" + string(b.GetSchema().GetGuid())
	if known, _ := r.cache.get(key, time.Time{}); known != nil { // without waiting for another account's large schema
		return known.(*schemapb.Schema).GetText(), nil
	}
	leave, err := r.turns.Enter(fair.With(r.ctx, "parse"), 1)
	if err != nil {
		return "", errBusy
	}
	defer leave()
	if known, _ := r.cache.get(key, time.Time{}); known != nil {
		return known.(*schemapb.Schema).GetText(), nil
	}
	parsed, err := formats.Parse(b)
	if err != nil {
		return "", err
	}
	text, err := parsed.Serialized()
	if err == nil {
		r.cache.put(key, newEntry(&schemapb.Schema{Text: text}, "", time.Now()))
	}
	return text, err
}

var errBusy = &schema.Error{Code: schema.NotYet, Message: "the agent is busy with other requests of this kind: try again"}

func guidText(g []byte) string {
	if len(g) != len(schema.GUID{}) {
		return ""
	}
	return schema.NewTag(0, g).String()
}

// onlyText answers with the text of another handler's document.
func onlyText(whole handler) handler {
	return func(r *request) (any, error) {
		d, err := whole(r)
		if err != nil {
			return nil, err
		}
		return bareText(d.(document).Schema), nil
	}
}
