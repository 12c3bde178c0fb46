package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// setListing changes what the listings say about a share or a topic.
func (s *State) setListing(c *controlpb.SetListing, by string) base.Status {
	if why := checkTexts(
		limitedText{"owner", c.GetOwner(), maxShortText}, limitedText{"description", c.GetDescription(), maxLongText},
		limitedText{"contact", c.GetContact(), maxShortText},
	); why.Code != 0 {
		return why
	}
	table, key, what := &s.sharing.shareListings, c.GetShare(), "share "+c.GetShare()
	if name := c.GetTopic(); name != "" {
		t := s.rest.Topic(name)
		if t == nil || t.Share != c.GetShare() {
			return noTopicToSee(name)
		}
		table, key, what = &s.sharing.topicListings, string(t.ID[:]), "topic "+name
	} else if !s.HasShare(key) {
		return noShareToSee(key)
	}
	if changes := changeListing(table, key, c); len(changes) > 0 {
		s.recordSharing(&controlpb.AuditEvent{
			Identity: by, Share: c.GetShare(), Topic: c.GetTopic(), Detail: fmt.Sprintf("describe %s: %s", what, strings.Join(changes, ", ")),
		})
	}
	return base.Status{}
}

// changeListing applies a change to one listing in table, and describes each field that has changed.
func changeListing(table *cow.Map[string, *controlpb.Listing], key string, c *controlpb.SetListing) (changes []string) {
	l := &controlpb.Listing{}
	if have, ok := table.Get(key); ok {
		l = proto.CloneOf(have)
	}
	listedDiffers := l.Listed == nil || l.GetListed() != c.GetListed()
	if c.Listed != nil && listedDiffers {
		l.Listed, changes = new(c.GetListed()), append(changes, fmt.Sprintf("listed %t", c.GetListed()))
	}
	for _, f := range []struct {
		name      string
		have, new *string
	}{{"owner", &l.Owner, c.Owner}, {"contact", &l.Contact, c.Contact}, {"description", &l.Description, c.Description}} {
		if f.new != nil && *f.have != strings.TrimSpace(*f.new) {
			*f.have = strings.TrimSpace(*f.new)
			changes = append(changes, f.name+` "`+*f.have+`"`)
		}
	}
	if len(changes) > 0 {
		table.Set(key, l)
	}
	return changes
}

// listingOfShare returns the listing of a share, or nil if nobody has described the share.
func (s *Reader) listingOfShare(name string) *controlpb.Listing {
	l, _ := s.sharing.shareListings.Get(name)
	return l
}

func (s *Reader) isListed(t *topic.Topic) bool {
	if l, ok := s.sharing.topicListings.Get(string(t.ID[:])); ok && l.Listed != nil {
		return l.GetListed()
	}
	return s.listingOfShare(t.Share).GetListed()
}

// topicListing is the listing of a topic. A missing owner or contact comes from the listing of the topic's share.
type topicListing struct{ owner, description, contact string }

func (s *Reader) listingOfTopic(t *topic.Topic) topicListing {
	own, _ := s.sharing.topicListings.Get(string(t.ID[:]))
	share := s.listingOfShare(t.Share)
	return topicListing{cmp.Or(own.GetOwner(), share.GetOwner()), own.GetDescription(), cmp.Or(own.GetContact(), share.GetContact())}
}

// Kinds of entries in the listings. Results list shares before topics, which is also the alphabetical order of these values.
const (
	kindShare = "share"
	kindTopic = "topic"
)

// Limits of a search in the listings.
const (
	defaultPage  = 50
	maxPage      = 1000
	maxFindWords = 8
)

func pageSize(limit int32) int {
	if limit <= 0 {
		return defaultPage
	}
	return min(int(limit), maxPage)
}

// CheckFind returns an error for a query that Find can't answer.
func CheckFind(q *controlpb.FindRequest) error {
	switch kind := q.GetKind(); {
	case kind != "" && kind != kindShare && kind != kindTopic:
		return fmt.Errorf("kind %.32q is neither share nor topic", kind)
	case len(q.GetWords()) > maxShortText || len(strings.Fields(q.GetWords())) > maxFindWords:
		return fmt.Errorf("a search has at most %d words and %d bytes", maxFindWords, maxShortText)
	}
	return nil
}

// listingsSearch collects one page of results for a search in the listings.
type listingsSearch struct {
	*controlpb.FindRequest
	words                []string // in lower case
	afterKind, afterName string
	page                 *controlpb.FindResponse
	more                 bool
}

// wants reports whether an entry has the kind, share and name that the query asks for. It doesn't check the search words.
func (q *listingsSearch) wants(kind, share, name string) bool {
	return queryFieldMatches(q.GetKind(), kind) && queryFieldMatches(q.GetShare(), share) && queryFieldMatches(q.GetName(), name)
}

func queryFieldMatches(field, value string) bool { return field == "" || field == value }

