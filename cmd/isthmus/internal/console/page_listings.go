package console

import (
	"cmp"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/control/client"
)

// sparkPoints is the number of points of the chart in a row.
const sparkPoints = 15

// topicRow is a topic or a share in a table.
type topicRow struct {
	client.ListingEntry
	Numbers *overview.Topic // nil: it is a share, or the person may not see them
	Stored  int64
	Chart   chart
	Schema  schemaGlance
	Yours   string // the access of the person's groups
	Ask     string // link
}

type listingsPage struct {
	Filter filter
	Share  string
	Table  table[topicRow]
}

func (v *visit) listings() *page {
	p := listingsPage{Share: v.param("share")}
	p.Filter = v.filter("Name, owner, text or field", []choice{
		{Label: "All", Link: v.here("kind", "", "sort", ""), Chosen: v.param("kind") == "" && v.param("sort") != "busy" && v.param("sort") != "large"},
		{Label: "Shares", Link: v.here("kind", "share", "sort", ""), Chosen: v.param("kind") == "share"},
		{Label: "Busiest topics", Link: v.here("kind", "", "sort", "busy"), Chosen: v.param("sort") == "busy"},
		{Label: "Largest topics", Link: v.here("kind", "", "sort", "large"), Chosen: v.param("sort") == "large"},
	}, "kind", "share")
	q, s := client.FindQuery{Words: p.Filter.Word, Kind: v.param("kind"), Share: p.Share}, entryColumns.sorting(v, "")
	if order := v.param("sort"); order == "busy" || order == "large" {
		t := paged(v, where(v.sortedTopics(order), func(t overview.Topic) bool {
			return (p.Share == "" || t.Share == p.Share) && matches(p.Filter.Word, t.Name)
		}))
		p.Filter.Hint, p.Table = "Name", table[topicRow]{Rows: v.topicRows(t.Rows, nil), Total: t.Total, Pager: t.Pager}
	} else if column, _ := s.chosen(); column != "" {
		p.Table = v.entryTable(entryColumns.paged(v, "", v.matchingEntries(q)))
	} else {
		q.After, q.Limit = v.query.Get("after"), pageRows
		found := v.find(q)
		p.Table = table[topicRow]{Rows: v.topicRows(nil, found.Entries), Total: int(found.Total)}
		if found.Next != "" {
			p.Table.Pager.Next = v.here("after", found.Next)
		}
		if v.query.Get("after") != "" {
			p.Table.Pager.First = v.here()
		}
		if p.Table.Pager != (pager{}) {
			p.Table.Pager.Text = count(len(found.Entries)) + " of " + count(found.Total)
		}
	}
	p.Table.sorting = s
	return &page{Template: "listings", Title: "Topics", Tab: "listings", Data: p}
}

func (v *visit) find(q client.FindQuery) client.ListingsPage {
	return read(v, fresh, "find", q, func() (client.ListingsPage, error) { return v.source.Find(v.ctx, q) })
}

// sortedTopics returns all topics, the busiest or the largest first.
func (v *visit) sortedTopics(order string) []overview.Topic {
	return read(v, fresh, "sorted topics", order, func() ([]overview.Topic, error) {
		weight := func(t *overview.Topic) int64 { return t.Throughput.BytesIn + t.Throughput.BytesOut }
		if order == "large" {
			weight = func(t *overview.Topic) int64 { return t.StoredBytes }
		}
		all := slices.Clone(v.cluster.TopicList)
		slices.SortFunc(all, func(a, b overview.Topic) int {
			return cmp.Or(cmp.Compare(weight(&b), weight(&a)), cmp.Compare(a.Name, b.Name))
		})
		return all, nil
	})
}

func (v *visit) histories(topics []string) map[string]client.History {
	if len(topics) == 0 {
		return nil
	}
	return read(v, fresh, "histories", topics, func() (map[string]client.History, error) { return v.source.Histories(v.ctx, topics) })
}

// topicRows returns the rows for topics, or for entries of the listings.
func (v *visit) topicRows(topics []overview.Topic, entries []client.ListingEntry) (rows []topicRow) {
	for _, t := range topics {
		entries = append(entries, client.ListingEntry{Share: t.Share, Topic: t.Name})
	}
	var names []string
	for _, e := range entries {
		row := topicRow{ListingEntry: e}
		if t, ok := v.cluster.topic(e.Topic); ok {
			row.Numbers, row.Stored, names = &t, t.StoredBytes, append(names, t.Name)
		} else if s := v.cluster.shares[e.Share]; s != nil && e.Topic == "" {
			row.Stored = s.StoredBytes
		}
		if len(topics) == 0 {
			row.Yours, row.Ask = v.yours(e)
		}
		rows = append(rows, row)
	}
	v.addSchemas(rows)
	histories := v.histories(names)
	for i := range rows {
		if t := rows[i].Numbers; t != nil {
			rows[i].Chart = chartOf(histories[t.Name], t.Throughput, sparkPoints)
		}
	}
	return rows
}

// yours tells the member of a group what it may do with an entry, or how to ask for it.
func (v *visit) yours(e client.ListingEntry) (text, ask string) {
	switch {
	case len(v.rights.Member) == 0:
		return "", ""
	case len(e.Readers) > 0 && len(e.Writers) > 0:
		return "you read and write", ""
	case len(e.Readers) > 0:
		return "you read", ""
	case len(e.TableReaders) > 0 && len(e.Writers) == 0:
		text = "you query"
	case e.Request != 0:
		return "you have asked", ""
	case len(e.Writers) > 0:
		text = "you write"
	}
	return text, link("/do/ask", "share", e.Share, "topic", e.Topic)
}

type searchPage struct {
	Topics  table[topicRow]
	Groups  table[*group]
	Readers table[readerRow]
}

func (v *visit) search() *page {
	word := v.param("q")
	p := searchPage{
		Topics:  v.someEntries(client.FindQuery{Words: word}, link("/topics", "q", word)),
		Groups:  groupColumns.top(v, "groups", v.matchingGroups(word), link("/groups", "q", word)),
		Readers: v.someReaders(client.ReadersQuery{Word: word}, link("/consumer-groups", "q", word)),
	}
	return &page{Template: "search", Title: "Search", Data: p}
}
