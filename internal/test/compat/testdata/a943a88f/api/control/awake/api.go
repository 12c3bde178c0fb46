package awake

import time "time"

type Clock struct {
	_ func() // unexported fields, which can't be compared
}

func (*Clock) Now() time.Duration { panic(0) }

func Machine() *Clock { panic(0) }

const Most time.Duration = 2000000000

func New(mono func() time.Duration) *Clock { panic(0) }
