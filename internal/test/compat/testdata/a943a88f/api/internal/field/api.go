package field

type Action uint8

type Digest [16]byte

type Hasher func(text []byte) Digest

type Kind uint8

type Misfit string

func (Misfit) Error() string { panic(0) }

type Names map[Place][]string

type Path []string

func (Path) String() string { panic(0) }

type Place struct {
	Name   string
	Number int32
}

type Selection struct {
	Action   Action
	Path     string
	Fields   map[string]*Selection
	Rest     bool
	Numbered bool
	Guarded  []string
	With     string
	_        func() // unexported fields, which can't be compared
}

func (*Selection) Kept(earlier []byte) ([]byte, error)                         { panic(0) }
func (*Selection) HashesDropped(earlier *Selection) bool                       { panic(0) }
func (*Selection) Whole() bool                                                 { panic(0) }
func (*Selection) Of(name string) *Selection                                   { panic(0) }
func (*Selection) OfRenamed(name string, former ...string) (*Selection, error) { panic(0) }
func (*Selection) Guard() (hashes bool)                                        { panic(0) }
func (*Selection) Lacks(name string) Misfit                                    { panic(0) }
func (*Selection) At(path Path) *Selection                                     { panic(0) }
func (*Selection) Add(path Path, action Action) error                          { panic(0) }
func (*Selection) Beyond(limit *Selection) (path string, found bool)           { panic(0) }
func (*Selection) Unexpected(found string) Misfit                              { panic(0) }

type Value struct {
	Kind Kind
	Text []byte
}
