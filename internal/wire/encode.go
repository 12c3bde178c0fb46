package wire

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Message is a request or a response.
type Message interface {
	Key() int16
	AppendTo([]byte) []byte
}

// Append encodes a message. Use it instead of AppendTo, which returns nil if a field is too long for Kafka's protocol. Error messages may
// quote a client's text, so Append shortens those in m. For any other field it returns dst and an error.
func Append(dst []byte, m Message) ([]byte, error) {
	if dst == nil {
		dst = []byte{} // or a message without fields would be nil too
	}
	encoded := m.AppendTo(dst)
	if encoded == nil {
		fitErrorMessages(reflect.ValueOf(m))
		encoded = m.AppendTo(dst)
	}
	if encoded == nil {
		return dst, fmt.Errorf("encode %s: a field is too long for Kafka's protocol, whose strings have at most %d bytes", kmsg.NameForKey(m.Key()), MaxString)
	}
	return encoded, nil
}

// FitErrorMessage leaves out the middle of a message that is above MaxString. The cause may come before or after the quoted text.
func FitErrorMessage(s string) string {
	const kept = 512 // bytes at each end
	if len(s) <= MaxString {
		return s
	}
	return strings.ToValidUTF8(s[:kept]+"..."+s[len(s)-kept:], "")
}

func fitErrorMessages(v reflect.Value) {
	switch v = reflect.Indirect(v); {
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		for i := range v.Len() {
			fitErrorMessages(v.Index(i))
		}
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if field := v.Field(i); !strings.HasSuffix(v.Type().Field(i).Name, "ErrorMessage") {
				fitErrorMessages(field)
			} else if field.CanSet() && !field.IsNil() {
				field.Set(reflect.ValueOf(new(FitErrorMessage(field.Elem().String()))))
			}
		}
	}
}
