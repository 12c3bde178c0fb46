package wire

import (
	"errors"
	"math"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

const (
	// MaxString is the longest string of a request in bytes, as in Apache Kafka. Answers and look-ups may repeat it for each entry of a list.
	MaxString = math.MaxInt16
	// MaxEntries limits the entries of all lists of a request, except lists of numbers. An entry may have one byte, and get an answer of
	// hundreds. There is room for all partitions and topics of a cluster with the default limits.
	MaxEntries = 1_100_000
	// MaxRepeated limits the bytes of a request's strings, each counted once for every entry of the lists beside and below it. Such an
	// entry is often looked up by these names, which reads them again. There is room for a million partitions with the longest names of groups and topics.
	MaxRepeated = 2 << 30
)

// CheckSize returns an error if a request of size bytes is above MaxString, MaxEntries or MaxRepeated.
func CheckSize(req kmsg.Request, size int) error {
	if size <= MaxString {
		return nil
	}
	var c contents
	c.add(reflect.ValueOf(req), 0)
	switch {
	case c.longest > MaxString:
		return errors.New(limittext.Fixed(MaxString, "shorten it", "a string has %d bytes", c.longest))
	case c.entries > MaxEntries:
		return errors.New(limittext.Fixed(MaxEntries, "send several requests", "its lists have %d entries", c.entries))
	case c.repeated > MaxRepeated:
		return errors.New(limittext.Fixed(MaxRepeated, "send several requests", "its names have %d bytes if each entry repeats them", c.repeated))
	}
	return nil
}

type contents struct {
	entries, longest int
	repeated         int64
}

// add counts a part of a request. names is the bytes of the strings beside and above it.
func (c *contents) add(v reflect.Value, names int) {
	switch v.Kind() {
	case reflect.String:
		c.longest = max(c.longest, v.Len())
	case reflect.Pointer:
		c.add(v.Elem(), names)
	case reflect.Map: // unknown tags
		c.entries += v.Len()
	case reflect.Struct:
		for i := range v.NumField() {
			if field := reflect.Indirect(v.Field(i)); field.Kind() == reflect.String {
				names += field.Len()
			}
		}
		for i := range v.NumField() {
			c.add(v.Field(i), names)
		}
	case reflect.Slice:
		kind := v.Type().Elem().Kind()
		if kind != reflect.Uint8 {
			c.repeated += int64(names) * int64(v.Len())
		}
		if kind == reflect.String || kind == reflect.Struct {
			c.entries += v.Len()
			for i := range v.Len() {
				c.add(v.Index(i), names)
			}
		}
	}
}
