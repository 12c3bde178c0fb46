package client

import (
	"cmp"
	"context"
	"fmt"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Listing describes a share or a topic in the listings.
type Listing struct {
	Owner       string `json:"owner,omitempty"` // a name for people. It gives no right
	Description string `json:"description,omitempty"`
	Contact     string `json:"contact,omitempty"`
	Listed      bool   `json:"listed"` // members of all groups can find it
}

func listingOf(l *controlpb.Listing) Listing {
	return Listing{l.GetOwner(), l.GetDescription(), l.GetContact(), l.GetListed()}
}

// ListingChange changes the listing of a share or of a topic. Fields that are nil stay as they are.
type ListingChange struct {
	Share, Topic                string // one of them
	Owner, Description, Contact *string
	Listed                      *bool
}

// SetListing changes the listing of a share or a topic. It needs admin, or own for the share.
func (c *Client) SetListing(ctx context.Context, l ListingChange) error {
	set := &controlpb.SetListing{Share: l.Share, Topic: l.Topic, Owner: l.Owner, Description: l.Description, Contact: l.Contact, Listed: l.Listed}
	_, err := c.changeSharing(ctx, "describe "+cmp.Or(l.Topic, l.Share), onceATerm,
		&controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_SetListing{SetListing: set}})
	return err
}

// FindQuery searches the listings. Empty fields match all.
type FindQuery struct {
	Words string // each must occur in the name, owner, description or contact, in any letter case
	Kind  string // share or topic
	Share string // only this share and its topics
	Name  string // only this exact name
	Group string // whose access to report; empty: that of the caller's groups
	After string // Next of the previous page
	Limit int32  // 0: 50; at most 1,000
}

// ListingsPage is one page of the listings.
type ListingsPage struct {
	Entries []ListingEntry `json:"entries"`          // shares by name, then topics by name
	Total   int32          `json:"total"`            // on all pages
	Next    string         `json:"next,omitempty"`   // empty: this is the last page
	Groups  []string       `json:"groups,omitempty"` // whose access is reported
}

// ListingEntry is a share or a topic. A topic has the owner, contact and visibility of its share, unless it has its own.
type ListingEntry struct {
	Share string `json:"share"`
	Topic string `json:"topic,omitempty"` // empty: the entry is the share
	Listing
	ShareTopics int32    `json:"share_topics"`
	Partitions  int32    `json:"partitions,omitempty"`
	Readers     []string `json:"readers,omitempty"` // those of ListingsPage.Groups that may read all of it
	Writers     []string `json:"writers,omitempty"`
	Request     uint64   `json:"request,omitempty"` // of one of those groups, waiting for a decision

	HasTable     bool     `json:"has_table,omitempty"`
	TableReaders []string `json:"table_readers,omitempty"` // those of the groups that may read its table, or all tables of the share
}

// Find searches the part of the listings that the caller may see.
func (c *Client) Find(ctx context.Context, q FindQuery) (ListingsPage, error) {
	ask := &controlpb.FindRequest{Words: toUTF8(q.Words), Kind: q.Kind, Share: q.Share, Name: q.Name, Group: q.Group, After: q.After, Limit: q.Limit}
	got, err := controlpb.NewSharingServiceClient(c.conn(always)).Find(ctx, ask)
	if err != nil {
		return ListingsPage{}, fmt.Errorf("find shares and topics: %w", err)
	}
	page := ListingsPage{Entries: []ListingEntry{}, Total: got.GetTotal(), Next: got.GetNext(), Groups: got.GetGroups()}
	for _, e := range got.GetEntries() {
		page.Entries = append(page.Entries, ListingEntry{
			Share: e.GetShare(), Topic: e.GetTopic(), Listing: listingOf(e.GetListing()), ShareTopics: e.GetShareTopics(),
			Partitions: e.GetPartitions(), Readers: e.GetReaders(), Writers: e.GetWriters(), Request: e.GetRequest(),
			HasTable: e.GetHasTable(), TableReaders: e.GetTableReaders(),
		})
	}
	return page, nil
}
