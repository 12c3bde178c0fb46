package console

import (
	"cmp"
	"regexp"
	"strconv"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/overview"
	"github.com/isthmusdata/isthmus/control/client"
)

// auditReads is how many answers of the control plane one page may need. An answer can be empty, if few events match.
const auditReads = 8

// auditKinds are the kinds of events behind each choice. The default is changes, which others would bury.
var auditKinds = map[string][]string{
	"": {"change", "join"}, "topics": {"topic"}, "logins": {"login"}, "denied": {"denied"}, "use": {produce, fetch, tableAccess}, "all": nil,
}

// putGrant matches the most common change, whose text is easier to read with the group first.
var putGrant = regexp.MustCompile(`^put grant (\S+): group (.*)$`)

var exactTime = regexp.MustCompile(`(\d{4}-\d\d-\d\d)T(\d\d:\d\d):\d\dZ`)

type eventRow struct {
	client.AuditEvent
	Who, What string
}

// events returns the newest events of a search, and the number before which the next ones are, or 0.
func (v *visit) events(q client.AuditSearch) ([]eventRow, uint64) {
	type answer struct {
		rows []eventRow
		next uint64
	}
	q.NewestFirst = true
	got := read(v, fresh, "audit", q, func() (a answer, _ error) {
		next := &q
		for i := 0; i < auditReads && next != nil && len(a.rows) < int(q.Limit); i++ {
			ask := *next
			ask.Limit = q.Limit - int32(len(a.rows))
			events, more, err := v.source.AuditPage(v.ctx, ask)
			if err != nil {
				return a, err
			}
			for _, e := range events {
				a.rows = append(a.rows, describeEvent(e))
			}
			next = more
		}
		if next != nil {
			a.next = next.Before
		}
		return a, nil
	})
	return got.rows, got.next
}

func describeEvent(e client.AuditEvent) eventRow {
	row := eventRow{AuditEvent: e, Who: cmp.Or(e.Identity, e.Agent, e.Group), What: e.Detail}
	if did := map[string]string{produce: "wrote", fetch: "read"}[e.Kind]; did != "" {
		row.What = did + " " + plural(e.Records, "record") + ", " + overview.Size(e.Bytes) + " " + e.Detail
	}
	row.What = exactTime.ReplaceAllString(row.What, "$1 $2")
	row.What = cmp.Or(putGrant.ReplaceAllString(row.What, "$2, by the grant $1"), e.Kind)
	return row
}

func (v *visit) audit() *page {
	q := client.AuditSearch{
		AuditQuery: client.AuditQuery{Group: v.param("group"), Share: v.param("share"), Topic: v.param("topic"), Limit: pageRows},
		Kinds:      auditKinds[v.param("show")], Contains: v.param("q"), Before: v.number("before"),
	}
	data := struct {
		Filter filter
		About  string
		Table  table[eventRow]
	}{About: cmp.Or(q.Topic, q.Group, q.Share)}
	chips := v.choices("show", "", "Changes", "topics", "Topics", "logins", "Logins", "denied", "Denied", "use", "Reads and writes", "all", "All")
	data.Filter = v.filter("Person, group, share or any word", chips, "show", "group", "share", "topic")
	var next uint64
	if data.Table.Rows, next = v.events(q); next > 0 {
		data.Table.Pager.Next = v.here("before", strconv.FormatUint(next, 10))
	}
	if q.Before > 0 {
		data.Table.Pager.First = v.here()
	}
	// A search may read a year of events from the bucket, so it isn't repeated.
	return &page{Template: "audit", Title: "Audit", Tab: "audit", Data: data, Still: true}
}
