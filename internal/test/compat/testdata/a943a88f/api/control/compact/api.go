package compact

import topic "github.com/isthmusdata/isthmus/internal/topic"
import time "time"

func Choose(c *Config, runs []Run, now int64, memory int64) (fresh []Task, merged []Task) { panic(0) }

func ChooseErasures(c *Config, runs []Run, now int64) (tasks []Task) { panic(0) }

func ChooseLogs(c *Config, logs []Log, now int64) (tasks []Task) { panic(0) }

type Config struct {
	Settle    time.Duration
	Wait      time.Duration
	Again     time.Duration
	Least     int
	Small     int64
	Large     int64
	Garbage   int64
	Many      int
	TaskBytes int64
	TaskRuns  int
}

func (*Config) Validate() error                    { panic(0) }
func (*Config) EraseWait(live int64) time.Duration { panic(0) }

func Default() Config { panic(0) }

type Log struct {
	Run
	Dirty      int64
	Since      int64
	Last       int64
	DirtyRatio float64
	MaxLag     int64
	Retention  int64
}

func (*Log) Due(c *Config, now int64) bool { panic(0) }

const MaxInputs = 65536

type Run struct {
	Partition  topic.Partition
	Base       topic.Offset
	End        topic.Offset
	Entries    int
	Bytes      int64
	Oldest     int64
	Newest     int64
	Merged     bool
	Full       bool
	Sparse     bool
	Writers    []uint64
	DirtyFrom  topic.Offset
	Tombstones topic.Offset
}

type Task struct {
	Runs  []Run
	Log   bool
	After int64
	Until int64
}
