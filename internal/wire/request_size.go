package wire

import (
	"errors"
	"math"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/limittext"
)

const (
	// MaxString is the longest string of a request in bytes, as in Apache Kafka. Answers and look-ups may repeat it for each entry of a list.
	MaxString = math.MaxInt16
	// MaxEntries limits the entries of all lists of a request, except lists of numbers. An entry may have one byte, and get an answer of
	// hundreds. There is room for all partitions and topics of a cluster with the default limits.
	MaxEntries = 1_100_000
)

// CheckSize returns an error if a request of size bytes is above MaxString or MaxEntries.
func CheckSize(req kmsg.Request, size int) error {
	if size <= MaxString {
		return nil
	}
	var c contents
	c.add(reflect.ValueOf(req))
	switch {
	case c.longest > MaxString:
		return errors.New(limittext.Fixed(MaxString, "shorten it", "a string has %d bytes", c.longest))
	case c.entries > MaxEntries:
		return errors.New(limittext.Fixed(MaxEntries, "send several requests", "its lists have %d entries", c.entries))
	}
	return nil
}

type contents struct{ entries, longest int }

func (c *contents) add(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		c.longest = max(c.longest, v.Len())
	case reflect.Pointer:
		c.add(v.Elem())
	case reflect.Map: // unknown tags
		c.entries += v.Len()
	case reflect.Struct:
		for i := range v.NumField() {
			c.add(v.Field(i))
		}
	case reflect.Slice:
		if kind := v.Type().Elem().Kind(); kind == reflect.String || kind == reflect.Struct {
			c.entries += v.Len()
			for i := range v.Len() {
				c.add(v.Index(i))
			}
		}
	}
}
