package broker

import (
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// logRefusals logs the errors in a response, one per error code, so that a request for thousands of partitions needs
// few lines.
func logRefusals(r *wire.Request, resp kmsg.Response) {
	var seen []int16
	about := ""
	for _, name := range []string{"Group", "TransactionalID"} { // most responses don't repeat them
		if asked := reflect.ValueOf(r.Body).Elem().FieldByName(name); asked.IsValid() {
			about = short(str(asked))
		}
	}
	eachRefusal(reflect.ValueOf(resp).Elem(), about, func(about string, code int16, reason string) {
		if !slices.Contains(seen, code) {
			seen = append(seen, code)
			r.Refused(about, code, reason)
		}
	})
}

// eachRefusal calls f for every error code other than 0 in a part of a response, and in the parts below it. about
// names the parts that contain it.
func eachRefusal(part reflect.Value, about string, f func(about string, code int16, reason string)) {
	l := layoutOf(part.Type())
	for _, i := range l.names {
		if name := short(str(part.Field(i))); name != "" && name != about {
			about = strings.TrimSpace(about + " " + name)
		}
	}
	if l.code >= 0 && part.Field(l.code).Int() != 0 {
		reason := ""
		if l.reason >= 0 {
			reason = str(part.Field(l.reason))
		}
		f(about, int16(part.Field(l.code).Int()), reason)
	}
	for _, i := range l.parts {
		parts := part.Field(i)
		for j := range parts.Len() {
			eachRefusal(parts.Index(j), about, f)
		}
	}
}

// layout has the indexes of the fields of a kmsg type that eachRefusal reads. -1 means that the type has no such
// field.
type layout struct {
	code, reason int
	names, parts []int
}

var layouts sync.Map // of *layout by reflect.Type

func layoutOf(t reflect.Type) *layout {
	if known, ok := layouts.Load(t); ok {
		return known.(*layout)
	}
	l := &layout{code: -1, reason: -1}
	for i := range t.NumField() {
		switch field := t.Field(i); field.Name {
		case "ErrorCode":
			l.code = i
		case "ErrorMessage":
			l.reason = i
		case "Topic", "Group", "ResourceName", "Key":
			l.names = append(l.names, i)
		default:
			if field.Type.Kind() == reflect.Slice && field.Type.Elem().Kind() == reflect.Struct && hasCode(field.Type.Elem()) {
				l.parts = append(l.parts, i)
			}
		}
	}
	layouts.Store(t, l)
	return l
}

// hasCode reports whether a part of a response, or one below it, has an error code.
func hasCode(t reflect.Type) bool {
	l := layoutOf(t)
	return l.code >= 0 || len(l.parts) > 0
}

// short cuts a name to a little more than a log line shows, because each part below it copies it.
func short(name string) string { return name[:min(len(name), 260)] }

// str reads a string or a pointer to one.
func str(v reflect.Value) string {
	if v.Kind() == reflect.Pointer {
		if v.IsNil() {
			return ""
		}
		v = v.Elem()
	}
	return v.String()
}
