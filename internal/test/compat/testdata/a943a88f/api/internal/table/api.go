package table

import segment "github.com/isthmusdata/isthmus/internal/segment"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import time "time"

type Column struct {
	Name   string
	Type   string
	Source string
}

type Commit struct {
	Pointer string
	Columns []Column
	Rows    int64
	Errors  int64
	Files   int64
	Bytes   int64
}

type Partition struct {
	First   topic.Offset
	Next    topic.Offset
	Deleted topic.Offset
	Erased  topic.Offset
	Missed  int64
}

type Result struct {
	Number      uint64
	FromPointer string
	FromNext    []topic.Offset
	Commit      *Commit
	Partitions  []Partition
	Garbage     []string
	Deleted     int
	Fault       string
	Backlog     bool
	Maintained  bool
	Swept       bool
	Purged      bool
}

type Settings struct {
	Format    string
	Freshness time.Duration
	Retention time.Duration
	Columns   []Column
	Layout    string
}

type Task struct {
	Number uint64
	Share  string
	Time   int64
	Tables []Work
}

type Work struct {
	Number          uint64
	UUID            [16]byte
	Topic           string
	TopicID         topic.ID
	Prefix          string
	Location        string
	Settings        Settings
	Pointer         string
	Partitions      []Partition
	Plans           []segment.PartitionPlan
	Maintain        bool
	Sweep           bool
	Purge           bool
	WithoutRegistry bool
	Delete          []string
}
