package formats

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/schema"
)

func (d dice) messages(proto2 bool) string {
	kind := func(d dice) string {
		return d.pick("int32", "int64", "sint32", "fixed32", "string", "bytes", "E", "A", "B", "A.N", "google.protobuf.Timestamp", "google.protobuf.Value")
	}
	members := func(d dice) string {
		return d.some("1 2 3 4", " ", func(d dice, n string) string {
			label := d.pick("optional", "optional", "repeated", map[bool]string{true: "required"}[proto2])
			a, b := "int32 a"+n+" = "+n+";", "string b"+n+" = 1"+n+";"
			oneof := "oneof " + d.pick("o", "p") + n + " { " + a
			choices := d.pick(oneof+b+"}", oneof+"} reserved 1"+n+";", oneof+"} reserved 2"+n+"0 to 2"+n+"5;", oneof+"} optional "+b, "optional "+a+"optional "+b)
			return d.pick(label+" "+kind(d)+" "+d.pick("f", "g")+n+" = "+n+";", "map<"+d.pick("string", "int32")+", "+kind(d)+"> m"+n+" = "+n+";", choices)
		})
	}
	return fmt.Sprintf(`syntax = "proto%d"; package %s; import "google/protobuf/timestamp.proto"; import "google/protobuf/struct.proto"; enum E { Z = 0; }
		message A { message N { %s } %s } message B { %s } %s`, map[bool]int{true: 2, false: 3}[proto2], d.pick("x", "x", "x", "x", "x", "x.y"),
		members(d.fork()), members(d.fork()), members(d.fork()), d.pick("", "", "message C {}"))
}

// The file has the verdicts of a comparison of the descriptors themselves.
func TestProtobufConflictsAreThoseOfTheDescriptors(t *testing.T) {
	var got strings.Builder
	for seed := range uint64(150) {
		first, second := twins(seed)
		a, b := parsed(t, schema.Protobuf, first.messages(seed%2 == 0)), parsed(t, schema.Protobuf, second.messages(seed%2 == 0))
		fmt.Fprintln(&got, seed, strings.Join(conflicts(a, b), "; "), "|", strings.Join(conflicts(b, a), "; "), "|")
	}
	want := strings.Split(string(must(os.ReadFile("testdata/protobuf_conflicts.txt"))), "\n")
	for i, line := range strings.Split(got.String(), "\n") {
		if line != want[i] {
			t.Errorf("got  %s\nwant %s", line, want[i])
		}
	}
}

// The checksum is that of comparisons which look into every pair of types, however plain.
func TestPlainTypesChangeNoVerdict(t *testing.T) {
	verdicts := sha256.New()
	for seed := range uint64(3000) {
		first, second := twins(seed)
		for kind, text := range []func(dice) string{
			func(d dice) string { return d.avro("R", "int", 0, false) },
			func(d dice) string { return "{" + d.keywords("2020", 0) + "}" },
		} {
			a, errA := Parse(bundle(kinds[2*kind], text(first)))
			b, errB := Parse(bundle(kinds[2*kind], text(second)))
			if errA == nil && errB == nil {
				fmt.Fprintln(verdicts, seed, conflicts(a, b), conflicts(b, a))
			}
		}
	}
	if got := fmt.Sprintf("%.8x", verdicts.Sum(nil)); got != "67746166a76820da" {
		t.Errorf("the verdicts have the checksum %s", got)
	}
}
