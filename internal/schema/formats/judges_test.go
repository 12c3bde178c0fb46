//go:build e2e

package formats

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/test/testcache"
)

func TestJudgeAvro(t *testing.T) {
	var texts, ours []string
	counts := map[string]int{}
	for seed := uint64(0); counts["compatible"]+counts["conflict"] < 10_200; seed++ {
		a, b := twins(seed)
		r, w := a.avro("R", "", 0, false), b.avro("R", "", 0, false)
		if r == w {
			continue
		}
		reader, _ := Parse(bundle(schema.Avro, r))
		writer, _ := Parse(bundle(schema.Avro, w))
		verdict := "compatible"
		if reader == nil || writer == nil {
			verdict = "invalid"
		} else if conflicts(reader, writer) != nil {
			verdict = "conflict"
		}
		texts, ours = append(texts, r+"\n"+w), append(ours, verdict)
		counts[verdict]++
	}
	var log bytes.Buffer
	java := exec.Command("java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
		"-cp", testcache.Path("clients/flink/jars/*"), "testdata/AvroJudge.java")
	java.Stdin, java.Stderr = strings.NewReader(strings.Join(texts, "\n")), &log
	out, err := java.Output()
	theirs := strings.Fields(string(out))
	if err != nil || len(theirs) != len(ours) {
		t.Fatalf("%d verdicts, %v: run scripts/clients/flink.sh\n%s", len(theirs), err, &log)
	}
	for i := range ours {
		// The checker gives up at an ambiguous alias, even in a branch of a union that has another name and would never be used.
		if theirs[i] == "ambiguous" && ours[i] == "compatible" {
			counts["compatible"]--
			counts["ambiguous in an unused branch"]++
		} else if ours[i] != strings.Replace(theirs[i], "ambiguous", "conflict", 1) {
			t.Fatalf("we say %s, and Confluent %s, for this reader and writer:\n%s", ours[i], theirs[i], texts[i])
		}
	}
	if t.Log(counts); min(counts["compatible"], counts["conflict"]) < 2000 || counts["compatible"]+counts["conflict"] < 10_000 {
		t.Error("too few verdicts agree, or they are too alike")
	}
}

func (d dice) protobuf(seed uint64) string {
	text := fmt.Sprintf("syntax = \"proto%d\"; package p%d; enum E { X = 0; %s }\n", 2+seed%2, seed, d.pick("", "Y = 1;", "Z = 1;", "reserved 1;"))
	for _, message := range []string{"A", "B"} {
		oneof := ""
		text += "message " + message + " { " + d.some("1 2 3", " ", func(d dice, number string) string {
			family := d.pick("int32 int64 uint32 uint64 bool E", "sint32 sint64", "fixed32 sfixed32 float", "fixed64 sfixed64 double", "string bytes", "A B")
			kind, tail := d.pick(strings.Fields(family)...), " "+d.pick("f", "g")+number+" = "+number+";"
			switch label := d.pick("optional", "optional", "repeated", []string{"required", ""}[seed%2], "oneof", "oneof", "map", "reserved"); label {
			case "oneof":
				oneof += kind + tail
				return ""
			case "map":
				return "map<string, " + kind + ">" + tail
			case "reserved":
				return "reserved " + number + ";"
			default:
				return label + " " + kind + tail
			}
		})
		if oneof != "" {
			text += " oneof o { " + oneof + " }"
		}
		text += " }\n"
	}
	return text
}

// Both schemas of a pair have the same messages: WIRE allows removing one, which leaves its records unreadable.
func TestJudgeProtobuf(t *testing.T) {
	dir, pairs := t.TempDir(), map[string][2]string{}
	for seed := range uint64(2000) {
		a, b := twins(seed)
		if pair := [2]string{a.protobuf(seed), b.protobuf(seed)}; pair[0] != pair[1] {
			pairs[fmt.Sprint(seed, ".proto")] = pair
		}
	}
	for i, side := range []string{"before", "after"} {
		must(0, os.Mkdir(filepath.Join(dir, side), 0o700))
		for name, pair := range pairs {
			must(0, os.WriteFile(filepath.Join(dir, side, name), []byte(pair[i]), 0o600))
		}
	}
	buf := exec.Command(testcache.Path("tools/bin/buf"), "breaking", "after", "--against", "before", "--error-format", "json",
		"--config", `{"version":"v1","breaking":{"use":["WIRE"]}}`)
	buf.Dir = dir
	out, err := buf.CombinedOutput()
	if buf.ProcessState.ExitCode() != 100 { // it has found something
		t.Fatalf("%v: run scripts/tools.sh buf\n%.2000s", err, out)
	}
	all := len(pairs)
	for line := range bytes.Lines(out) {
		var finding struct{ Path, Type string }
		if err := json.Unmarshal(line, &finding); err != nil || finding.Type == "COMPILE" {
			t.Fatalf("%s: %v", line, err)
		}
		delete(pairs, filepath.Base(finding.Path))
	}
	for _, pair := range pairs {
		checkSpellings(t, schema.Protobuf, pair[0])
		if found := conflicts(parsed(t, schema.Protobuf, pair[1]), parsed(t, schema.Protobuf, pair[0])); found != nil {
			t.Fatalf("buf accepts\n%s%sand we say %q", pair[0], pair[1], found)
		}
	}
	if t.Logf("buf accepts %d of %d", len(pairs), all); len(pairs) < 300 {
		t.Error("that is too few")
	}
}
