// Package audittext shows events of the audit log to people: as sentences, and as rows of a spreadsheet.
//
// An event's stored text is replicated state, and archives keep it for years. So the sentence is made from that text when it is shown.
// Outside of “quotation marks”, a sentence has only our words, and names without spaces. A text that no rule knows is quoted whole.
package audittext

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/control/client"
)

// cutAt is the length from which a stored text may have lost its end: 1,024 bytes, less a part of a character.
const cutAt = 1021

// Sentence says who did what, in one printable line.
type Sentence struct{ Who, What string }

func (s Sentence) String() string { return s.Who + " " + s.What }

// Of returns the sentence for an event. It leaves the event's time and group to the caller's columns.
func Of(e client.AuditEvent) Sentence {
	what, by, ok := say(e.Kind, e.Detail, &e)
	if !ok {
		what = "caused an event of the kind " + name(e.Kind) + field("about", &e) + ": " + verbatim(e.Detail)
	}
	if len(e.Detail) >= cutAt {
		what += " (the log may have cut this short)"
	}
	return Sentence{cmp.Or(author(&e), by, "somebody"), what}
}

func author(e *client.AuditEvent) string {
	switch user, atAgent := strings.CutSuffix(e.Identity, " at agent "+e.Agent); {
	case e.Identity == "" && e.Agent != "":
		return "agent " + name(e.Agent)
	case e.Identity == "", e.Identity == "anybody on this machine":
		return e.Identity
	case atAgent:
		return name(user) + " at agent " + name(e.Agent)
	}
	return name(e.Identity)
}

// matcher is a compiled rule.
type matcher struct {
	rule
	pattern *regexp.Regexp
	slots   []slot
}

// matchers are compiled at first use, so that other commands start fast.
var matchers = sync.OnceValue(func() map[string][]matcher {
	all := map[string][]matcher{}
	for kind, list := range rules {
		for _, r := range list {
			m := matcher{rule: r}
			m.pattern = regexp.MustCompile("(?s)^" + expand(r.stored, regexp.QuoteMeta, func(key string) string {
				m.slots = append(m.slots, slots[key])
				return "(" + slots[key].pattern + ")"
			}) + "$")
			all[kind] = append(all[kind], m)
		}
	}
	return all
})

// expand rewrites the plain parts of one of our templates, and the keys in braces. It never reads what it has written.
func expand(template string, plain, key func(string) string) (text string) {
	for {
		before, rest, found := strings.Cut(template, "{")
		if text += plain(before); !found {
			return text
		}
		before, template, _ = strings.Cut(rest, "}")
		text += key(before)
	}
}

// say applies the first rule of a kind that matches the whole of a stored text.
func say(kind, stored string, e *client.AuditEvent) (what, by string, ok bool) {
	for _, m := range matchers()[kind] {
		found := m.pattern.FindStringSubmatch(stored)
		if found == nil {
			continue
		}
		ok = true
		for i, s := range m.slots {
			switch part := &found[i+1]; {
			case !ok:
			case s.rules != "":
				*part, _, ok = say(s.rules, *part, e)
			case s.isGroup:
				ok = *part == e.Group
			case s.show != nil:
				*part = s.show(*part)
			}
		}
		if ok {
			return expand(m.shown, strings.Clone, func(key string) string {
				if i, err := strconv.Atoi(key); err == nil {
					return found[i]
				}
				return field(key, e)
			}), m.by, true
		}
	}
	return "", "", false
}

// field returns words for the fields of an event that its text doesn't repeat.
func field(key string, e *client.AuditEvent) string {
	with := func(lead, value string) string {
		if value == "" {
			return ""
		}
		return lead + name(value)
	}
	switch key {
	case "amount":
		return words.CountOf(e.Records, "record") + " (" + overview.Size(e.Bytes) + ")"
	case "offsets":
		return words.CountOf(e.Records, "offset")
	case "topic":
		return cmp.Or(with("", e.Topic), "other topics")
	case "group":
		return name(e.Group)
	case "in share":
		return with(" in the share ", e.Share)
	case "about":
		return with(" for the topic ", e.Topic) + field("in share", e)
	case "by grant":
		return with(", by the grant ", e.Grant)
	case "renews":
		return with(", to renew the grant ", e.Grant)
	case "as agent":
		if e.Identity != "" { // otherwise the agent is the author
			return with(" as agent ", e.Agent)
		}
	}
	return ""
}
