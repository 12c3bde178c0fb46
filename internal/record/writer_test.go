package record

import "testing"

func TestAWriterKeepsNoMemoryOfALargeRecord(t *testing.T) {
	var w Writer
	w.Add(make(Batch, HeaderSize), Record{}, &Content{Value: make([]byte, 2<<20)})
	if _, _, err := w.Take(); err != nil || cap(w.records)+cap(w.one) > 1<<20 {
		t.Errorf("it keeps %d bytes: %v", cap(w.records)+cap(w.one), err)
	}
}
