package standin

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

// object is a stored object. It is replaced, never changed.
type object struct {
	body     []byte
	modified time.Time
}

// bucket has objects by key.
type bucket map[string]object

// page returns up to most keys with a prefix, from the key first on, and the key that the next page begins with.
func (b bucket) page(prefix, first string, most int) (keys []string, next string) {
	for _, key := range slices.Sorted(maps.Keys(b)) {
		if key < first || !strings.HasPrefix(key, prefix) {
			continue
		}
		if len(keys) == most {
			return keys, key
		}
		keys = append(keys, key)
	}
	return keys, ""
}

// part returns the part of body that a Range header names. status is 200, 206 or 416.
func part(header string, body []byte) (some []byte, contentRange string, status int) {
	if header == "" {
		return body, "", http.StatusOK
	}
	size := int64(len(body))
	first, last := int64(0), size-1
	if n, _ := fmt.Sscanf(header, "bytes=%d-%d", &first, &last); n == 0 || first >= size || last < first {
		return nil, fmt.Sprintf("bytes */%d", size), http.StatusRequestedRangeNotSatisfiable
	}
	last = min(last, size-1)
	return body[first : last+1], fmt.Sprintf("bytes %d-%d/%d", first, last, size), http.StatusPartialContent
}
