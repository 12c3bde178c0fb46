package statetime

import time "time"

type Clock struct {
	_ func() // unexported fields, which can't be compared
}

func (*Clock) Set(at int64)   { panic(0) }
func (*Clock) Now() int64     { panic(0) }
func (*Clock) Confirm() int64 { panic(0) }

func Judge(last int64, wall int64, jump time.Duration, second func() (time.Time, error)) (start int64, frozen bool, why error) {
	panic(0)
}

func New(mono func() time.Duration, wall func() time.Time) *Clock { panic(0) }
