package pipeline

type Turn struct {
	Lowest bool
	_      int // unexported fields
}

func (Turn) Drop()              { panic(0) }
func (Turn) HeldBack() bool     { panic(0) }
func (Turn) Orphan() bool       { panic(0) }
func (Turn) Answer(stored bool) { panic(0) }
