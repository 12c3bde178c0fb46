package mirrortext

import (
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// ShareFor returns the default share of a group's mirrors.
func ShareFor(group string) string { return "for-" + group }

// Partner returns the group for which isthmus invite create manages the mirror, or "". That is its only reader, if the mirror has the name
// that this command gives it.
func (m Mirror) Partner() string {
	readers := slices.DeleteFunc(slices.Clone(m.Readers), func(group string) bool { return group == m.Group })
	if m.SourceShare == "" || m.Topic != m.Source+"-"+m.Share || len(readers) != 1 {
		return ""
	}
	return readers[0]
}

// Invite returns the command that gives a partner the mirror's source through a filter, which may be nil.
func (m Mirror) Invite(group string, f *Filter) string {
	command := "isthmus invite create " + shell.Quote(group) + " --topic " + shell.Quote(m.Source)
	if m.Share != ShareFor(group) {
		command += " --mirror-share " + shell.Quote(m.Share)
	} else if f == nil {
		command += " --mirror"
	}
	return command + f.Flags()
}

// Flags returns the flags that ask for the filter, each after a space.
func (f *Filter) Flags() (flags string) {
	if f == nil {
		return ""
	}
	add := func(flag, value string) {
		if value != "" {
			flags += " --" + flag + " " + shell.Quote(value)
		}
	}
	for _, condition := range f.Where {
		add("where", condition)
	}
	add("keep", strings.Join(f.Keep, ","))
	add("hash", strings.Join(f.Hash, ","))
	add("envelope", f.Envelope)
	add("format", f.Format)
	return flags
}
