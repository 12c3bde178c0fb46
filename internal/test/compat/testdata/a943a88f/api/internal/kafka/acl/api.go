package acl

type ACL struct {
	Principal string
	Resource
	Pattern    Pattern
	Operation  Operation
	Permission Permission
	Host       string
}

func (ACL) Check() error   { panic(0) }
func (ACL) String() string { panic(0) }
func (ACL) Flags() string  { panic(0) }

type Attempt struct {
	Principal string
	Operation Operation
	Resource
}

func (Attempt) Code() int16                { panic(0) }
func (Attempt) Refusal() string            { panic(0) }
func (Attempt) Allowing() (_ ACL, ok bool) { panic(0) }

type Client struct {
	Principal string
	Host      string
	_         func() // unexported fields, which can't be compared
}

func (*Client) Decide(op Operation, r Resource) (d Decision)         { panic(0) }
func (*Client) DecideAny(op Operation, t ResourceType) Decision      { panic(0) }
func (*Client) Permits(op Operation, r Resource) Decision            { panic(0) }
func (*Client) Operations(r Resource) (bits int32)                   { panic(0) }
func (*Client) Exceptions(op Operation, r Resource) (hosts []string) { panic(0) }

type Decision struct {
	Allowed   bool
	SuperUser bool
	By        *ACL
}

func (Decision) String() string { panic(0) }

type Denial struct {
	Attempt
	Host  string
	Times int64
}

func (Denial) Check() error { panic(0) }

type Filter struct {
	Principal  *string
	Name       *string
	Host       *string
	Type       ResourceType
	Pattern    Pattern
	Operation  Operation
	Permission Permission
}

func (*Filter) Selects(a *ACL) bool { panic(0) }

type Mode int8

func (Mode) String() string               { panic(0) }
func (Mode) MarshalText() ([]byte, error) { panic(0) }
func (Mode) Valid() bool                  { panic(0) }

type Operation int8

func (Operation) String() string               { panic(0) }
func (Operation) MarshalText() ([]byte, error) { panic(0) }

type Pattern int8

func (Pattern) String() string               { panic(0) }
func (Pattern) MarshalText() ([]byte, error) { panic(0) }

type Permission int8

func (Permission) String() string               { panic(0) }
func (Permission) MarshalText() ([]byte, error) { panic(0) }

type Policy struct {
	Mode Mode
	_    func() // unexported fields, which can't be compared
}

func (*Policy) Client(principal string, host string) Client { panic(0) }
func (*Policy) ACLs() []ACL                                 { panic(0) }
func (*Policy) SuperUsers() []string                        { panic(0) }
func (*Policy) Size() int                                   { panic(0) }
func (*Policy) NamesHosts() bool                            { panic(0) }
func (*Policy) Has(a ACL) bool                              { panic(0) }
func (*Policy) Find(f Filter) (found []ACL)                 { panic(0) }
func (Policy) With(more ...ACL) Policy                      { panic(0) }
func (Policy) Without(gone ...ACL) Policy                   { panic(0) }
func (Policy) WithSuperUsers(principals ...string) Policy   { panic(0) }
func (*Policy) Principals() []string                        { panic(0) }

type Resource struct {
	Type ResourceType
	Name string
}

func (Resource) String() string { panic(0) }

type ResourceType int8

func (ResourceType) String() string               { panic(0) }
func (ResourceType) MarshalText() ([]byte, error) { panic(0) }
func (ResourceType) Operations() []Operation      { panic(0) }
