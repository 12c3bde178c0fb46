package control

import (
	"slices"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// entryCommands is the number of the protobuf field that holds the commands of a log entry.
const entryCommands protowire.Number = 1

// secretFields maps the field number of each kind of command to the numbers of its secret fields. The option debug_redact marks a secret.
var secretFields = sync.OnceValue(findSecrets)

func findSecrets() map[protowire.Number][]protowire.Number {
	found := map[protowire.Number][]protowire.Number{}
	ops := (&controlpb.Command{}).ProtoReflect().Descriptor().Fields()
	for i := range ops.Len() {
		if ops.Get(i).Message() == nil {
			continue
		}
		fields := ops.Get(i).Message().Fields()
		for j := range fields.Len() {
			if isSecret(fields.Get(j)) {
				found[ops.Get(i).Number()] = append(found[ops.Get(i).Number()], fields.Get(j).Number())
			}
		}
	}
	return found
}

func isSecret(f protoreflect.FieldDescriptor) bool {
	o, ok := f.Options().(*descriptorpb.FieldOptions)
	return ok && o.GetDebugRedact()
}

// WithoutSecrets returns an encoded log entry with zeros in place of its secrets. It doesn't change the entry.
func WithoutSecrets(entry []byte) []byte {
	out := entry
	eachField(entry, 0, func(number protowire.Number, from, to int) {
		if number != entryCommands {
			return
		}
		eachField(entry[:to], from, func(op protowire.Number, from, to int) {
			secret := secretFields()[op]
			if secret == nil {
				return
			}
			eachField(entry[:to], from, func(number protowire.Number, from, to int) {
				if slices.Contains(secret, number) {
					if &out[0] == &entry[0] {
						out = slices.Clone(entry)
					}
					clear(out[from:to])
				}
			})
		})
	})
	return out
}

// eachField calls f for each length-delimited field of the protobuf message b[at:]. The field's content is b[from:to].
func eachField(b []byte, at int, f func(number protowire.Number, from, to int)) {
	for at < len(b) {
		number, kind, n := protowire.ConsumeTag(b[at:])
		if n < 0 {
			return
		}
		at += n
		size := protowire.ConsumeFieldValue(number, kind, b[at:])
		if size < 0 {
			return
		}
		if kind == protowire.BytesType {
			_, head := protowire.ConsumeVarint(b[at:])
			f(number, at+head, at+size)
		}
		at += size
	}
}
