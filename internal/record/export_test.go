package record

// ForEachHeader calls f for every header of the record.
func (r Record) ForEachHeader(f func(key, value []byte)) {
	c := cursor{b: r.headers}
	for range r.Headers {
		key, value := c.bytes(), c.bytes()
		f(key, value)
	}
}
