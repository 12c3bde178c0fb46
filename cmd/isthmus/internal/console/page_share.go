package console

import "github.com/isthmusdata/isthmus/control/client"

type sharePage struct {
	client.ListingEntry
	Bucket           string
	Stored           int64
	Trouble, Class   string // of the bucket
	Writers, Readers string // how many
	Urgent           []use
	Actions          []choice
	Uses             table[use]
	Topics           table[topicRow]
}

// describeShare returns nil for a share that the person doesn't see.
func (v *visit) describeShare(name string) *sharePage {
	found := v.find(client.FindQuery{Kind: "share", Name: name})
	if name == "" || len(found.Entries) == 0 {
		return nil
	}
	p := &sharePage{ListingEntry: found.Entries[0]}
	if s := v.cluster.shares[name]; s != nil {
		p.Bucket, p.Stored = bucketName(s.Bucket), s.StoredBytes
		p.Trouble, p.Class = s.Note, levelName(s.Level)
	}
	uses := urgentFirst(where(v.cluster.uses, func(u use) bool { return u.Share == name }))
	p.Uses, p.Urgent = useColumns.top(v, "uses", uses, link("/map", "view", "table", "share", name)), first(where(uses, func(u use) bool { return u.Note != "" }), glanceRows)
	if v.seesShare(name) {
		p.Writers, p.Readers = headcount(where(uses, func(u use) bool { return !u.Reads })), headcount(where(uses, func(u use) bool { return u.Reads }))
	}
	if v.rights.Decides(name) {
		p.Actions = []choice{
			{Label: "Invite a new account", Link: link("/do/invite", "share", name), Class: "primary"}, {Label: "Let an existing group in", Link: link("/do/grant", "share", name)},
			{Label: "Review access", Link: link("/do/review", "share", name)}, {Label: "Create a topic", Link: link("/do/create-topic", "share", name)},
		}
	}
	if _, ask := v.yours(p.ListingEntry); ask != "" {
		p.Actions = append(p.Actions, choice{Label: "Ask for access", Link: ask})
	}
	return p
}

// seesShare reports whether the person sees all who use a share.
func (v *visit) seesShare(name string) bool { return v.rights.SeesAll() || v.rights.Decides(name) }

func (v *visit) share() *page {
	name := v.r.PathValue("name")
	p := v.describeShare(name)
	if p == nil {
		return v.missing("share", name)
	}
	p.Topics = v.someEntries(client.FindQuery{Kind: "topic", Share: name}, link("/topics", "share", name))
	return &page{Template: "share", Title: name, Tab: "listings", Data: p}
}
