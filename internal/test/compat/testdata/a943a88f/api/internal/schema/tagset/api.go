package tagset

type List string

type Tags struct {
	Keys   List
	Values List
}

func (Tags) Union(other Tags) (_ Tags, fits bool) { panic(0) }
