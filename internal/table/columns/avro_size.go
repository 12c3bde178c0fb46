package columns

import "encoding/binary"

// The decoder takes up to some hundred bytes for each datum, and a record takes no byte of its own in Avro. So a short value could use up
// a worker's memory. A value may have baseData fields and items, dataPerByte more for each of its bytes, and at most maxItems.
const (
	baseData    = 1000
	dataPerByte = 16
	// textPerDatum is how many bytes of text count as one more datum.
	textPerDatum = 100
	// maxAvroDepth is more than the decoder accepts.
	maxAvroDepth = 5000
)

// avroCounter goes through a value without decoding it.
type avroCounter struct {
	rest []byte
	left int64 // data that may still come
}

// tooManyData reports whether a value is too large to decode. It leaves it to the decoder to describe a damaged value.
func tooManyData(t *avroType, body []byte) bool {
	c := avroCounter{body, min(baseData+dataPerByte*int64(len(body)), maxItems)}
	c.skip(t, 0)
	return c.left < 0
}

// skip passes one datum. It returns false if the datum is damaged or too large.
func (c *avroCounter) skip(t *avroType, depth int) bool {
	// The type's name counts because a union hashes it for each value, and each row has the name of its record.
	if depth > maxAvroDepth || !c.take(t.text/textPerDatum+int64(len(t.name)/textPerDatum)) {
		return false
	}
	switch t.kind {
	case "record":
		ok := c.take(int64(len(t.fields)))
		for i := 0; ok && i < len(t.fields); i++ {
			ok = c.skip(t.fields[i].avroType, depth+1)
		}
		return ok
	case "array", "map":
		return c.skipItems(t, depth)
	case "union", taggedUnion:
		i, ok := c.long()
		return ok && 0 <= i && i < int64(len(t.byIndex)) && c.skip(t.byIndex[i], depth+1)
	case "int", "long", "enum":
		_, ok := c.long()
		return ok
	case "string", "bytes":
		if t.scaled {
			digits := *c
			digits.long() // the length; the decoder refuses a value without it
			digits.skipText()
			scale, _ := digits.long()
			c.take(max(scale/textPerDatum, -(scale / textPerDatum)))
		}
		return c.left >= 0 && c.skipText()
	}
	return c.skipBytes(t.size)
}

func (c *avroCounter) skipItems(t *avroType, depth int) bool {
	for {
		n, ok := c.long()
		if n < 0 { // the size of the block follows
			n = -n
			_, ok = c.long()
		}
		if !ok || n <= 0 || !c.take(n) {
			return ok && n == 0
		}
		for range n {
			if (t.kind == "map" && !c.skipText()) || !c.skip(t.item, depth+1) {
				return false
			}
		}
	}
}

func (c *avroCounter) take(n int64) bool {
	c.left -= n
	return c.left >= 0
}

func (c *avroCounter) long() (int64, bool) {
	n, size := binary.Varint(c.rest)
	return n, size > 0 && c.skipBytes(int64(size))
}

func (c *avroCounter) skipText() bool {
	n, ok := c.long()
	return ok && c.skipBytes(n)
}

func (c *avroCounter) skipBytes(n int64) bool {
	if n < 0 || n > int64(len(c.rest)) {
		return false
	}
	c.rest = c.rest[n:]
	return true
}
