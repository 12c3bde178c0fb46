package hubtest

import segment "github.com/isthmusdata/isthmus/internal/segment"
import topic "github.com/isthmusdata/isthmus/internal/topic"

type Reader struct {
	Told   bool
	End    topic.Offset
	Resets int
}

func (*Reader) Read(t interface{ Fatalf(string, ...any) }, e segment.Event) { panic(0) }
