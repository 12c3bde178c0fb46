package cloudpolicy

import (
	"bytes"
	"encoding/json"
	"strings"
)

// JSON encodes what NewGoogle and NewAzure return. Unlike json.Marshal, it keeps && as it is.
func JSON(v any, compact bool) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if !compact {
		e.SetIndent("", "  ")
	}
	if err := e.Encode(v); err != nil {
		panic(err) // the types have only strings
	}
	return strings.TrimSuffix(b.String(), "\n")
}
