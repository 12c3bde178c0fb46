package units

type Bytes int64

func (Bytes) String() string                   { panic(0) }
func (*Bytes) Set(s string) error              { panic(0) }
func (*Bytes) Type() string                    { panic(0) }
func (*Bytes) UnmarshalText(text []byte) error { panic(0) }
