package watch

import (
	"cmp"
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/audittext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/tally"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newAudit() *cobra.Command {
	var (
		q            client.AuditSearch
		since, until string
		most         int
		asCSV        bool
	)
	cmd := &cobra.Command{
		Use: "audit", Short: "Show logins, denials, changes of access rules, and who used what",
		Long: `audit prints the audit log, oldest events first: logins, denied requests, every change of a share, group, grant or binding,
who created, altered, trimmed or deleted a topic, and how much each identity wrote to and read from each topic, summed over
intervals. Changes and logins are kept for at least a year. Of the other events, the control plane keeps a limited number. To keep
those longer, save the lines of --output json, and continue with --after and the last event's number.

Each event is a sentence, with what people typed in quotation marks. --output json and --csv have the stored fields and exact numbers.`,
		Example: `  isthmus audit --group analytics --since 24h
  isthmus audit --kind change --newest-first --limit 20
  isthmus audit --kind topic --topic orders
  isthmus audit --kind change,topic,login --since 365d --csv
  isthmus audit --output json --after 18231`,
	}
	f := cmd.Flags()
	f.StringVar(&q.Group, "group", "", "only events of this group")
	f.StringVar(&q.Share, "share", "", "only events about this share")
	f.StringVar(&q.Topic, "topic", "", "only events about this topic")
	f.StringSliceVar(&q.Kinds, "kind", nil, "only events of these kinds: "+strings.Join(auditKinds, ", "))
	f.StringVar(&q.Contains, "contains", "", "only events with this text, such as a name, in any stored field, in any letter case")
	f.StringVar(&since, "since", "", "only events since a time (2026-11-24T12:00:00Z), or since a duration ago (90m, 24h, 7d)")
	f.StringVar(&until, "until", "", "only events until a time, the end of a day (2026-11-24), or a duration ago")
	f.Uint64Var(&q.After, "after", 0, "only events after the one with this number")
	f.BoolVar(&q.NewestFirst, "newest-first", false, "print the newest events first")
	f.IntVar(&most, "limit", 0, "maximum number of events; 0 means all")
	f.BoolVar(&asCSV, "csv", false, "print all fields as CSV, for a spreadsheet")
	cli.CompleteWith(cmd, "kind", cli.Several(auditKinds...))
	return cli.AsOperator(cmd, func(_ context.Context, o *cli.Operator, _ []string) (err error) {
		switch {
		case most < 0:
			return usage.Error{Err: errors.New("--limit must not be negative; 0 is all")}
		case asCSV && o.JSON:
			return usage.Error{Err: errors.New("--csv and --output json exclude each other")}
		}
		for i, kind := range q.Kinds {
			if q.Kinds[i] = grants.ParseAccess(kind); !slices.Contains(auditKinds, q.Kinds[i]) {
				return usage.Error{Err: fmt.Errorf("--kind %q: use %s", kind, strings.Join(auditKinds, ", "))}
			}
		}
		for _, bound := range []struct {
			flag, text string
			to         *time.Time
		}{{"since", since, &q.Since}, {"until", until, &q.Until}} {
			if bound.text != "" {
				if *bound.to, err = cli.ParseTimeFlag(bound.flag, bound.text, true); err != nil {
					return err
				}
			}
		}
		if err := printAudit(o, q, most, asCSV); err != nil {
			return err
		}
		return nil
	})
}

var auditKinds = []string{
	access.AuditChange, access.AuditTopic, access.AuditLogin, access.AuditJoin, access.AuditCopy,
	tally.Denied, tally.Token, tally.Produce, tally.Fetch, controlpb.AccessTable, tally.Search, access.AuditNotice, access.AuditProof,
}

// printAudit prints the matching events, up to the given limit.
func printAudit(o *cli.Operator, q client.AuditSearch, most int, asCSV bool) error {
	switch {
	case o.JSON:
		lines := json.NewEncoder(o.Out)
		return eachEvent(o, q, most, func(e client.AuditEvent) error {
			return lines.Encode(struct {
				client.AuditEvent
				Sentence string `json:"sentence"`
			}{e, audittext.Of(e).String()})
		})
	case asCSV:
		w := csv.NewWriter(o.Out)
		if err := w.Write(audittext.Columns()); err != nil {
			return err
		}
		err := eachEvent(o, q, most, func(e client.AuditEvent) error { return w.Write(audittext.Cells(e)) })
		w.Flush()
		return cmp.Or(err, w.Error())
	}
	var rows [][]any
	err := eachEvent(o, q, most, func(e client.AuditEvent) error {
		rows = append(rows, []any{e.Time.Format(time.RFC3339), e.Kind, words.OrDash(e.Group), audittext.Of(e)})
		return nil
	})
	if err != nil {
		return err
	}
	return o.Print(nil, "TIME\tKIND\tGROUP\tWHAT HAPPENED", rows)
}

// eachEvent calls f with the matching events. Each page has its own timeout, because a year can take many.
func eachEvent(o *cli.Operator, q client.AuditSearch, most int, f func(client.AuditEvent) error) error {
	seen := 0
	for next := &q; next != nil && (most == 0 || seen < most); {
		if most > 0 {
			next.Limit = int32(min(most-seen, access.MaxAuditAnswer))
		}
		ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
		events, following, err := o.Client.AuditPage(ctx, *next)
		cancel()
		if err != nil {
			return err
		}
		for _, e := range events {
			if err := f(e); err != nil {
				return err
			}
		}
		seen, next = seen+len(events), following
	}
	if seen > 0 {
		return nil
	}
	if q.Contains != "" {
		o.Note("--contains searches the stored fields, which --csv shows: look for a name, not for the words of a sentence")
	}
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
	defer cancel()
	return noteAudit(ctx, o, q.AuditQuery)
}

// noteAudit prints a note for each name in a query that does not exist.
func noteAudit(ctx context.Context, o *cli.Operator, q client.AuditQuery) error {
	if q.Group == "" && q.Share == "" && q.Topic == "" {
		return nil
	}
	w, err := o.Client.AccessConfig(ctx)
	if err != nil {
		return err
	}
	groups, err := o.Groups(ctx, w)
	if err != nil {
		return err
	}
	topics, err := o.TopicNames(ctx)
	if err != nil {
		return err
	}
	var shares []string
	for _, s := range w.Shares {
		shares = append(shares, s.Name)
	}
	o.NoteMissing(ctx, "group", q.Group, groups)
	o.NoteMissing(ctx, "share", q.Share, shares)
	o.NoteMissing(ctx, "topic", q.Topic, topics)
	return nil
}
