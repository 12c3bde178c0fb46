package formats

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/schema"
)

func conflicts(reader, writer *Schema) []string { return Conflicts(reader.Outline(), writer.Outline()) }

func TestAnOutlineKnowsItsMemory(t *testing.T) {
	many := func(form, separator string) string {
		var all []string
		for i := range 150 {
			all = append(all, fmt.Sprintf(form, i+1))
		}
		return strings.Join(all, separator)
	}
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	for _, c := range [][2]string{
		{schema.Protobuf, `syntax = "proto3"; message M {` + many("string field_%d = %[1]d;", "") + "}"},
		{schema.Protobuf, many("message M%d {}", "")},
		{schema.Protobuf, `import "google/protobuf/descriptor.proto"; message M { optional google.protobuf.FileDescriptorSet f = 1; }`},
		{schema.Avro, `{"type":"record","name":"R","fields":[` + many(`{"name":"field_%d","type":["null","string"],"default":null}`, ",") + "]}"},
		{schema.Avro, `{"type":"record","name":"R","fields":[{"name":"a","type":"int","default":0,"x":[` + strings.Repeat("[0],", 5000) + `0]}]}`},
		{schema.JSON, `{"properties":{` + many(`"field_%d":{"type":"string"}`, ",") + "}}"},
		{schema.JSON, `{"allOf":[` + many(`{"pattern":"^[a-z]{%d}$"}`, ",") + "]}"},
		{schema.JSON, `{"enum":[` + many(`{"a":[%d]}`, ",") + "]}"},
	} {
		kept := []*Outline{parsed(t, c[0], c[1]).Outline()} // the first also fills what all share
		before := heap()
		for range 16 {
			kept = append(kept, parsed(t, c[0], c[1]).Outline())
		}
		used, estimate := (heap()-before)/16, kept[1].Bytes()+len(c[1])
		if t.Logf("%s %.40s: %d bytes, estimated %d", c[0], c[1], used, estimate); estimate+2048 < used || estimate > 3*used+len(c[1]) {
			t.Error("the estimate is wrong")
		}
		runtime.KeepAlive(kept)
	}
}
