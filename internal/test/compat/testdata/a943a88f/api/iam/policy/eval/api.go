package eval

import policy "github.com/isthmusdata/isthmus/iam/policy"

const Allow Effect = 2

type Decision struct {
	Effect Effect
	By     string
	Sid    string
}

func (Decision) Allowed() bool  { panic(0) }
func (Decision) Explicit() bool { panic(0) }
func (Decision) String() string { panic(0) }

type Effect int

func (Effect) String() string { panic(0) }

func Evaluate(s Set, r Request) Decision { panic(0) }

const ExplicitDeny Effect = 1

const ImplicitDeny Effect = 0

type Request struct {
	Action   string
	Resource string
	Context  map[string][]string
}

type Set struct {
	Identity  []policy.Document
	Session   *policy.Document
	Boundary  *policy.Document
	Resource  []policy.Document
	Principal string
}

func Trusts(trust policy.Document, r Request) Decision { panic(0) }
