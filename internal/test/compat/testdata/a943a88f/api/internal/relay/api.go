package relay

import pipeline "github.com/isthmusdata/isthmus/internal/pipeline"
import tagset "github.com/isthmusdata/isthmus/internal/schema/tagset"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import time "time"

type Answer struct {
	Unknown    bool
	Spent      bool
	Code       int16
	Offset     topic.Offset
	LogStart   topic.Offset
	AppendTime int64
	Text       string
	Next       time.Duration
}

type Batch struct {
	Topic       string
	Partition   topic.Partition
	Transaction uint64
	Patience    time.Duration
	Waited      time.Duration
	Turn        pipeline.Turn
	Punctual    bool
	Tags        tagset.Tags
	Bytes       []byte
}
