package chunk

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// A buffer holds bytes as the bucket has them, and each range is decrypted in place when its first reader comes. Entries overlap and share
// buffers, and decrypting twice would encrypt again. So the buffer notes which ranges are decrypted. Those never change afterwards, and
// readers use them without a lock.

// keyedSpan is a range of an object with its key.
type keyedSpan struct {
	span
	key segment.Encryption
}

// open decrypts and verifies the bytes of a read, which are part of the buffer. If it fails, they stay as they were.
func (b *buffer) open(read *Read, data []byte) error {
	want := keyedSpan{spanOf(&read.Location), read.Location.Encryption}
	b.mu.Lock()
	gaps, err := b.encryptedIn(want)
	if err != nil || len(gaps) == 0 {
		b.mu.Unlock()
		return cmp.Or(err, read.verify(data))
	}
	defer b.mu.Unlock()
	apply := func() (err error) {
		for _, gap := range gaps {
			err = cmp.Or(err, want.key.Apply(data[gap.from-want.from:gap.to-want.from], gap.from))
		}
		return err
	}
	if err := apply(); err != nil {
		return err
	}
	if err := read.verify(data); err != nil {
		return cmp.Or(apply(), err)
	}
	if want.key.Encrypted() {
		for _, gap := range gaps {
			b.noteDecrypted(keyedSpan{gap, want.key})
		}
	}
	return nil
}

// encryptedIn returns the parts of a range that are still as the bucket has them. It refuses a range of which a part was decrypted with
// another key.
func (b *buffer) encryptedIn(want keyedSpan) (gaps []span, _ error) {
	from := want.from
	for _, done := range b.decrypted[b.firstAfter(want.from):] {
		if done.from >= want.to {
			break
		}
		if done.key != want.key {
			return nil, fmt.Errorf("%w: bytes %d to %d have another", segment.ErrNoKey, done.from, done.to)
		}
		if done.from > from {
			gaps = append(gaps, span{from, done.from})
		}
		from = done.to
	}
	if from < want.to {
		gaps = append(gaps, span{from, want.to})
	}
	return gaps, nil
}

// firstAfter returns the index of the first decrypted range that ends after a position.
func (b *buffer) firstAfter(position int64) int {
	at, _ := slices.BinarySearchFunc(b.decrypted, position+1, func(s keyedSpan, end int64) int { return cmp.Compare(s.to, end) })
	return at
}

// noteDecrypted adds a range that overlaps no other.
func (b *buffer) noteDecrypted(s keyedSpan) {
	at := b.firstAfter(s.from)
	if at > 0 && b.decrypted[at-1].to == s.from && b.decrypted[at-1].key == s.key {
		b.decrypted[at-1].to = s.to
		return
	}
	b.decrypted = slices.Insert(b.decrypted, at, s)
}

// keyedSpans returns the ranges of reads in ascending order. It joins those that touch and have the same key.
func keyedSpans(reads []*Read) []keyedSpan {
	all := make([]keyedSpan, len(reads))
	for i, read := range reads {
		all[i] = keyedSpan{spanOf(&read.Location), read.Location.Encryption}
	}
	slices.SortStableFunc(all, func(a, b keyedSpan) int { return cmp.Compare(a.from, b.from) })
	out := all[:0]
	for _, s := range all {
		if n := len(out); n > 0 && s.from <= out[n-1].to && s.key == out[n-1].key {
			out[n-1].to = max(out[n-1].to, s.to)
		} else {
			out = append(out, s)
		}
	}
	return out
}
