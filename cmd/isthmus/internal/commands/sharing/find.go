package sharing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/sharingtext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newFind() *cobra.Command {
	var q client.FindQuery
	cmd := &cobra.Command{
		Use: "find [WORD...]", Short: "Search shares and topics", Args: cobra.ArbitraryArgs, ValidArgsFunction: cli.Freely,
		Long: `find lists the shares and topics that have every WORD in their name, owner, description or contact, or in the names and docs of their
fields, in any letter case. It says whether your group may read them, and how to ask.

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
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		q.Words, q.Kind = strings.Join(args, " "), strings.TrimSuffix(strings.ToLower(strings.TrimSpace(q.Kind)), "s")
		q.Share, q.Group, q.After = strings.TrimSpace(q.Share), strings.TrimSpace(q.Group), strings.TrimSpace(q.After)
		if err := cli.CheckOneOf([]string{"share", "topic"}, q.Kind); err != nil && q.Kind != "" {
			return usage.Error{Err: fmt.Errorf("--kind %w", err)}
		}
		if err := checkPage(q.Limit); err != nil {
			return err
		}
		if q.After != "" && !strings.HasPrefix(q.After, "share/") && !strings.HasPrefix(q.After, "topic/") {
			return usage.Error{Err: fmt.Errorf("--after %q: write share/NAME or topic/NAME, as the previous page says", q.After)}
		}
		page, err := o.Client.Find(ctx, q)
		if err != nil {
			return err
		}
		o.NoteUnknown(ctx, "group", q.Group)
		fields, err := matchingFields(ctx, o.Client, page, q.Words)
		if err != nil {
			o.Note("no topic is missing, but some matching fields may be: %v", err)
		}
		return printListings(o, page, fields)
	})
}

// fieldsTimeout bounds the wait for fields. The leader parses a schema for each topic, and other accounts choose how large those are.
const fieldsTimeout = 5 * time.Second

// matchingFields returns the fields that have a word of the search, by topic. With an error, it returns those that it could read.
func matchingFields(ctx context.Context, c schemas.Source, page client.ListingsPage, search string) (map[string][]string, error) {
	ctx, cancel := context.WithTimeout(ctx, fieldsTimeout)
	defer cancel()
	fields := map[string][]string{}
	var mu sync.Mutex
	var asking errgroup.Group
	asking.SetLimit(8) // a page has up to 1000 topics, and the control plane may be far away
	for _, e := range page.Entries {
		if e.Topic == "" || search == "" {
			continue
		}
		asking.Go(func() error {
			t, err := schemas.OfTopic(ctx, c, e.Topic, true)
			if paths := schemas.Matching(t.GetFields(), search); len(paths) > 0 {
				mu.Lock()
				defer mu.Unlock()
				fields[e.Topic] = paths
			}
			return err
		})
	}
	return fields, asking.Wait()
}

func checkPage(limit int32) error {
	if limit < 1 || limit > 1000 {
		return usage.Error{Err: fmt.Errorf("--limit %d: a page has 1 to 1000 entries", limit)}
	}
	return nil
}

func printListings(o *cli.Operator, page client.ListingsPage, fields map[string][]string) error {
	rows, ask := make([][]any, len(page.Entries)), ""
	for i, e := range page.Entries {
		name := cmp.Or(e.Topic, "("+words.Plural(int64(e.ShareTopics), "topic")+")")
		if e.HasTable {
			name += " (with table)"
		}
		rows[i] = []any{
			e.Share, name, words.OrDash(sharingtext.Access(e, page.Groups)), words.YesOrNo(e.Listed),
			words.OrDash(e.Owner), words.OrDash(e.Contact), words.OrDash(e.Description),
		}
		if len(fields) > 0 {
			rows[i] = append(rows[i], words.OrDash(schemas.Few(fields[e.Topic])))
		}
		ask = cmp.Or(ask, sharingtext.HowToAsk(e, page.Groups))
	}
	heading := "SHARE\tTOPIC\tACCESS\tLISTED\tOWNER\tCONTACT\tDESCRIPTION"
	if len(fields) > 0 {
		heading += "\tMATCHING FIELDS"
	}
	data := struct {
		client.ListingsPage
		Fields map[string][]string `json:"fields,omitempty"`
	}{page, fields}
	if err := o.Print(data, heading, rows); err != nil || o.JSON {
		return err
	}
	switch {
	case page.Total == 0:
		o.Note("nothing that you may see matches: isthmus find without words lists it all")
	case len(page.Groups) == 0:
		o.Note("--group GROUP shows what a group may read")
	case ask != "" && slices.ContainsFunc(page.Entries, func(e client.ListingEntry) bool { return e.HasTable }):
		o.Note("ask for access like this, or with --access table to query a table: %s", ask)
	case ask != "":
		o.Note("ask for access like this: %s", ask)
	}
	if page.Next != "" {
		o.Note("these are %d of %d: add --after %s for the next page", len(page.Entries), page.Total, shell.Quote(page.Next))
	}
	return nil
}
