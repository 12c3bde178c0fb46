package schema

type GUID [16]byte

type Level string

func (Level) Backward() bool          { panic(0) }
func (Level) Forward() bool           { panic(0) }
func (Level) Transitive() bool        { panic(0) }
func (Level) Covers(other Level) bool { panic(0) }

type Tag struct {
	ID   int32
	GUID GUID
}

func (Tag) GUIDBytes() []byte { panic(0) }
func (Tag) Low() bool         { panic(0) }
func (Tag) String() string    { panic(0) }
