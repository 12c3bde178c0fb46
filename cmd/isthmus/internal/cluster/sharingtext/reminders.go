package sharingtext

import (
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
)

// Kinds of reminders.
const (
	GrantEnds      = "grant_ends"
	GrantEnded     = "grant_ended"
	ReviewMissed   = "review_missed"
	ReviewDue      = "review_due"
	RequestWaiting = "request_waiting"
)

// Reminder is something that needs a person's attention.
type Reminder struct {
	Kind    string
	Text    string
	Command string   // that helps
	About   []string // names of grants or shares
}

// maxNamed is how many ends or reviews get a reminder of their own. The others share one.
const maxNamed = 5

// Reminders puts reminders into words, the most urgent of each kind first.
func Reminders(r client.Reminders, now time.Time) (all []Reminder) {
	all = endedReminders(r.Ended, now)
	for _, e := range r.Ends[:min(len(r.Ends), maxNamed)] {
		g := e.Grant
		x := Reminder{
			Kind: GrantEnds, About: []string{g.Name}, Command: "isthmus request renew " + g.Name,
			Text: fmt.Sprintf("grant %s expires in %s, on %s: %s can then no longer %s %s", g.Name, words.Span(g.Until.Sub(now)), words.LastDay(g.Until), g.Group, words.Verb(g.Access), words.Topics(g.Share, g.Topic, g.Prefix)),
		}
		if e.Renewal != 0 {
			x.Text, x.Command = x.Text+"; a request to renew it waits for the owner", fmt.Sprintf("isthmus request approve %d", e.Renewal)
		}
		all = append(all, x)
	}
	if len(r.Ends) > maxNamed {
		x := Reminder{Kind: GrantEnds, Text: fmt.Sprintf("within 14 days, %s will expire", words.Plural(int64(r.TotalEnds)-maxNamed, "more grant")), Command: "isthmus grant list"}
		for _, e := range r.Ends[maxNamed:] {
			x.About = append(x.About, e.Grant.Name)
		}
		all = append(all, x)
	}
	all = append(all, reviewReminders(r.Reviews, now)...)
	if n := int64(r.WaitingRequests); n > 0 {
		all = append(all, Reminder{Kind: RequestWaiting, Text: words.Plural(n, "request") + " for access without a decision", Command: "isthmus request list --waiting"})
	}
	return all
}

func endedReminders(ended []client.GrantEnd, now time.Time) (all []Reminder) {
	for i, e := range ended {
		g := e.Grant
		x := Reminder{
			Kind: GrantEnded, About: []string{g.Name}, Command: "isthmus request renew " + g.Name,
			Text: fmt.Sprintf("grant %s expired %s ago: %s can no longer %s. If that is intended, an owner deletes the grant", g.Name, words.Span(now.Sub(g.Until)), g.Group, reach.Allows(g)),
		}
		if e.Renewal != 0 {
			x.Command = fmt.Sprintf("isthmus request approve %d", e.Renewal)
		}
		if i == maxNamed {
			return append(all, Reminder{Kind: GrantEnded, Text: "more grants have expired in the last 14 days", Command: "isthmus grant list"})
		}
		all = append(all, x)
	}
	return all
}

func reviewReminders(due []client.DueReview, now time.Time) (all []Reminder) {
	for i, d := range due {
		x := Reminder{
			Kind: ReviewDue, About: []string{d.Share}, Command: "isthmus access review --share " + d.Share,
			Text: fmt.Sprintf("the access review of share %s is due on %s", d.Share, words.ShortDay(d.Due)),
		}
		if d.Due.Before(now) {
			x.Kind, x.Text = ReviewMissed, fmt.Sprintf("the access review of share %s was due on %s; no access was revoked because of that", d.Share, words.ShortDay(d.Due))
		}
		if i == maxNamed {
			x.Text, x.Command, x.About = fmt.Sprintf("access reviews are due for %s", words.Plural(int64(len(due)-i), "more share")), "isthmus access review", nil
			for _, d := range due[i:] {
				x.About = append(x.About, d.Share)
			}
			return append(all, x)
		}
		all = append(all, x)
	}
	return all
}
