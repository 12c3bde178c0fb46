package chunk

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// span is a range of one object's bytes.
type span struct{ from, to int64 }

func (s span) size() int64              { return s.to - s.from }
func (s span) contains(other span) bool { return s.from <= other.from && other.to <= s.to }

// spanOf returns the range of a location.
func spanOf(l *segment.Location) span {
	return span{int64(l.Position), int64(l.Position) + int64(l.Length)}
}

// insideObject reports whether a location with records lies inside its object. One from a sound index does.
func insideObject(l *segment.Location) bool {
	return l.Length > 0 && l.Records > 0 && uint64(l.Position)+uint64(l.Length) <= uint64(l.Size)
}

// chunkOf returns the chunk that contains a location: the whole object if it is small, because one GET can then read all
// that the zone will want of it, or else the aligned ranges around the location.
func chunkOf(cfg *Config, l *segment.Location) span {
	size := int64(l.Size)
	if size <= cfg.MaxChunk {
		return span{0, size}
	}
	s := spanOf(l)
	from := s.from / cfg.ChunkAlign * cfg.ChunkAlign
	to := (s.to + cfg.ChunkAlign - 1) / cfg.ChunkAlign * cfg.ChunkAlign
	return span{from, min(to, size)}
}

// chunkID is the name of a chunk.
func chunkID(key string, chunk span) string { return key + "@" + strconv.FormatInt(chunk.from, 10) }

// distinct returns each span once, in ascending order.
func distinct(spans []span) []span {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) })
	return slices.Compact(spans)
}

// coalesce merges spans of one object that are at most gap bytes apart, as long as the result is no larger than most. It
// returns them in ascending order.
func coalesce(spans []span, gap, most int64) []span {
	sorted := distinct(slices.Clone(spans))
	out := sorted[:0]
	for _, s := range sorted {
		if n := len(out); n > 0 && s.from <= out[n-1].to+gap && (s.to-out[n-1].from <= most || s.to <= out[n-1].to) {
			out[n-1].to = max(out[n-1].to, s.to)
			continue
		}
		out = append(out, s)
	}
	return out
}

// bridge merges spans of one object that are at most gap bytes apart.
func bridge(spans []span, gap int64) []span { return coalesce(spans, gap, math.MaxInt64) }

// sizeOf returns the bytes of spans that don't overlap.
func sizeOf(spans []span) (n int64) {
	for _, s := range spans {
		n += s.size()
	}
	return n
}
