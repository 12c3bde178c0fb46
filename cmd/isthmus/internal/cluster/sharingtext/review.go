package sharingtext

import (
	"cmp"
	"crypto/sha256"
	_ "embed" // for the page
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// Row is a line of a review in words.
type Row struct {
	Grant, Group, Access, Topics, Until string
	Identities                          []string
	BucketRole                          string
	ApprovedBy, Approved                string // who; when and by what
	LastUsed                            string
	Doctor, DoctorDetail                string
	Decision, DecisionDetail            string
	Open                                bool // it needs a decision
	Unused, Failed                      bool // reasons for a closer look
}

// Rows puts the lines of a review into words.
func Rows(r client.Review) []Row {
	rows := make([]Row, len(r.Lines))
	for i, l := range r.Lines {
		g := l.Grant
		row := Row{
			Grant: g.Name, Group: g.Group, Access: g.Access, Topics: cmp.Or(g.Topic, "all"), Until: "no expiry", Identities: l.Identities,
			BucketRole: cmp.Or(l.BucketRole, "none"), ApprovedBy: cmp.Or(l.ApprovedBy, "not recorded"), Doctor: "not run", Decision: "-",
		}
		if g.Prefix {
			row.Topics += "*"
		}
		if g.Create {
			row.Access += ", create topics"
		}
		if g.ConsumerGroup != "" {
			row.Access += " of " + g.ConsumerGroup
		}
		if l.Ended {
			row.Until = "expired " + words.Date(words.Last(g.Until))
		} else if !g.Until.IsZero() {
			row.Until = words.Date(words.Last(g.Until))
		}
		if len(row.Identities) == 0 {
			row.Identities = []string{"none"}
		}
		if l.Guest != "" {
			row.Identities = []string{GuestReader(l.Guest), "through agents that you run as " + strings.Join(row.Identities, ", ")}
		}
		if !l.ApprovedAt.IsZero() {
			row.Approved = strings.TrimSuffix(words.Date(l.ApprovedAt)+", "+l.Origin, ", ")
		}
		row.addUse(l)
		row.addDecision(l)
		rows[i] = row
	}
	return rows
}

// GuestReader says who uses a guest's grants.
func GuestReader(address string) string { return "whoever has a password of the guest at " + address }

// NeverUsed reports whether a grant is known to be unused. Only reading and writing leave a record, and old grants may have none.
func NeverUsed(l client.ReviewLine) bool {
	return l.LastUsed.IsZero() && !l.ApprovedAt.IsZero() && (l.Grant.Access == controlpb.RoleFetch || l.Grant.Access == controlpb.RoleProduce)
}

func (row *Row) addUse(l client.ReviewLine) {
	switch {
	case !l.LastUsed.IsZero():
		row.LastUsed = words.Date(l.LastUsed)
	case !NeverUsed(l):
		row.LastUsed = "not recorded"
	default:
		row.LastUsed, row.Unused = "never", true
	}
	if p := l.Proof; p != nil {
		row.Doctor, row.DoctorDetail, row.Failed = "passed "+words.Date(p.At), strings.TrimSpace(p.Detail+" (reported by "+p.By+")"), !p.OK
		if !p.OK {
			row.Doctor = "failed " + words.Date(p.At)
		}
	}
}

func (row *Row) addDecision(l client.ReviewLine) {
	switch d := l.Decision; {
	case d != nil:
		row.Decision, row.DecisionDetail = d.Action, strings.TrimSuffix(d.By+", "+words.Date(d.At)+": "+d.Note, ": ")
	case !l.Ended:
		row.Decision, row.Open = "open", true
	}
}

// Facts says what a review is about, and when it was or is due.
func Facts(r client.Review) string {
	facts := []string{words.Plural(int64(r.Topics), "topic") + " in " + r.Bucket}
	if r.Owner != "" {
		facts = append(facts, "owner "+r.Owner)
	}
	switch {
	case r.Number != 0:
		facts = append(facts, fmt.Sprintf("review %d, finished on %s by %s", r.Number, words.ShortDay(r.At), r.By), "the next is due on "+words.ShortDay(r.Due))
	case r.Due.IsZero():
	case r.Due.Before(r.At):
		facts = append(facts, "the review was due on "+words.ShortDay(r.Due)+", which has revoked nothing")
	default:
		facts = append(facts, "the review is due on "+words.ShortDay(r.Due))
	}
	return strings.Join(facts, "; ")
}

// Cautions says what the lines of a review don't show.
func Cautions(r client.Review) []string {
	known := reach.OfReview(r).Map()
	all := known.Leftovers()
	for i, text := range all {
		all[i] = strings.ToUpper(text[:1]) + text[1:]
	}
	if text := generalCaution(r, known); text != "" {
		all = append(all, text)
	}
	return all
}

func generalCaution(r client.Review, known *reach.Map) string {
	if r.Unenforced {
		return "Grants are not enforced: every group can read and write this share."
	}
	for _, l := range r.Lines {
		w := reach.Way{Because: known.Opens(l.Grant.Group, r.Share)}
		if !l.Ended && l.Grant.Access == controlpb.RoleFetch && l.Grant.Topic != "" && w.Because != "" {
			return fmt.Sprintf("A group with a grant to read some topics, such as %s, could read the whole share: %s.", l.Grant.Group, w.Reason())
		}
	}
	for _, l := range r.Lines {
		if !l.Ended && l.Grant.Access == controlpb.AccessTable {
			return "The last use of tables is that of the catalog. Engines that use their role without it appear only in the bucket's own log."
		}
	}
	return ""
}

// Mirrors says who can read records of a share in other shares.
func Mirrors(r client.Review) (lines []string) {
	for _, m := range r.Mirrors {
		has := "has the records of " + m.Source
		if m.Filter != nil {
			has = fmt.Sprintf("gets a part of %s: %s", m.Source, mirrortext.FilterOf(m.Filter))
		}
		lines = append(lines, fmt.Sprintf("The mirror %s in share %s %s. It can be read by %s.", m.Topic, m.Share, has, cmp.Or(strings.Join(m.Readers, ", "), "no group")))
	}
	return lines
}

// ChangesHeading introduces the changes of a review.
func ChangesHeading(r client.Review) string {
	switch {
	case r.Previous.IsZero():
		return "This is the first review of this share."
	case len(r.Changes) == 0:
		return "Nothing has changed since the review of " + words.ShortDay(r.Previous) + "."
	}
	return "Changes since the review of " + words.ShortDay(r.Previous) + ":"
}

//go:embed review.html
var pageText string

var page = template.Must(template.New("").Funcs(template.FuncMap{
	"rows": Rows, "facts": Facts, "cautions": Cautions, "mirrors": Mirrors, "changes": ChangesHeading, "day": words.Day, "text": printable.Line,
}).Parse(pageText))

// WritePage writes reviews as a page to print and sign. It loads nothing and runs no script. The page names the SHA-256 of the reviews as
// JSON, which ties a signed copy to the stored review.
func WritePage(w io.Writer, cluster string, reviews []client.Review, now time.Time) error {
	hash := sha256.New()
	if err := json.NewEncoder(printable.Writer{To: hash, JSON: true}).Encode(reviews); err != nil {
		return fmt.Errorf("encode the reviews: %w", err)
	}
	draft := false
	for _, r := range reviews {
		draft = draft || r.Number == 0
	}
	data := struct {
		Cluster, Digest string
		Reviews         []client.Review
		Now             time.Time
		Draft           bool
	}{cluster, fmt.Sprintf("%x", hash.Sum(nil)), reviews, now, draft}
	if err := page.Execute(w, data); err != nil {
		return fmt.Errorf("write the page of the review: %w", err)
	}
	return nil
}

// Proof sums up the checks of doctor for the control plane. as names the credentials that it used.
func Proof(group, share, role, as string, checks []preflight.Check) client.Proof {
	code := preflight.ExitCode(checks) // some checks need objects that only the bucket's owner can store, and are inconclusive without
	p := client.Proof{Group: group, Share: share, Role: role, OK: code == 0 || (code == 3 && preflight.Works(checks))}
	var parts []string
	for _, c := range checks {
		switch {
		case p.OK && c.Result == preflight.OK:
			parts = append(parts, c.Name)
		case p.OK:
			parts = append(parts, "not checked: "+c.Name)
		case c.Result != preflight.OK:
			parts = append(parts, strings.TrimSuffix(fmt.Sprintf("%s %s: %s", c.Name, c.Result, c.Detail), ": "))
		}
	}
	p.Detail = "as " + as + ": " + strings.Join(parts, "; ")
	return p
}
