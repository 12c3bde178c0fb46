package mirrortext

import (
	"fmt"
	"strings"
)

// Others are the fields of a mirror's source that its filter doesn't name.
type Others struct {
	Passing  []string `json:"passing,omitempty"`
	Withheld []string `json:"withheld,omitempty"`
	Unknown  string   `json:"unknown,omitempty"` // why they couldn't be read
}

func (x *Others) String() string {
	if x.Unknown != "" {
		return "not known: " + x.Unknown
	}
	var parts []string
	add := func(verb string, names []string) {
		const most = 50
		if more := len(names) - most; more > 0 {
			names = append(names[:most:most], fmt.Sprintf("and %d more", more))
		}
		if len(names) > 0 {
			parts = append(parts, verb+strings.Join(names, ", "))
		}
	}
	add("pass: ", x.Passing)
	if add("don't pass: ", x.Withheld); len(parts) == 0 {
		return "none"
	}
	return strings.Join(parts, "; ")
}
