package console

import (
	"fmt"
	"html/template"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console/mesh"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// functions are what templates can call.
var functions = template.FuncMap{
	"link": link, "path": pathTo, "short": short, "brief": brief, "text": printable.Line, "lines": printable.Lines, "join": strings.Join,
	"count": count, "plural": plural, "size": overview.Size, "rate": rate, "span": overview.Duration, "dollars": dollars, "gib": gib,
	"day": words.ShortDay, "lastDay": words.LastDay,
	"clock": clock, "ago": ago, "verb": words.ShortVerb, "covers": covers, "level": levelName, "command": shownCommand, "rights": describeRights,
	"identity": identity, "reader": readerLink, "person": person, "advice": advice, "pasted": play.Pasted,
	"rem": func(sixteenths int) string { return fmt.Sprintf("%grem", float64(sixteenths)/16) },
}

// link returns an address with parameters, which come in pairs of name and value. It leaves out the empty ones.
func link(path string, pairs ...string) string {
	query := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		if query.Set(pair[0], pair[1]); pair[1] == "" {
			query.Del(pair[0])
		}
	}
	if len(query) == 0 {
		return path
	}
	return path + "?" + query.Encode()
}

// pathTo returns the address of a topic, share or group.
func pathTo(kind, name string) string { return "/" + kind + "s/" + url.PathEscape(name) }

// short makes a name fit into a row. It leaves out the middle, because long names often differ at the end.
func short(name string) string {
	const most = 64
	r := []rune(printable.Line(name))
	if len(r) <= most {
		return string(r)
	}
	return string(r[:most/2]) + "…" + string(r[len(r)-most/2+1:])
}

// person shortens an identity to the name of its user, role or certificate, and the account or trust domain that vouches for that name.
// Every account can have an "admin". The audit shows all of it.
func person(identity string) string {
	var home string
	if rest, ok := strings.CutPrefix(identity, "spiffe://"); ok {
		home, _, _ = strings.Cut(rest, "/")
	} else if parts := strings.SplitN(identity, ":", 6); len(parts) == 6 && parts[0] == "arn" {
		home = parts[4]
	}
	if home == "" {
		return short(identity)
	}
	return short(identity[strings.LastIndexAny(identity, "/:")+1:]) + " (" + short(home) + ")"
}

// brief makes a text fit into a row.
func brief(text string) string {
	const most = 200
	r := []rune(printable.Line(text))
	if len(r) <= most {
		return string(r)
	}
	return string(r[:most-1]) + "…"
}

// sentence turns a message for the terminal, which begins with a word of ours, into a short sentence.
func sentence(message string) string {
	first, size := utf8.DecodeRuneInString(message)
	return brief(string(unicode.ToUpper(first)) + message[size:] + ".")
}

// count formats an integer of any size with commas.
func count(n any) string { return humanize.Comma(whole(n)) }

func whole(n any) int64 {
	switch n := n.(type) {
	case int:
		return int64(n)
	case int32:
		return int64(n)
	}
	return n.(int64) // templates pass only these three types, and report a panic as an error
}

func plural(n any, noun string) string { return words.CountOf(whole(n), noun) }

func rate(bytes int64) string {
	if bytes == 0 {
		return "idle"
	}
	return overview.Size(bytes) + "/s"
}

func gib(n float64) string { return overview.Size(int64(n * float64(units.GiB))) }

func dollars(amount float64) string { return words.Money("$", amount) }

func clock(t time.Time) string { return t.UTC().Format("2 Jan 15:04:05") }

// ago says roughly how far a time is from now, in the past or the future.
func ago(now, t time.Time) string {
	switch d := now.Sub(t); {
	case d.Abs() < time.Minute:
		return "just now"
	case d < 0:
		return "in " + words.Span(d.Abs())
	default:
		return words.Span(d) + " ago"
	}
}

// Kinds of access.
const (
	fetch       = "fetch"
	produce     = "produce"
	tableAccess = "table" // by query engines
)

// covers names the topics of a grant or request.
func covers(topic string, prefix bool) string {
	if topic == "" {
		return "all topics"
	}
	return words.Pattern(short(topic), prefix)
}

// levelName is the class that colours a level.
func levelName(l mesh.Level) string { return [...]string{"", "warning", "problem"}[l] }

func describeRights(r client.Rights) string { return rightsText(r.Admin, r.View, r.Own, r.Member) }

func rightsText(admin, view bool, own, member []string) string {
	if admin {
		return "admin"
	}
	var all []string
	if view {
		all = append(all, "view")
	}
	if len(own) > 0 {
		all = append(all, "owns "+words.Some(own))
	}
	if len(member) > 0 {
		all = append(all, "member of "+words.Some(member))
	}
	return strings.Join(all, ", ")
}

// matches reports whether each word occurs in one of the texts, in any letter case.
func matches(words string, texts ...string) bool {
	if words == "" {
		return true
	}
	all := strings.ToLower(strings.Join(texts, "\n"))
	for word := range strings.FieldsSeq(strings.ToLower(words)) {
		if !strings.Contains(all, word) {
			return false
		}
	}
	return true
}
