package jobs

import (
	"context"
	"slices"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// A search goes through a topic's partitions in order, each in parts of its own, and an object has them in the same order. So a small part
// also reads the bytes after its own, and the next parts needn't wait for the bucket.

// maxReadAhead is how many times its own bytes a part reads at most.
const maxReadAhead = 32

// neighbours has the bytes that the last part has used, as they are stored.
type neighbours map[segment.Object][]window

// window is a range of an object.
type window struct {
	from int64
	data []byte
}

func (w *window) has(l *segment.Location) bool {
	return w.from <= int64(l.Position) && int64(l.Position)+int64(l.Length) <= w.from+int64(len(w.data))
}

// fill gives the inputs of a small part their bytes, and then holds at most room bytes. It reports whether the part is small. The usual
// read gets whatever fails here, and explains the error.
func (n *neighbours) fill(ctx context.Context, r *reader, part []input, room int64) (small bool) {
	inputs, total := toGet(part), int64(1)
	for _, in := range inputs {
		total += int64(in.Length)
	}
	before, times := *n, min(room/total, maxReadAhead)
	if *n = (neighbours{}); times < 2 {
		return false
	}
	var windows []window
	for _, in := range inputs {
		if at := slices.IndexFunc(before[in.Object], func(w window) bool { return w.has(in.Location) }); at >= 0 {
			windows = append(windows, before[in.Object][at])
		}
	}
	if len(windows) < len(inputs) { // all move on together, so that few parts wait
		windows = make([]window, len(inputs))
		r.w.each(len(inputs), func(i int) { windows[i] = r.window(ctx, inputs[i].Location, times) })
	}
	for i, in := range inputs {
		if w := windows[i]; w.has(in.Location) {
			(*n)[in.Object] = append((*n)[in.Object], w)
			in.data = slices.Clone(w.data[int64(in.Position)-w.from:][:in.Length])
			in.err = in.Encryption.Apply(in.data, int64(in.Position))
		}
	}
	return true
}

// window reads a location and the bytes after it, together some times its length. After an error it is empty.
func (r *reader) window(ctx context.Context, l *segment.Location, times int64) window {
	from := int64(l.Position)
	data, err := r.getRange(ctx, l.Object, from, max(min(times*int64(l.Length), int64(l.Size)-from), int64(l.Length)))
	if err != nil {
		return window{}
	}
	return window{from, data}
}
