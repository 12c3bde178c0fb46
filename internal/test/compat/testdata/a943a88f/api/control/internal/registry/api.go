package registry

import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import base "github.com/isthmusdata/isthmus/control/internal/base"
import mirrorpb "github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
import schema "github.com/isthmusdata/isthmus/internal/schema"
import schemapb "github.com/isthmusdata/isthmus/internal/schema/schemapb"
import topic "github.com/isthmusdata/isthmus/internal/topic"

type Action uint8

type Break struct {
	*controlpb.SchemaBreak
	Topic *topic.Topic
}

type Caller interface {
	Finds(t *topic.Topic) bool
	Follows(t *topic.Topic) bool
	Group() string
	May(a Action, t *topic.Topic) error
	Owners(t *topic.Topic) []string
	Sees(t *topic.Topic) bool
	SeesUse(group string, t *topic.Topic) bool
	Unasked(t *topic.Topic) bool
	Until(t *topic.Topic) int64
}

type Described struct {
	*controlpb.TopicSchemas
	LatestText *Text
	Filters    []*mirrorpb.Filter
}

type Notes struct {
	_ func() // unexported fields, which can't be compared
}

type Registry struct {
	_ func() // unexported fields, which can't be compared
}

func (*Registry) Unread(visited func(entries int)) (all []Unread)                          { panic(0) }
func (*Registry) Selecting(t *topic.Topic) (all []*mirrorpb.Filter)                        { panic(0) }
func (*Registry) Refilter(id topic.ID, emptied bool)                                       { panic(0) }
func (*Registry) UseRegistry(t *topic.Topic, name string, group string)                    { panic(0) }
func (*Registry) Inherit(t *topic.Topic, source topic.ID, group string, follows bool) bool { panic(0) }
func (*Registry) InheritFor(n *Notes, row int, noted bool, t *topic.Topic, source topic.ID, group string) bool {
	panic(0)
}
func (*Registry) GroupOf(registry string) (group string, exists bool) { panic(0) }
func (*Registry) Lacking(t topic.ID) []*controlpb.WantedSchema        { panic(0) }
func (*Registry) Latest(id topic.ID) int32                            { panic(0) }
func (*Registry) Words(id topic.ID) string                            { panic(0) }
func (*Registry) Size() (texts int, bytes int64)                      { panic(0) }
func (*Registry) InUse() bool                                         { panic(0) }
func (*Registry) Of(id topic.ID) *controlpb.TopicSchemas              { panic(0) }
func (*Registry) ForgetTopic(id topic.ID)                             { panic(0) }
func (*Registry) ForgetGroup(group string)                            { panic(0) }
func (*Registry) Since() uint64                                       { panic(0) }
func (*Registry) Snapshot() func(*base.Encoder)                       { panic(0) }
func (*Registry) Read(d *base.Decoder)                                { panic(0) }
func (*Registry) For(who Caller, visited func(entries int)) View      { panic(0) }

type Submission struct {
	TopicID   []byte
	Key       bool
	Level     schema.Level
	Normalize bool
	Contract  bool
	Versions  []Version
	Only      *Version
	Had       []*Text
	Named     []Version
	Denied    error
	Basis     []byte
	Shared    func(normal []byte) ([]Version, error)
}

type Text struct {
	Stored *controlpb.StoredSchema
	_      func() // unexported fields, which can't be compared
}

func (*Text) ID() int32                { panic(0) }
func (*Text) GUID() schema.GUID        { panic(0) }
func (*Text) All() []*Text             { panic(0) }
func (*Text) Bundle() *schemapb.Bundle { panic(0) }

type Unread struct {
	Topic  *topic.Topic
	Key    bool
	Text   *Text
	Before []*Text
}

type Version struct {
	Number  int32
	Deleted bool
	Text    *Text
}

type View struct {
	_ func() // unexported fields, which can't be compared
}

func (View) Breaks(now int64) (all []Break) { panic(0) }
func (View) Prepare(c *controlpb.SchemasCommand, by *controlpb.Author) (execute func(), err error) {
	panic(0)
}
func (View) ToCopy(registry string, all bool) (topics []*controlpb.TopicSchemas)        { panic(0) }
func (View) Copied(f func(*topic.Topic, *controlpb.TopicSchemas))                       { panic(0) }
func (View) Find(q *controlpb.FindSchemaRequest) (*controlpb.FindSchemaResponse, error) { panic(0) }
func (View) Subjects(q *controlpb.ListSubjectsRequest) (*controlpb.ListSubjectsResponse, error) {
	panic(0)
}
func (View) Topics(q *controlpb.ListTopicSchemasRequest, now int64) (page []Described, more bool, err error) {
	panic(0)
}
func (View) Submission(q *controlpb.SubmitSchemaRequest) (*Submission, error) { panic(0) }
func (View) Submitted(q *controlpb.SubmitSchemaRequest, guid schema.GUID, answer *controlpb.SubmitSchemaResponse) error {
	panic(0)
}
func (View) Give(n *Notes, row int, t *topic.Topic) bool                              { panic(0) }
func (View) Shared(q *controlpb.SubmitSchemaRequest, normal []byte) (found []Version) { panic(0) }
func (View) SubjectCommand(q *controlpb.ChangeSubjectRequest) (_ *controlpb.SchemasCommand, deleted []int32, err error) {
	panic(0)
}
func (View) Topic(name string) (*topic.Topic, error) { panic(0) }
