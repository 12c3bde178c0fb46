package contract

import context "context"
import schema "github.com/isthmusdata/isthmus/internal/schema"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import time "time"

type Batch struct {
	_ func() // unexported fields, which can't be compared
}

func (*Batch) Check(value []byte, header []byte) error         { panic(0) }
func (*Batch) Skipped() bool                                   { panic(0) }
func (*Batch) Load(ctx context.Context, since time.Time) error { panic(0) }

type Cache struct {
	_ func() // unexported fields, which can't be compared
}

func (*Cache) Batch(t *topic.Topic) *Batch { panic(0) }
func (*Cache) Schema(ctx context.Context, t *topic.Topic, tag schema.Tag, since time.Time) (_ Schema, err error) {
	panic(0)
}
func (*Cache) IDs(ctx context.Context, t *topic.Topic) ([]int32, error) { panic(0) }

type Schema interface {
	Check(payload []byte) error
	Type() string
}
