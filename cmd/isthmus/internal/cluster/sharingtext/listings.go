package sharingtext

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
)

// Access says what some groups may do with an entry of the listings. It is empty if there are no groups.
func Access(e client.ListingEntry, groups []string) string {
	var parts []string
	add := func(verb string, who []string) {
		switch {
		case len(who) == 0:
		case len(groups) == 1:
			parts = append(parts, verb)
		default:
			parts = append(parts, verb+" as "+strings.Join(who, ", "))
		}
	}
	add("read", e.Readers)
	add("write", e.Writers)
	add("query", e.TableReaders)
	if e.Request != 0 {
		parts = append(parts, fmt.Sprintf("asked (request %d)", e.Request))
	}
	if len(parts) == 0 && len(groups) > 0 {
		return "none"
	}
	return strings.Join(parts, ", ")
}

// HowToAsk returns the command that asks to read an entry, or "" if one of the groups may read it or has asked.
func HowToAsk(e client.ListingEntry, groups []string) string {
	if len(e.Readers)+len(e.TableReaders) > 0 || e.Request != 0 {
		return ""
	}
	group := "GROUP"
	if len(groups) == 1 {
		group = groups[0]
	}
	command := fmt.Sprintf("isthmus request create --group %s --share %s", group, e.Share)
	if e.Topic != "" {
		command += " --topic=" + e.Topic // a topic's name may begin with a dash
	}
	return command + " --access read --reason TEXT"
}
