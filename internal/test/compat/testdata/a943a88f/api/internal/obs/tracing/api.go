package tracing

import record "github.com/isthmusdata/isthmus/internal/record"
import time "time"

type Record struct {
	Delta     int32
	Timestamp int64
	_         func() // unexported fields, which can't be compared
}

type Step struct {
	Name  string
	Start time.Time
	End   time.Time
}

type Tracer struct {
	_ func() // unexported fields, which can't be compared
}

func (*Tracer) Add(r Record, w *Work)                            { panic(0) }
func (*Tracer) Now() time.Time                                   { panic(0) }
func (*Tracer) Find(b record.Batch, from int32) (found []Record) { panic(0) }

type Work struct {
	Operation string
	Topic     string
	Partition int32
	Offset    int64
	ClientID  string
	Segment   string
	Error     string
	Start     time.Time
	End       time.Time
	Steps     []Step
}
