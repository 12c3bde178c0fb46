package relay

import topic "github.com/isthmusdata/isthmus/internal/topic"
import time "time"

type Answer struct {
	Unknown    bool
	Code       int16
	Offset     topic.Offset
	LogStart   topic.Offset
	AppendTime int64
	Text       string
}

type Batch struct {
	Topic       string
	Partition   topic.Partition
	Transaction uint64
	Patience    time.Duration
	Waited      time.Duration
	Bytes       []byte
}
