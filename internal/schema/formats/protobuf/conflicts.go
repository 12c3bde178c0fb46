package protobuf

import (
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// Conflicts says why reader can't read all that writer can write.
func Conflicts(reader, writer *Outline) []string {
	c := comparison{seen: map[pair]bool{}}
	if reader.pack != writer.pack {
		c.found.Addf("", "the writer's package is %q, and the reader's %q", writer.pack, reader.pack)
		return c.Verdict(c.found)
	}
	for _, w := range writer.messages {
		if r := reader.byName[w.name]; r != nil {
			c.push(pair{r, w})
		} else {
			c.found.Addf("", "the reader lacks the message %s", w.name)
		}
	}
	for i := 0; i < len(c.queue) && c.Spend(1+len(c.queue[i].reader.fields)+len(c.queue[i].writer.fields)); i++ {
		c.message(c.queue[i].reader, c.queue[i].writer)
	}
	return c.Verdict(c.found)
}

type pair struct{ reader, writer *messageOutline }

type comparison struct {
	bounded.Work
	found bounded.Faults
	queue []pair
	seen  map[pair]bool
}

func (c *comparison) push(p pair) {
	if !c.seen[p] {
		c.seen[p], c.queue = true, append(c.queue, p)
	}
}

func required(f protoreflect.FieldDescriptor) bool {
	return f != nil && f.Cardinality() == protoreflect.Required
}

// oneofOf returns the name of a field's oneof, or "".
func oneofOf(f protoreflect.FieldDescriptor) protoreflect.Name {
	if f == nil || f.ContainingOneof() == nil || f.ContainingOneof().IsSynthetic() {
		return ""
	}
	return f.ContainingOneof().Name()
}

func (c *comparison) message(reader, writer *messageOutline) {
	remains := map[string]bool{} // the writer's oneofs whose name, or one of whose fields, the reader has
	for _, w := range writer.fields {
		if w.oneof != "" && (reader.oneofs[w.oneof] || reader.field(w.number) != nil) {
			remains[w.oneof] = true
		}
	}
	for i := range writer.fields {
		w := &writer.fields[i]
		switch r := reader.field(w.number); {
		case r == nil && w.required:
			c.found.Addf(writer.name+"."+w.name, "it is required, and the reader lacks it")
		case r == nil && remains[w.oneof] && !reader.reserves(w.number):
			c.found.Addf(writer.name+"."+w.name, "the reader lacks this choice of the oneof %s", w.oneof)
		case r != nil && !c.readable(r, w):
			c.found.Addf(writer.name+"."+w.name, "%s can't be read as %s", w.described, r.described)
		}
	}
	first := map[string]*fieldOutline{} // of the writer's fields in each of the reader's oneofs
	for _, r := range reader.fields {
		switch w, other := writer.field(r.number), first[r.oneof]; {
		case r.required && (w == nil || !w.required):
			c.found.Addf(reader.name+"."+r.name, "the reader requires it, and the writer doesn't")
		case w == nil || r.oneof == "":
		case other == nil:
			first[r.oneof] = w
		case w.oneof == "" || w.oneof != other.oneof:
			c.found.Addf(reader.name+"."+r.name, "the writer can set it together with %s, and the reader's oneof %s keeps only one", other.name, r.oneof)
		}
	}
}

func (c *comparison) readable(r, w *fieldOutline) bool {
	switch {
	case family(r.kind) != family(w.kind):
		return false
	case r.isMap && w.isMap:
		return c.readable(r.message.field(1), w.message.field(1)) && c.readable(r.message.field(2), w.message.field(2))
	case r.message == nil:
		return r.list == w.list || wireType(r.kind) == protowire.BytesType // lists of numbers may be packed
	case r.message.localName != w.message.localName:
		return false
	}
	c.push(pair{r.message, w.message})
	return true
}

// localName returns a message's name without its package. No record has the package, so an imported message may move to another.
func localName(m protoreflect.MessageDescriptor) string {
	return strings.TrimPrefix(string(m.FullName()), string(m.ParentFile().Package())+".")
}

// family returns one kind for all that can be read as each other.
func family(k protoreflect.Kind) protoreflect.Kind {
	switch k {
	case protoreflect.Int32Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.BoolKind, protoreflect.EnumKind:
		return protoreflect.Int64Kind
	case protoreflect.Sint32Kind:
		return protoreflect.Sint64Kind
	case protoreflect.Sfixed32Kind:
		return protoreflect.Fixed32Kind
	case protoreflect.Sfixed64Kind:
		return protoreflect.Fixed64Kind
	case protoreflect.StringKind:
		return protoreflect.BytesKind
	}
	return k
}

func describe(f protoreflect.FieldDescriptor) string {
	name := f.Kind().String()
	if f.IsMap() {
		return "map<" + describe(f.MapKey()) + ", " + describe(f.MapValue()) + ">"
	} else if f.Message() != nil {
		name = string(f.Message().FullName())
	}
	if f.IsList() {
		return "repeated " + name
	}
	return name
}
