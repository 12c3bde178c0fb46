package server

import (
	"fmt"

	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// codec drops fields that this version does not know from requests. Parts of requests go into the log. A later
// version would understand the fields when it replays the log, and reach a different state from the one that
// produced the answers.
//
// It also refuses requests with too many entries. gRPC decodes a request before anybody has checked its caller, and an empty entry has two
// bytes on the wire but up to 200 in memory.
type codec struct {
	encoding.CodecV2
	partitions int // of the cluster, at most
}

func newCodec(partitions int) codec { return codec{encoding.GetCodecV2("proto"), partitions} }

// A request may have freeEntries entries, and one more for every bytesPerEntry of its size. Entries are the messages at all depths and the
// elements of lists, other than packed numbers. The entries of real requests that large have names or ids.
const freeEntries, bytesPerEntry = 1 << 17, 16

// Unmarshal implements encoding.CodecV2.
func (c codec) Unmarshal(data mem.BufferSlice, v any) error {
	m, ok := v.(proto.Message)
	if !ok {
		return fmt.Errorf("decode a request: %T is no protobuf message", v)
	}
	b := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer b.Free()
	allowed := freeEntries + b.Len()/bytesPerEntry
	left := entryCount{allowed, c.partitions}
	if b.Len()/2 > allowed && !left.take(b.ReadOnlyData(), m.ProtoReflect().Descriptor()) {
		return fmt.Errorf("a request of %d bytes has more than %d entries: send it in parts", b.Len(), allowed)
	}
	return proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(b.ReadOnlyData(), m)
}

// entryCount is how many entries a request may still have. The partitions of tables count apart, because they are empty until they have
// records.
type entryCount struct{ entries, partitions int }

// take subtracts the entries of an encoded message, and reports whether they fit. It leaves malformed input to the decoder. No request
// contains its own type, so the descriptors bound the depth.
func (left *entryCount) take(b []byte, d protoreflect.MessageDescriptor) bool {
	for len(b) > 0 {
		number, kind, size := protowire.ConsumeField(b)
		if size < 0 {
			break
		}
		switch f := d.Fields().ByNumber(number); {
		case f == nil, f.Message() == nil && !f.IsList():
		case f.Message() != nil && f.Message().Name() == "TablePartition":
			left.partitions--
		default:
			left.entries--
			if f.Message() != nil && kind == protowire.BytesType {
				_, _, tag := protowire.ConsumeTag(b)
				inner, _ := protowire.ConsumeBytes(b[tag:])
				left.take(inner, f.Message())
			}
		}
		if b = b[size:]; min(left.entries, left.partitions) < 0 {
			return false
		}
	}
	return true
}
