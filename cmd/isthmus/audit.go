package main

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/usage"
)

func newAudit() *cobra.Command {
	var (
		q            client.AuditQuery
		since, until string
		most         int
	)
	cmd := &cobra.Command{
		Use: "audit", Short: "Show logins, denials, changes of access rules, and who used what",
		Long: `audit prints the audit log, oldest events first: logins, denied requests, every change of a share, group, grant or binding,
and how much each identity wrote to and read from each topic, summed over intervals. The control plane keeps a limited number of
events. To keep them longer, save the lines of --output json, and continue with --after and the last event's number.`,
		Example: `  isthmus audit --group analytics --since 24h
  isthmus audit --output json --after 18231`,
	}
	f := cmd.Flags()
	f.StringVar(&q.Group, "group", "", "only events of this group")
	f.StringVar(&q.Share, "share", "", "only events about this share")
	f.StringVar(&q.Topic, "topic", "", "only events about this topic")
	f.StringVar(&since, "since", "", "only events since a time (2026-11-24T12:00:00Z), or since a duration ago (90m, 24h, 7d)")
	f.StringVar(&until, "until", "", "only events until a time, the end of a day (2026-11-24), or a duration ago")
	f.Uint64Var(&q.After, "after", 0, "only events after the one with this number")
	f.IntVar(&most, "limit", 0, "maximum number of events; 0 means all")
	return asOperator(cmd, func(ctx context.Context, o *operator, _ []string) (err error) {
		if most < 0 {
			return usage.Error{Err: errors.New("--limit must not be negative; 0 is all")}
		}
		for _, bound := range []struct {
			flag, text string
			to         *time.Time
		}{{"since", since, &q.Since}, {"until", until, &q.Until}} {
			if bound.text != "" {
				if *bound.to, err = parseTimeFlag(bound.flag, bound.text, true); err != nil {
					return err
				}
			}
		}
		if err := o.audit(ctx, q, most); err != nil {
			return err
		}
		o.noteUnenforced()
		return nil
	})
}

// audit prints the matching events, up to the given limit.
func (o *operator) audit(ctx context.Context, q client.AuditQuery, most int) error {
	var rows [][]any
	lines := json.NewEncoder(o.out)
	seen := 0
	for {
		if most > 0 {
			q.Limit = int32(min(most-seen, 10_000))
		}
		events, more, err := o.client.Audit(ctx, q)
		if err != nil {
			return err
		}
		for _, e := range events {
			if !o.json {
				rows = append(rows, []any{e.Time.Format(time.RFC3339), e.Kind, orDash(e.Group), orDash(e.Identity), orDash(e.Topic), e.Bytes, e.Records, e.Detail})
			} else if err := lines.Encode(e); err != nil {
				return err
			}
			q.After = e.Number
		}
		seen += len(events)
		if !more || len(events) == 0 || most > 0 && seen >= most {
			break
		}
	}
	if seen == 0 {
		if err := o.noteAudit(ctx, q); err != nil {
			return err
		}
	}
	if o.json {
		return nil
	}
	return o.print(nil, "TIME\tKIND\tGROUP\tIDENTITY\tTOPIC\tBYTES\tRECORDS\tDETAIL", rows)
}

// noteAudit prints a note for each name in a query that does not exist.
func (o *operator) noteAudit(ctx context.Context, q client.AuditQuery) error {
	if q.Group == "" && q.Share == "" && q.Topic == "" {
		return nil
	}
	w, err := o.client.AccessConfig(ctx)
	if err != nil {
		return err
	}
	groups, err := o.groups(ctx, w)
	if err != nil {
		return err
	}
	topics, err := o.topicNames(ctx)
	if err != nil {
		return err
	}
	var shares []string
	for _, s := range w.Shares {
		shares = append(shares, s.Name)
	}
	o.noteMissing("group", q.Group, groups)
	o.noteMissing("share", q.Share, shares)
	o.noteMissing("topic", q.Topic, topics)
	return nil
}
