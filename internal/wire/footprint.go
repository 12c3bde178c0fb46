package wire

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// footprint estimates the memory of a decoded request, its frame included, to within a small factor. It is charged
// from decoding to the answer.
func footprint(r *Request) int64 {
	if p, ok := r.Body.(*kmsg.ProduceRequest); ok {
		entries := 1 + len(p.Topics)
		for i := range p.Topics {
			entries += len(p.Topics[i].Partitions)
		}
		return produceRequestCost + int64(r.Size) + int64(entries)*produceEntryCost
	}
	v := reflect.ValueOf(r.Body).Elem()
	return int64(r.Size) + int64(v.Type().Size()) + indirect(v)
}

// indirect is the memory that v points to, without v itself.
func indirect(v reflect.Value) (n int64) {
	switch v.Kind() {
	case reflect.String:
		return int64(v.Len())
	case reflect.Pointer:
		if v.IsNil() {
			return 0
		}
		return int64(v.Type().Elem().Size()) + indirect(v.Elem())
	case reflect.Map:
		return int64(v.Len()) * 64
	case reflect.Slice:
		elem := v.Type().Elem()
		if elem.Kind() == reflect.Uint8 {
			return 0 // it points into the frame
		}
		n = int64(v.Cap()) * int64(elem.Size())
		switch elem.Kind() {
		case reflect.String, reflect.Struct, reflect.Slice, reflect.Pointer, reflect.Map:
			for i := range v.Len() {
				n += indirect(v.Index(i))
			}
		}
	case reflect.Struct:
		for i := range v.NumField() {
			n += indirect(v.Field(i))
		}
	}
	return n
}
