package registryapi

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/schema"
)

const (
	readOnly, readWrite = "READONLY", "READWRITE"

	noImport = "there is no mode IMPORT. To keep the ids of another registry, see docs/use/registry.md#outside-registries"
)

// settings reads the group's defaults, and the subject if the path names one. A hidden subject has no settings, like a missing one.
func (r *request) settings() (defaults *controlpb.ListSubjectsResponse, _ *controlpb.Subject, err error) {
	if r.subject != "" {
		got, err := r.list(&controlpb.ListSubjectsRequest{Name: r.subject}, func(a *controlpb.ListSubjectsResponse) bool {
			s := a.GetSubjects()[0]
			return len(s.GetVersions()) > 0 || hasConfig(s)
		})
		if err == nil {
			return got, got.GetSubjects()[0], nil
		}
		if schema.CodeOf(err) != schema.NoSubject {
			return nil, nil, err
		}
	}
	defaults, err = r.list(&controlpb.ListSubjectsRequest{DefaultsOnly: true}, nil)
	return defaults, nil, err
}

func (r *request) level() (any, error) {
	defaults, s, err := r.settings()
	if err == nil && r.subject != "" && !hasConfig(s) && !r.flag("defaultToGlobal") {
		err = schema.Errorf(noLevel, "Subject '%s' has no compatibility level of its own.", r.subject)
	}
	return levelOf(defaults, s), err
}

func hasConfig(s *controlpb.Subject) bool {
	return s != nil && (s.GetLevel() != "" || s.Normalize != nil)
}

func levelOf(defaults *controlpb.ListSubjectsResponse, s *controlpb.Subject) object {
	config := object{"compatibilityLevel": cmp.Or(s.GetLevel(), defaults.GetDefaultLevel(), string(schema.DefaultLevel))}
	if s != nil && s.Normalize != nil {
		config["normalize"] = s.GetNormalize()
	} else if defaults != nil && defaults.DefaultNormalize != nil {
		config["normalize"] = defaults.GetDefaultNormalize()
	}
	return config
}

func (r *request) setLevel() (any, error) {
	var body struct {
		Compatibility                                                      *string
		Normalize                                                          *bool
		Alias, CompatibilityGroup, CompatibilityLevel                      string
		ValidateFields, ValidateRules                                      bool
		DefaultMetadata, OverrideMetadata, DefaultRuleSet, OverrideRuleSet json.RawMessage
	}
	if err := r.decode(&body); err != nil {
		return nil, err
	}
	others := cmp.Or(body.Alias, body.CompatibilityGroup, compact(body.DefaultMetadata), compact(body.OverrideMetadata), compact(body.DefaultRuleSet), compact(body.OverrideRuleSet))
	if others != "" || body.ValidateFields || body.ValidateRules {
		return nil, schema.Errorf(schema.Unprocessable, `this registry has only the settings "compatibility" and "normalize": leave out the others`)
	}
	config, answer := &controlpb.SubjectConfig{Normalize: body.Normalize}, object{}
	if body.Compatibility != nil {
		level, err := schema.ParseLevel(*body.Compatibility)
		if err != nil {
			return nil, err
		}
		config.Level, answer["compatibility"] = string(level), level
	}
	if body.Normalize != nil {
		answer["normalize"] = *body.Normalize
	}
	if len(answer) == 0 && body.CompatibilityLevel != "" {
		return nil, schema.Errorf(schema.InvalidLevel, `send the level as "compatibility": only answers call it "compatibilityLevel"`)
	} else if len(answer) == 0 {
		return answer, r.mayChange(acl.Write)
	}
	_, err := r.change(acl.Write, &controlpb.ChangeSubjectRequest{Change: &controlpb.ChangeSubjectRequest_Config{Config: config}})
	return answer, err
}

// resetLevel answers with the level before, and resetMode with the mode.
func (r *request) resetLevel() (any, error) {
	defaults, s, err := r.settings()
	if err == nil {
		reset := &controlpb.ChangeSubjectRequest_Config{Config: &controlpb.SubjectConfig{}}
		_, err = r.change(acl.Write, &controlpb.ChangeSubjectRequest{Change: reset})
	}
	return levelOf(defaults, s), err
}

func (r *request) mode() (any, error) {
	defaults, s, err := r.settings()
	if s.GetReadOnly() || defaults.GetDefaultReadOnly() {
		return object{"mode": readOnly}, err
	}
	return object{"mode": readWrite}, err
}

func (r *request) setMode() (any, error) {
	var body struct{ Mode string }
	if err := r.decode(&body); err != nil {
		return nil, err
	}
	switch mode := strings.ToUpper(strings.TrimSpace(body.Mode)); mode {
	case readOnly:
		_, err := r.change(acl.Delete, &controlpb.ChangeSubjectRequest{Change: &controlpb.ChangeSubjectRequest_ReadOnly{ReadOnly: true}})
		return object{"mode": mode}, err
	case readWrite:
		_, err := r.change(acl.Delete, &controlpb.ChangeSubjectRequest{Change: &controlpb.ChangeSubjectRequest_ReadWrite{ReadWrite: true}})
		return object{"mode": mode}, err
	case "IMPORT":
		return nil, schema.Errorf(invalidMode, noImport)
	}
	return nil, schema.Errorf(invalidMode, "%.80q is no mode: use %s or %s", body.Mode, readWrite, readOnly)
}

func (r *request) resetMode() (any, error) {
	before, err := r.mode()
	if err == nil {
		_, err = r.change(acl.Delete, &controlpb.ChangeSubjectRequest{Change: &controlpb.ChangeSubjectRequest_ReadOnly{}})
	}
	return before, err
}
