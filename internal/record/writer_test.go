package record

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/schema"
)

func TestAWriterKeepsNoMemoryOfALargeRecord(t *testing.T) {
	var w Writer
	w.Add(make(Batch, HeaderSize), Record{}, &Content{Value: make([]byte, 2<<20)})
	if _, _, err := w.Take(); err != nil || cap(w.records)+cap(w.one) > 1<<20 {
		t.Errorf("it keeps %d bytes: %v", cap(w.records)+cap(w.one), err)
	}
}

func TestAWriterTellsTheTagsThatAScanFinds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		part := rapid.SampledFrom([][]byte{nil, {}, []byte("plain"), {0, 0, 0, 0, 7, 1}, {0, 0, 0, 0, 200}, {0, 0, 0, 1}, append([]byte{1}, "sixteen bytes id"...)})
		c := &Content{Key: part.Draw(t, "key"), Value: part.Draw(t, "value")}
		for _, name := range rapid.SliceOfN(rapid.SampledFrom([]string{schema.KeyHeader, schema.ValueHeader, "other"}), 0, 3).Draw(t, "headers") {
			c.Headers = append(c.Headers, Header{Key: []byte(name), Value: part.Draw(t, "header")})
		}
		var told string
		v := Visitor{LowestID: 100, Tag: func(tag schema.Tag, key, inHeader bool) bool { told += fmt.Sprintln(tag, key, inHeader); return false }}
		v.TellTags(c)
		want := told
		var w Writer
		w.Add(make(Batch, HeaderSize), Record{}, c)
		batch, _, err := w.Take()
		if told = ""; err == nil {
			_, err = NewChecker(1<<20, 1).VisitSparse(batch, v)
		}
		if err != nil || told != want {
			t.Fatalf("the scan finds %q, and the writer tells %q: %v", told, want, err)
		}
	})
}
