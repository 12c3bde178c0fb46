package control

import (
	"fmt"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Check returns an *UnknownError if this version does not understand a command completely. Apply may only get
// commands that Check accepts.
func Check(c *controlpb.Command) error {
	switch op := c.GetOp().(type) {
	case nil:
		return &UnknownError{"a command of an unknown kind"}
	case *controlpb.Command_Commit: // commits are the most frequent commands, so check them without a walk over their fields
		unknown := len(c.ProtoReflect().GetUnknown()) + len(op.Commit.ProtoReflect().GetUnknown())
		for _, list := range op.Commit.GetSchemas() {
			unknown += len(list.ProtoReflect().GetUnknown())
		}
		for _, span := range op.Commit.GetSpans() {
			unknown += len(span.ProtoReflect().GetUnknown()) + len(span.GetMisfits().ProtoReflect().GetUnknown()) + len(span.GetCounts().ProtoReflect().GetUnknown())
		}
		if unknown == 0 {
			return nil
		}
	}
	return checkFields(c.ProtoReflect())
}

func checkFields(m protoreflect.Message) (err error) {
	if len(m.GetUnknown()) > 0 {
		return &UnknownError{fmt.Sprintf("an unknown field in a %s", m.Descriptor().Name())}
	}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.IsMap() || f.Message() == nil:
		case f.IsList():
			for i := range v.List().Len() {
				if err = checkFields(v.List().Get(i).Message()); err != nil {
					return false
				}
			}
		default:
			err = checkFields(v.Message())
		}
		return err == nil
	})
	return err
}

// UnknownError means that a log contains a command or field that this version does not understand. A node that skipped it would diverge
// from the other nodes.
type UnknownError struct{ What string }

func (e *UnknownError) Error() string {
	return fmt.Sprintf("the log contains %s, which this version does not know: start a version that is at least as new as the one that wrote it", e.What)
}
