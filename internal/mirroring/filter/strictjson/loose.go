package strictjson

// These functions are for readers that must take all that the standard library takes, such as a name twice. They need no memory for a
// text's values, so a text may have any number.

// MaxLooseDepth is how deep the standard library lets JSON nest.
const MaxLooseDepth = 10_000

// Valid is json.Valid, but faster.
func Valid(text []byte) bool {
	d := Document{text: text, loose: true}
	return d.space(d.value(d.space(0), 0, 0, 0)) == len(text)
}

// Next returns a member of a valid object or an item of a valid list, whose text begins with its bracket. A name has its quotes. at is 0
// for the first, and then what the last call has returned. That is 0 if there was no further one.
func Next(text []byte, at int) (name, value []byte, after int) {
	d := Document{text: text, loose: true}
	if c := d.peek(at); c == '}' || c == ']' {
		return nil, nil, 0
	}
	if at = d.space(at + 1); d.peek(at) == '}' || d.peek(at) == ']' {
		return nil, nil, 0
	}
	if text[0] == '{' {
		end := d.quoted(at)
		name, at = text[at:end], d.space(d.space(end)+1)
	}
	end := d.value(at, 0, 0, 0)
	return name, text[at:end], d.space(end)
}