// found counts an entry of the listings as a hit if its texts contain all search words. It reports whether the hit is on the requested page.
func (q *listingsSearch) found(kind string, texts ...string) bool {
	name := texts[0]
	if len(q.words) > 0 {
		all := strings.ToLower(strings.Join(texts, " "))
		if slices.ContainsFunc(q.words, func(word string) bool { return !strings.Contains(all, word) }) {
			return false
		}
	}
	q.page.Total++
	earlierOfSameKind := kind == q.afterKind && name <= q.afterName
	if kind < q.afterKind || earlierOfSameKind {
		return false
	}
	if q.more = len(q.page.GetEntries()) == pageSize(q.GetLimit()); !q.more {
		q.page.Next = kind + "/" + name
	}
	return !q.more
}

// Find searches the part of the listings that the viewer sees. It reports its progress to visited, which may pause it.
func (s *Reader) Find(v *Viewer, ask *controlpb.FindRequest, visited func(entries int)) *controlpb.FindResponse {
	q := &listingsSearch{FindRequest: ask, words: strings.Fields(strings.ToLower(ask.GetWords())), page: &controlpb.FindResponse{Groups: v.Member}}
	q.afterKind, q.afterName, _ = strings.Cut(ask.GetAfter(), "/")
	if group := ask.GetGroup(); group != "" {
		q.page.Groups = []string{group}
	}
	for name := range base.Each(&s.config.shares, "") {
		l := s.listingOfShare(name)
		if q.wants(kindShare, name, name) && s.seesListing(v, name) && q.found(kindShare, name, l.GetOwner(), l.GetDescription(), l.GetContact()) {
			q.page.Entries = append(q.page.Entries, &controlpb.CatalogueEntry{Share: name, Listing: l})
		}
		visited(1 + len(v.Member))
	}
	sizes := map[string]int32{}
	for t := range s.rest.Topics() {
		sizes[t.Share]++
		if q.wants(kindTopic, t.Share, t.Name) && s.seesTopic(v, t) {
			fields := s.fieldWords(v, t)
			visited(len(fields) / 256)
			if l := s.listingOfTopic(t); q.found(kindTopic, t.Name, l.owner, l.description, l.contact, fields) {
				q.page.Entries = append(q.page.Entries, &controlpb.CatalogueEntry{
					Share: t.Share, Topic: t.Name, Partitions: t.Partitions, HasTable: s.rest.HasTable(t.ID),
					Listing: &controlpb.Listing{Owner: l.owner, Description: l.description, Contact: l.contact, Listed: new(s.isListed(t))},
				})
			}
		}
		visited(1 + len(v.Member))
	}
	for _, e := range q.page.GetEntries() {
		e.ShareTopics = sizes[e.GetShare()]
		for _, group := range q.page.GetGroups() {
			if v.SeesUse(group, e.GetShare()) {
				s.addAccessOf(group, e, s.clock.At(v.Now))
			}
			visited(1 + len(s.sharing.requestsOf[group])/10)
		}
	}
	if !q.more {
		q.page.Next = ""
	}
	return q.page
}

// addAccessOf adds to an entry of the listings whether a group may read or write its topic or share, and the group's waiting request for it.
func (s *Reader) addAccessOf(group string, e *controlpb.CatalogueEntry, now int64) {
	name := cmp.Or(e.GetTopic(), "*") // no topic can be called "*", so only a grant for the whole share covers that name
	may := func(access string) bool {
		return s.config.needsNoGrant(e.GetShare()) || s.config.grantsOf[group].find(e.GetShare(), name, access, false, now) != nil
	}
	if may(controlpb.RoleFetch) {
		e.Readers = append(e.Readers, group)
	}
	if may(controlpb.RoleProduce) {
		e.Writers = append(e.Writers, group)
	}
	if s.TableGrant(group, e.GetShare(), name, now) != nil {
		e.TableReaders = append(e.TableReaders, group)
	}
	for _, r := range s.waitingOf(group) {
		a := r.GetAsk()
		coversName := a.GetTopic() == "" || topicPatternMatches(a.GetTopic(), a.GetPrefix(), name)
		if a.GetShare() == e.GetShare() && coversName {
			e.Request = r.GetNumber()
		}
	}
}

// topicsByShare counts the topics of each share.
func (s *Reader) topicsByShare(visited func(int)) map[string]int32 {
	sizes := map[string]int32{}
	for t := range s.rest.Topics() {
		sizes[t.Share]++
		visited(1)
	}
	return sizes
}

// setShareRole sets the cloud identity that a group uses for a share's bucket in one role, such as fetch.
func (s *State) setShareRole(share string, role *controlpb.ShareRole) base.Status {
	next, why := s.withShareRole(share, role)
	if why.Code != 0 {
		return why
	}
	return s.putShare(next)
}

// withShareRole returns a copy of a share with one bucket role added or replaced. The status says whether the copy is valid.
func (s *Reader) withShareRole(share string, role *controlpb.ShareRole) (*controlpb.Share, base.Status) {
	sh, ok := s.config.shares.Get(share)
	if !ok {
		return nil, base.Refuse(kafka.ResourceNotFound, "there is no share %.80q", share)
	}
	next := proto.CloneOf(sh.PB)
	next.Roles = append(slices.DeleteFunc(next.Roles, func(r *controlpb.ShareRole) bool {
		return r.GetGroup() == role.GetGroup() && r.GetRole() == role.GetRole()
	}), role)
	return next, checkShare(fmt.Sprintf("share %q", share), next, s.rules())
}
