package base

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// WriteMessages writes a map of protobuf messages. Equal maps give equal bytes.
func WriteMessages[K cmp.Ordered, M proto.Message](e *Encoder, table *cow.Map[K, M], writeKey func(K)) {
	e.Uint(uint64(table.Len()))
	table.Scan(func(key K, m M) bool {
		writeKey(key)
		WriteMessage(e, m)
		return true
	})
}

// WriteMessage writes a protobuf message. Equal messages give equal bytes.
func WriteMessage(e *Encoder, m proto.Message) {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil && e.Err == nil {
		e.Err = fmt.Errorf("write snapshot: %w", err)
	}
	e.Bytes(b)
}

// ReadMessage reads what WriteMessage wrote.
func ReadMessage(d *Decoder, m proto.Message) {
	if err := proto.Unmarshal(d.Bytes("message"), m); err != nil {
		d.Fail("%s: %v", m.ProtoReflect().Descriptor().Name(), err)
	}
}

// ReadMessages reads what WriteMessages wrote.
func ReadMessages[K cmp.Ordered, T any, M interface {
	*T
	proto.Message
}](d *Decoder, table *cow.Map[K, M], readKey func() K) {
	for n := d.Count("messages"); n > 0 && d.Err == nil; n-- {
		key, m := readKey(), M(new(T))
		ReadMessage(d, m)
		table.Set(key, m)
	}
}
