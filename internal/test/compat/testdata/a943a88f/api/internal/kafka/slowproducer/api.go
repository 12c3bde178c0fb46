package slowproducer

import time "time"

type Cause string

type Producer struct {
	ClientID    string
	Software    string
	Cause       Cause
	Bytes       int64
	Possible    int64
	Wait        time.Duration
	Connections int
}

func (Producer) Settings() []string        { panic(0) }
func (Producer) Bounded() (Producer, bool) { panic(0) }
