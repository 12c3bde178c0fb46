package protobuf

import (
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/internal/schema/formats/bounded"
)

// Conflicts says why reader can't read all that writer can write.
func Conflicts(reader, writer *Schema) []string {
	c := comparison{seen: map[pair]bool{}}
	if r, w := reader.file.Package(), writer.file.Package(); r != w {
		c.found.Addf("", "the writer's package is %q, and the reader's %q", w, r)
		return c.Verdict(c.found)
	}
	known := reader.byName()
	for _, w := range allMessages(writer.file.Messages()) {
		if r := known[w.FullName()]; r != nil {
			c.push(pair{r, w})
		} else {
			c.found.Addf("", "the reader lacks the message %s", w.FullName())
		}
	}
	for i := 0; i < len(c.queue) && c.Spend(1+c.queue[i].reader.Fields().Len()+c.queue[i].writer.Fields().Len()); i++ {
		c.message(c.queue[i].reader, c.queue[i].writer)
	}
	return c.Verdict(c.found)
}

type pair struct {
	reader, writer protoreflect.MessageDescriptor
}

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

func (c *comparison) message(reader, writer protoreflect.MessageDescriptor) {
	remains := map[protoreflect.Name]bool{} // the writer's oneofs whose name, or one of whose fields, the reader has
	for w := range each(writer.Fields()) {
		if name := oneofOf(w); name != "" && (reader.Oneofs().ByName(name) != nil || reader.Fields().ByNumber(w.Number()) != nil) {
			remains[name] = true
		}
	}
	for w := range each(writer.Fields()) {
		switch r, path := reader.Fields().ByNumber(w.Number()), string(w.FullName()); {
		case r == nil && required(w):
			c.found.Addf(path, "it is required, and the reader lacks it")
		case r == nil && remains[oneofOf(w)] && !reader.ReservedRanges().Has(w.Number()):
			c.found.Addf(path, "the reader lacks this choice of the oneof %s", oneofOf(w))
		case r != nil && !c.readable(r, w):
			c.found.Addf(path, "%s can't be read as %s", describe(w), describe(r))
		}
	}
	first := map[protoreflect.Name]protoreflect.FieldDescriptor{} // of the writer's fields in each of the reader's oneofs
	for r := range each(reader.Fields()) {
		switch w, other := writer.Fields().ByNumber(r.Number()), first[oneofOf(r)]; {
		case required(r) && !required(w):
			c.found.Addf(string(r.FullName()), "the reader requires it, and the writer doesn't")
		case w == nil || oneofOf(r) == "":
		case other == nil:
			first[oneofOf(r)] = w
		case oneofOf(w) == "" || oneofOf(w) != oneofOf(other):
			c.found.Addf(string(r.FullName()), "the writer can set it together with %s, and the reader's oneof %s keeps only one", other.Name(), oneofOf(r))
		}
	}
}

func (c *comparison) readable(r, w protoreflect.FieldDescriptor) bool {
	switch {
	case family(r.Kind()) != family(w.Kind()):
		return false
	case r.IsMap() && w.IsMap():
		return c.readable(r.MapKey(), w.MapKey()) && c.readable(r.MapValue(), w.MapValue())
	case r.Message() == nil:
		return r.IsList() == w.IsList() || wireType(r.Kind()) == protowire.BytesType // lists of numbers may be packed
	case localName(r.Message()) != localName(w.Message()):
		return false
	}
	c.push(pair{r.Message(), w.Message()})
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
