package shares

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// listingFlags holds the flags that describe a share or a topic in the listings.
type listingFlags struct {
	flags                       *pflag.FlagSet
	owner, description, contact string
	listed                      bool
}

// AddListingFlags adds the flags of a share or a topic.
func AddListingFlags(flags *pflag.FlagSet, what string) *listingFlags {
	f, inherited := &listingFlags{flags: flags}, ""
	if what == "topic" {
		inherited = "; default: its share's"
	}
	f.flags.StringVar(&f.owner, "owner", "", "team or person that isthmus find names as owner, which gives no right"+inherited)
	f.flags.StringVar(&f.description, "description", "", "what the "+what+" contains, for isthmus find")
	f.flags.StringVar(&f.contact, "contact", "", "where to ask about it, such as an email address"+inherited)
	f.flags.BoolVar(&f.listed, "listed", false, "let members of all groups find it; --listed=false hides it"+inherited)
	return f
}

func (f *listingFlags) Given() bool {
	return f.flags.Changed("owner") || f.flags.Changed("description") || f.flags.Changed("contact") || f.flags.Changed("listed")
}

// Put stores the flags that are given for a share or a topic.
func (f *listingFlags) Put(ctx context.Context, o *cli.Operator, l client.ListingChange) error {
	if !f.Given() {
		return nil
	}
	text := func(flag, value string) *string {
		if !f.flags.Changed(flag) {
			return nil
		}
		return new(strings.ToValidUTF8(value, "\uFFFD"))
	}
	l.Owner, l.Description, l.Contact = text("owner", f.owner), text("description", f.description), text("contact", f.contact)
	if f.flags.Changed("listed") {
		l.Listed = &f.listed
	}
	return o.Client.SetListing(ctx, l)
}

// PutOfNew is put for a share or a topic that the command has just created.
func (f *listingFlags) PutOfNew(ctx context.Context, o *cli.Operator, l client.ListingChange) error {
	what, name := "topic", l.Topic
	if name == "" {
		what, name = "share", l.Share
	}
	if err := f.Put(ctx, o, l); err != nil {
		return fmt.Errorf("%w (the %s exists: describe it with isthmus %s alter %s)", err, what, what, name)
	}
	return nil
}

// ListingOf returns what the listings say about a share or a topic.
func ListingOf(ctx context.Context, o *cli.Operator, kind, name string) (client.Listing, error) {
	page, err := o.Client.Find(ctx, client.FindQuery{Kind: kind, Name: name})
	if len(page.Entries) == 0 {
		return client.Listing{}, err
	}
	return page.Entries[0].Listing, nil
}

// ListingLines returns the names and values of what is set in a listing.
func ListingLines(l client.Listing) (lines [][]any) {
	for _, f := range [][2]string{{"owner", l.Owner}, {"contact", l.Contact}, {"description", l.Description}} {
		if f[1] != "" {
			lines = append(lines, []any{f[0], printable.Line(f[1])})
		}
	}
	if l.Listed {
		lines = append(lines, []any{"listed", "yes"})
	}
	return lines
}
