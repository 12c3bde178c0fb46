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

// Next returns a member of an object or an item of a list, whose text begins with its bracket. A name has its quotes. at is 0 for the
// first, and then what the last call has returned. That is 0 after the last one, and negative if the text is not valid.
func Next(text []byte, at int) (name, value []byte, after int) {
	d := Document{text: text, loose: true}
	closing := text[0] + '}' - '{' // ] is as far from [
	switch first := d.space(at + 1); {
	case d.peek(at) == closing && first == len(text), at == 0 && d.peek(first) == closing && d.space(first+1) == len(text):
		return nil, nil, 0
	case at > 0 && d.peek(at) != ',':
		return nil, nil, failed
	default:
		at = first
	}
	if closing == '}' {
		end := d.quoted(at)
		colon := d.space(end)
		if d.peek(at) != '"' || d.peek(colon) != ':' {
			return nil, nil, failed
		}
		name, at = text[at:end], d.space(colon+1)
	}
	end := d.value(at, 0, 0, 1)
	if end < 0 {
		return nil, nil, failed
	}
	return name, text[at:end], d.space(end)
}
