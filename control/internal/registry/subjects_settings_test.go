package registry

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// shop is a world with the topic orders, whose subject has the level FULL and one version. The caller may do everything.
type shop struct {
	world
	rules  uint32
	owners []string
	orders topic.Topic
	view   View
	visits int
	mirror bool // orders is a mirror of a topic in this cluster
}

func (s *shop) Rules() uint32                { return s.rules }
func (s *shop) Owners(*topic.Topic) []string { return s.owners }
func (s *shop) Topic(name string) *topic.Topic {
	return map[string]*topic.Topic{"orders": &s.orders}[name]
}
func (s *shop) TopicWithID(topic.ID) *topic.Topic { return &s.orders }
func (*shop) May(Action, *topic.Topic) error      { return nil }

func (*shop) Changed(*topic.Topic) {}

func (s *shop) Mirrored(topic.ID) (mirror, inherits bool) { return s.mirror, s.mirror }

func newShop(rules uint32, owners ...string) *shop {
	s := &shop{rules: rules, owners: owners, orders: topic.Topic{Name: "orders", ID: topic.ID{1}}}
	r := New(s)
	id := r.store(newText(&controlpb.StoredSchema{Schema: &schemapb.Schema{Guid: make([]byte, 16)}}, nil)).ID()
	r.setSubject(topicHolder(s.orders.ID), &controlpb.Subject{Name: "-value", Level: "FULL", Versions: []*controlpb.SubjectVersion{{Version: 1, Id: id}}})
	s.view = r.For(s, func(n int) { s.visits += n })
	return s
}

func (s *shop) change(q *controlpb.ChangeSubjectRequest) error {
	q.Subject = "orders-value"
	execute, err := s.view.Prepare(&controlpb.SchemasCommand{TopicId: s.orders.ID[:], Op: &controlpb.SchemasCommand_Change{Change: q}}, nil)
	if execute != nil {
		execute()
	}
	return err
}

func TestI4NewSettingsNeedTheirRules(t *testing.T) {
	for _, q := range []*controlpb.ChangeSubjectRequest{
		{Change: &controlpb.ChangeSubjectRequest_ReadWrite{ReadWrite: true}}, {Change: &controlpb.ChangeSubjectRequest_ReadWrite{}},
		{Change: &controlpb.ChangeSubjectRequest_Config{Config: &controlpb.SubjectConfig{}}},
	} {
		before, after := newShop(base.RegistryRules-1).change(q), newShop(base.RegistryRules).change(q)
		if schema.CodeOf(before) != schema.Unsupported || after != nil {
			t.Errorf("%v: %v, and then %v", q, before, after)
		}
	}
}

func TestI4ForgettingMissingSchemasNeedsItsRules(t *testing.T) {
	for rules, left := range map[uint32]int{base.RegistryRules - 1: 2, base.RegistryRules: 1} {
		s := newShop(rules)
		s.view.r.setTopic(&controlpb.TopicSchemas{TopicId: s.orders.ID[:], Registry: "corp", Wanted: []*controlpb.WantedSchema{{Id: 1, Missing: true}, {Id: 2}}})
		alter := &controlpb.SchemasCommand_Alter{Alter: &controlpb.AlterTopicSchemasRequest{ForgetMissing: true}}
		execute, err := s.view.Prepare(&controlpb.SchemasCommand{TopicId: s.orders.ID[:], Op: alter}, nil)
		if execute != nil {
			execute()
		}
		if wanted := s.view.r.Of(s.orders.ID).GetWanted(); len(wanted) != left || wanted[left-1].GetId() != 2 || (err == nil) != (left == 1) {
			t.Errorf("rules %d: %v, %v", rules, wanted, err)
		}
	}
}

func TestAMirrorForgetsMissingSchemasOnlyWithItsSource(t *testing.T) {
	s := newShop(base.RegistryRules)
	s.mirror = true
	alter := &controlpb.SchemasCommand_Alter{Alter: &controlpb.AlterTopicSchemasRequest{ForgetMissing: true}}
	if _, err := s.view.Prepare(&controlpb.SchemasCommand{TopicId: s.orders.ID[:], Op: alter}, nil); schema.CodeOf(err) != schema.NotPermitted {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestWhichDeletionDropsALevel(t *testing.T) {
	for name, c := range map[string]struct {
		*shop
		soft, permanent string
	}{
		"older rules": {newShop(base.RegistryRules - 1), "", ""},
		"the owner":   {newShop(base.RegistryRules), "FULL", ""},
		"a partner":   {newShop(base.RegistryRules, "owner"), "FULL", "FULL"},
	} {
		for i, want := range []string{c.soft, c.permanent} {
			err := c.change(&controlpb.ChangeSubjectRequest{Change: &controlpb.ChangeSubjectRequest_DeleteVersion{}, Permanent: i == 1})
			if got := c.view.resolve("orders-value").subject.GetLevel(); err != nil || got != want {
				t.Errorf("%s, deletion %d: the level is %q, %v", name, i, got, err)
			}
		}
	}
}

func TestI10ASharedLookupReportsWhatItScans(t *testing.T) {
	s := newShop(base.RegistryRules)
	x := &controlpb.TopicSchemas{TopicId: s.orders.ID[:]}
	for i := range int32(100) {
		x.Schemas = append(x.Schemas, &controlpb.TopicSchema{Id: schema.FirstID, OutsideId: 1 + i})
	}
	s.view.r.setTopic(x)
	if found := s.view.Shared(&controlpb.SubmitSchemaRequest{Subject: "Order", Shared: true, Deleted: true}, nil); len(found) != 1 || s.visits < 100 {
		t.Errorf("it finds %v, and reports %d entries", found, s.visits)
	}
}

func TestAPartnerCantTradeTheOwnersLevelForTheDefault(t *testing.T) {
	for _, c := range []struct {
		byDefault, set string
		code           schema.Code
		want           schema.Level
	}{
		{"BACKWARD_TRANSITIVE", "FULL", 0, "FULL"},
		{"FULL", "", schema.NotPermitted, "FORWARD"},
	} {
		s := newShop(base.RegistryRules)
		level := func(l string) error {
			return s.change(&controlpb.ChangeSubjectRequest{Change: &controlpb.ChangeSubjectRequest_Level{Level: l}})
		}
		s.view.r.setSubject(groupHolder("owner"), &controlpb.Subject{Level: c.byDefault})
		if err := level("FORWARD"); err != nil {
			t.Fatal(err)
		}
		s.owners = []string{"owner"}
		if err, got := level(c.set), s.view.level(s.view.resolve("orders-value")); schema.CodeOf(err) != c.code || got != c.want {
			t.Errorf("%+v: the level is %s, %v", c, got, err)
		}
	}
}
