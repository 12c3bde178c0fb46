package meter

import prometheus "github.com/prometheus/client_golang/prometheus"

type Count int

type Counts [32]int64

func (*Counts) Calls(op Op) (n int64)     { panic(0) }
func (*Counts) Became(r Result) (n int64) { panic(0) }
func (*Counts) Add(o *Counts)             { panic(0) }

type Meter struct {
	_ func() // unexported fields, which can't be compared
}

func (*Meter) Share(name string) *Share            { panic(0) }
func (*Meter) Totals() []Total                     { panic(0) }
func (*Meter) Describe(to chan<- *prometheus.Desc) { panic(0) }
func (*Meter) Collect(to chan<- prometheus.Metric) { panic(0) }

type Op int

type Result int

type Share struct {
	_ int // unexported fields
}

func (*Share) Add(c Count, n int64) { panic(0) }
func (*Share) Counts() (c Counts)   { panic(0) }

type Total struct {
	Share  string
	Counts Counts
}
