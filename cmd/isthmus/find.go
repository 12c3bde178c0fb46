package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/sharing"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newFind() *cobra.Command {
	var q client.FindQuery
	cmd := &cobra.Command{
		Use: "find [WORD...]", Short: "Search the catalogue of shares and topics", Args: cobra.ArbitraryArgs, ValidArgsFunction: freely,
		Long: `find lists the shares and topics that have every WORD in their name, owner, description or contact, in any letter case. It says whether
your group may read them, and how to ask.

Members of a group find what is listed, and what their group has a grant for. Owners find everything in their shares, and describe it with
isthmus share alter and isthmus topic alter.`,
		Example: "  isthmus find orders\n  isthmus find paid orders --kind topic --group analytics",
	}
	f := cmd.Flags()
	f.StringVar(&q.Kind, "kind", "", "share or topic; default: both")
	f.StringVar(&q.Share, "share", "", "only this share and its topics")
	f.StringVar(&q.Group, "group", "", "group whose access to show; default: the groups of which you are a member")
	f.Int32Var(&q.Limit, "limit", 50, "entries on a page, at most 1000")
	f.StringVar(&q.After, "after", "", "continue after this entry, as the previous page says")
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) error {
		q.Words, q.Kind = strings.Join(args, " "), strings.TrimSuffix(strings.ToLower(strings.TrimSpace(q.Kind)), "s")
		q.Share, q.Group, q.After = strings.TrimSpace(q.Share), strings.TrimSpace(q.Group), strings.TrimSpace(q.After)
		if err := checkOneOf([]string{"share", "topic"}, q.Kind); err != nil && q.Kind != "" {
			return usage.Error{Err: fmt.Errorf("--kind %w", err)}
		}
		if err := checkPage(q.Limit); err != nil {
			return err
		}
		if q.After != "" && !strings.HasPrefix(q.After, "share/") && !strings.HasPrefix(q.After, "topic/") {
			return usage.Error{Err: fmt.Errorf("--after %q: write share/NAME or topic/NAME, as the previous page says", q.After)}
		}
		page, err := o.client.Find(ctx, q)
		if err != nil {
			return err
		}
		return o.printCatalogue(page)
	})
}

func checkPage(limit int32) error {
	if limit < 1 || limit > 1000 {
		return usage.Error{Err: fmt.Errorf("--limit %d: a page has 1 to 1000 entries", limit)}
	}
	return nil
}

func (o *operator) printCatalogue(page client.CataloguePage) error {
	rows, ask := make([][]any, len(page.Entries)), ""
	for i, e := range page.Entries {
		name := cmp.Or(e.Topic, "("+numberOf(int64(e.ShareTopics), "topic")+")")
		if e.HasTable {
			name += " (with table)"
		}
		rows[i] = []any{
			e.Share, name, orDash(sharing.Access(e, page.Groups)), yesOrNo(e.Listed),
			orDash(e.Owner), orDash(e.Contact), orDash(e.Description),
		}
		ask = cmp.Or(ask, sharing.HowToAsk(e, page.Groups))
	}
	if err := o.print(page, "SHARE\tTOPIC\tACCESS\tLISTED\tOWNER\tCONTACT\tDESCRIPTION", rows); err != nil || o.json {
		return err
	}
	switch {
	case page.Total == 0:
		o.note("nothing that you may see matches: isthmus find without words lists it all")
	case len(page.Groups) == 0:
		o.note("--group GROUP shows what a group may read")
	case ask != "" && slices.ContainsFunc(page.Entries, func(e client.CatalogueEntry) bool { return e.HasTable }):
		o.note("ask for access like this, or with --access table to query a table: %s", ask)
	case ask != "":
		o.note("ask for access like this: %s", ask)
	}
	if page.Next != "" {
		o.note("these are %d of %d: add --after %s for the next page", len(page.Entries), page.Total, shell.Quote(page.Next))
	}
	return nil
}

func yesOrNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

// listingFlags holds the flags that describe a share or a topic in the catalogue.
type listingFlags struct {
	flags                       *pflag.FlagSet
	owner, description, contact string
	listed                      bool
}

// addListingFlags adds the flags of a share or a topic.
func addListingFlags(cmd *cobra.Command, what string) *listingFlags {
	f, inherited := &listingFlags{flags: cmd.Flags()}, ""
	if what == "topic" {
		inherited = "; default: as its share"
	}
	f.flags.StringVar(&f.owner, "owner", "", "team or person that the catalogue names as owner, which gives no right"+inherited)
	f.flags.StringVar(&f.description, "description", "", "what the "+what+" contains, for isthmus find")
	f.flags.StringVar(&f.contact, "contact", "", "where to ask about it, such as an email address"+inherited)
	f.flags.BoolVar(&f.listed, "listed", false, "let members of all groups find it; --listed=false hides it"+inherited)
	return f
}

func (f *listingFlags) given() bool {
	return f.flags.Changed("owner") || f.flags.Changed("description") || f.flags.Changed("contact") || f.flags.Changed("listed")
}

// put stores the flags that are given for a share or a topic.
func (f *listingFlags) put(ctx context.Context, o *operator, l client.ListingChange) error {
	if !f.given() {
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
	return o.client.SetListing(ctx, l)
}

// putOfNew is put for a share or a topic that the command has just created.
func (f *listingFlags) putOfNew(ctx context.Context, o *operator, l client.ListingChange) error {
	what, name := "topic", l.Topic
	if name == "" {
		what, name = "share", l.Share
	}
	if err := f.put(ctx, o, l); err != nil {
		return fmt.Errorf("%w (the %s exists: describe it with isthmus %s alter %s)", err, what, what, name)
	}
	return nil
}

// listingOf returns what the catalogue says about a share or a topic. It is empty if the control plane has no catalogue.
func (o *operator) listingOf(ctx context.Context, kind, name string) (client.Listing, error) {
	page, err := o.client.Find(ctx, client.FindQuery{Kind: kind, Name: name})
	if len(page.Entries) == 0 {
		if errors.Is(err, client.ErrOlder) {
			err = nil
		}
		return client.Listing{}, err
	}
	return page.Entries[0].Listing, nil
}

// listingLines returns the names and values of what is set in a listing.
func listingLines(l client.Listing) (lines [][]any) {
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

func newShareDescribe() *cobra.Command {
	cmd := &cobra.Command{Use: "describe NAME", Short: "Show everything about one share", Args: cobra.ExactArgs(1), Example: "  isthmus share describe orders"}
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) error {
		s, err := shareObject.get(ctx, o, args[0])
		if err != nil {
			return err
		}
		l, err := o.listingOf(ctx, "share", s.Name)
		if err != nil {
			return err
		}
		defer o.noteUnenforced()
		return o.print(struct {
			client.Share
			Listing client.Listing `json:"listing,omitzero"`
		}{s, l}, "", append(shareObject.lines(s), listingLines(l)...))
	})
}
