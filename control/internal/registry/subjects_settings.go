package registry

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// defaults returns the settings that a subject has unless it has its own, or nil. A partner gets those of the topic's owner.
func (v View) defaults(p place) (_ *controlpb.Subject, partner bool) {
	if p.topic != nil && v.r.host.Rules() >= base.RegistryRules {
		for _, owner := range v.who.Owners(p.topic) {
			if s, ok := v.r.subjects.Get(groupHolder(owner)); ok {
				return s, true
			}
			partner = true
		}
	}
	if partner {
		return nil, true
	}
	return v.own("").subject, false
}

func (v View) level(p place) schema.Level {
	defaults, _ := v.defaults(p)
	own, byDefault := schema.Level(p.subject.GetLevel()), cmp.Or(schema.Level(defaults.GetLevel()), schema.DefaultLevel)
	if own == "" || (p.subject.GetPartnersLevel() && !own.Covers(byDefault)) {
		return byDefault
	}
	return own
}

func (v View) normalizes(p place) bool {
	if p.subject != nil && p.subject.Normalize != nil {
		return p.subject.GetNormalize()
	}
	defaults, _ := v.defaults(p)
	return defaults.GetNormalize()
}

// writable refuses changes of a subject in read-only mode. A partner's own default still guards its own clients.
func (v View) writable(p place) error {
	defaults, _ := v.defaults(p)
	byDefault := defaults.GetReadOnly() || v.own("").subject.GetReadOnly()
	if p.subject.GetReadOnly() || (byDefault && !p.subject.GetReadWrite()) {
		return schema.Errorf(schema.NotPermitted, "Subject %s is in read-only mode", p.name)
	}
	return nil
}

func hasSettings(s *controlpb.Subject) bool {
	return s.GetLevel() != "" || s.GetReadOnly() || s.GetReadWrite() || (s != nil && s.Normalize != nil)
}

func dropSettings(s *controlpb.Subject) {
	s.Level, s.PartnersLevel, s.ReadOnly, s.ReadWrite, s.Normalize = "", false, false, false, nil
}

func (c change) changeSubject(q *controlpb.ChangeSubjectRequest) (func(), error) {
	action := Delete
	if _, ok := q.GetChange().(*controlpb.ChangeSubjectRequest_Level); ok || q.GetConfig() != nil {
		action = Write
	}
	p, err := c.placeFor(q.GetSubject(), action)
	if err != nil {
		return nil, err
	}
	if _, ok := q.GetChange().(*controlpb.ChangeSubjectRequest_DeleteVersion); ok {
		return c.deleteVersions(p, q)
	}
	_, readWrite := q.GetChange().(*controlpb.ChangeSubjectRequest_ReadWrite) // also if it is false: older nodes would refuse the command
	if (q.GetConfig() != nil || readWrite) && c.r.host.Rules() < base.RegistryRules {
		return nil, schema.Errorf(schema.Unsupported, "this setting %s", base.NeedsUpgrade)
	}
	next := p
	next.subject = editSubject(p.subject, p.stored, c.payer)
	what, err := set(next.subject, q)
	if err == nil && action == Write {
		err = c.writable(p)
	}
	if err != nil {
		return nil, err
	}
	_, partner := c.defaults(p)
	owners := p.subject.GetLevel() != "" && !p.subject.GetPartnersLevel() // the default, which may ask for less, must not replace such a level
	if q.GetLevel() != "" || q.GetConfig().GetLevel() != "" || next.subject.GetLevel() == "" {
		next.subject.PartnersLevel = partner && next.subject.GetLevel() != "" && !owners
	}
	changes := !proto.Equal(next.subject, editSubject(p.subject, p.stored, c.payer))
	weakens := !cmp.Or(schema.Level(next.subject.GetLevel()), c.level(next)).Covers(c.level(p)) || (owners && next.subject.GetLevel() == "")
	if partner && (weakens || (changes && action == Delete) || c.normalizes(next) != c.normalizes(p)) {
		return nil, schema.Errorf(schema.NotPermitted, "topic %s belongs to another group, so this group can only make its level stricter: ask its owner", p.topic.Name)
	}
	if !changes {
		return nil, nil
	}
	if err := c.r.room(c.payer, p.newCost()); err != nil {
		return nil, err
	}
	return func() {
		c.r.setSubject(p.holder, next.subject)
		c.record("alter subject %q: %s", p.name, what)
	}, nil
}

// set changes the settings of a subject, and describes the change for the audit.
func set(s *controlpb.Subject, q *controlpb.ChangeSubjectRequest) (what string, _ error) {
	typed := cmp.Or(q.GetLevel(), q.GetConfig().GetLevel())
	level, err := schema.ParseLevel(typed)
	if err != nil && typed != "" {
		return "", err
	}
	switch q.GetChange().(type) {
	case *controlpb.ChangeSubjectRequest_ReadOnly, *controlpb.ChangeSubjectRequest_ReadWrite:
		s.ReadOnly, s.ReadWrite = q.GetReadOnly(), q.GetReadWrite() && s.GetName() != ""
		if s.GetReadWrite() {
			return "read-write, whatever the default", nil
		}
		return fmt.Sprintf("read-only %t", s.GetReadOnly()), nil
	case *controlpb.ChangeSubjectRequest_Level:
		s.Level = string(level)
	case *controlpb.ChangeSubjectRequest_Config:
		if normalize := q.GetConfig().Normalize; normalize != nil {
			s.Normalize, what = normalize, fmt.Sprintf(", normalize %t", *normalize)
		} else if level == "" {
			s.Level, s.Normalize, what = "", nil, ", normalize default"
		}
		s.Level = cmp.Or(string(level), s.GetLevel())
	default:
		return "", errMalformed
	}
	return "compatibility " + cmp.Or(s.GetLevel(), "default") + what, nil
}
