package quota

type Account uint64

type Change struct {
	Entity
	Key  Key
	Rate float64
}

func (Change) Check() error { panic(0) }

type Entity struct {
	User   Name
	Client Name
}

func (Entity) Check() error   { panic(0) }
func (Entity) String() string { panic(0) }

type Key uint8

func (Key) String() string               { panic(0) }
func (Key) CheckRate(rate float64) error { panic(0) }

type Name struct {
	Default bool
	Text    string
}

func (Name) Given() bool { panic(0) }

type Parts map[Account]float64

type Rule struct {
	Entity
	Rates [4]float64
}

type Rules []Rule

func (Rules) Of(e Entity) Rule             { panic(0) }
func (Rules) With(changes ...Change) Rules { panic(0) }
func (Rules) Changes() (all []Change)      { panic(0) }

type Want struct {
	Account Account
	Part    float64
}
