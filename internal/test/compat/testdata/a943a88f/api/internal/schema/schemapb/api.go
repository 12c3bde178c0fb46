package schemapb

import protoreflect "google.golang.org/protobuf/reflect/protoreflect"

type Bundle struct {
	Schema  *Schema
	Imports []*Schema
	_       func() // unexported fields, which can't be compared
}

func (*Bundle) Reset()                             { panic(0) }
func (*Bundle) String() string                     { panic(0) }
func (*Bundle) ProtoMessage()                      { panic(0) }
func (*Bundle) ProtoReflect() protoreflect.Message { panic(0) }
func (*Bundle) Descriptor() ([]byte, []int)        { panic(0) }
func (*Bundle) GetSchema() *Schema                 { panic(0) }
func (*Bundle) GetImports() []*Schema              { panic(0) }

type Field struct {
	Path   string
	Type   string
	Number int32
	Doc    string
	_      func() // unexported fields, which can't be compared
}

func (*Field) Reset()                             { panic(0) }
func (*Field) String() string                     { panic(0) }
func (*Field) ProtoMessage()                      { panic(0) }
func (*Field) ProtoReflect() protoreflect.Message { panic(0) }
func (*Field) Descriptor() ([]byte, []int)        { panic(0) }
func (*Field) GetPath() string                    { panic(0) }
func (*Field) GetType() string                    { panic(0) }
func (*Field) GetNumber() int32                   { panic(0) }
func (*Field) GetDoc() string                     { panic(0) }

type Noted struct {
	Rows  []uint32
	Key   bool
	Ids   []uint32
	Guids [][]byte
	_     func() // unexported fields, which can't be compared
}

func (*Noted) Reset()                             { panic(0) }
func (*Noted) String() string                     { panic(0) }
func (*Noted) ProtoMessage()                      { panic(0) }
func (*Noted) ProtoReflect() protoreflect.Message { panic(0) }
func (*Noted) Descriptor() ([]byte, []int)        { panic(0) }
func (*Noted) GetRows() []uint32                  { panic(0) }
func (*Noted) GetKey() bool                       { panic(0) }
func (*Noted) GetIds() []uint32                   { panic(0) }
func (*Noted) GetGuids() [][]byte                 { panic(0) }

type Reference struct {
	Name    string
	Id      int32
	Subject string
	Version int32
	Topic   string
	_       func() // unexported fields, which can't be compared
}

func (*Reference) Reset()                             { panic(0) }
func (*Reference) String() string                     { panic(0) }
func (*Reference) ProtoMessage()                      { panic(0) }
func (*Reference) ProtoReflect() protoreflect.Message { panic(0) }
func (*Reference) Descriptor() ([]byte, []int)        { panic(0) }
func (*Reference) GetName() string                    { panic(0) }
func (*Reference) GetId() int32                       { panic(0) }
func (*Reference) GetSubject() string                 { panic(0) }
func (*Reference) GetVersion() int32                  { panic(0) }
func (*Reference) GetTopic() string                   { panic(0) }

type Schema struct {
	Id         int32
	Guid       []byte
	Type       string
	Text       string
	References []*Reference
	Metadata   string
	RuleSet    string
	_          func() // unexported fields, which can't be compared
}

func (*Schema) Reset()                             { panic(0) }
func (*Schema) String() string                     { panic(0) }
func (*Schema) ProtoMessage()                      { panic(0) }
func (*Schema) ProtoReflect() protoreflect.Message { panic(0) }
func (*Schema) Descriptor() ([]byte, []int)        { panic(0) }
func (*Schema) GetId() int32                       { panic(0) }
func (*Schema) GetGuid() []byte                    { panic(0) }
func (*Schema) GetType() string                    { panic(0) }
func (*Schema) GetText() string                    { panic(0) }
func (*Schema) GetReferences() []*Reference        { panic(0) }
func (*Schema) GetMetadata() string                { panic(0) }
func (*Schema) GetRuleSet() string                 { panic(0) }
