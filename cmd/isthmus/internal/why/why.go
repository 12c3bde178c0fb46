// Package why explains whether a group, or one of its users, can read or write a topic, and what to do if not. The command and the
// console's page of that name show its answer.
//
// It asks with the rights of the person, so it reveals nothing new. A condition that those rights hide is unknown, and never a guess.
package why

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Source is the control plane. *client.Client is one.
type Source interface {
	Access(context.Context, client.AccessQuery) (client.TopicAccess, error)
	Find(context.Context, client.FindQuery) (client.CataloguePage, error)
	Requests(context.Context, client.RequestQuery) ([]client.Request, bool, error)
	ACLs(ctx context.Context, group string) ([]client.ClientRules, error)
	Users(ctx context.Context, group string) (client.Users, error)
	TopicUsers(ctx context.Context, topic, group string) ([]client.TopicUser, error)
	CheckClient(ctx context.Context, group, host string, a acl.Attempt) ([]client.ClientCheck, error)
}

// Cluster is what the person sees of the cluster, whatever the question.
type Cluster struct {
	Rights client.Rights
	Config client.AccessConfig
	Report *overview.Report
	Now    time.Time
}

// Question asks about one group and one topic.
type Question struct {
	Topic  string `json:"topic"`
	Group  string `json:"group"`
	Access string `json:"access"`         // fetch or produce
	User   string `json:"user,omitempty"` // empty: any client
	Host   string `json:"host,omitempty"` // of the user; empty: one that no ACL names
}

// Result says whether a condition is met.
type Result string

// The results. Only a check can be a Warning.
const (
	Yes     Result = "yes"
	No      Result = "no"
	Warning Result = "warning"
	Unknown Result = "unknown"
)

// Answer lists the conditions in the order in which to meet them.
type Answer struct {
	Question
	Share   string  `json:"share"`
	Result  Result  `json:"result"`
	Summary string  `json:"summary"`
	Checks  []Check `json:"checks"`
}

// Check is one condition. Other accounts choose parts of its texts.
type Check struct {
	Name    string `json:"check"` // binding, grant, agents, bucket, login or acls
	Result  Result `json:"result"`
	Title   string `json:"title"`
	Text    string `json:"text,omitempty"`
	Detail  string `json:"detail,omitempty"`  // what an agent has reported
	Command string `json:"command,omitempty"` // that helps, for a shell
	Form    *Form  `json:"-"`                 // nil: there is none that the person may use
}

// Form is the console's form that does the same as a command.
type Form struct {
	Name, Label string
	Values      []string // pairs of field and value
}

// ErrNoRight means that the person has nothing to do with the group, nor with the topic.
var ErrNoRight = errors.New("only a member of the group, an owner of the topic's share, or somebody with the right admin or view may ask")

// inquiry has the facts for one answer.
type inquiry struct {
	Cluster
	Question
	share   string
	access  client.GroupAccess // without identities if the person can only find the topic
	waiting []client.Request
}

// Ask answers a question. It returns topic.ErrUnknown for a topic that doesn't exist, or that the person may not see.
func Ask(ctx context.Context, from Source, c Cluster, q Question) (Answer, error) {
	in := &inquiry{Cluster: c, Question: q}
	if err := in.read(ctx, from); err != nil {
		return Answer{}, err
	}
	grant := in.grant()
	binding, agents := in.binding(grant.Result == Yes), in.agents()
	if binding.Form != nil { // an invitation brings its own grant
		grant.Command, grant.Form = "", nil
	}
	clients, err := in.clients(ctx, from)
	if err != nil {
		return Answer{}, err
	}
	a := Answer{Question: q, Share: in.share, Result: Yes}
	a.Checks = append([]Check{binding.named("binding"), grant.named("grant"), agents.named("agents"), in.bucket().named("bucket")}, clients...)
	who, can := q.Group, "can"
	if q.User != "" {
		who = fmt.Sprintf("user %s of %s", q.User, q.Group)
	}
	switch {
	case has(a.Checks, No):
		a.Result, can = No, "can't"
	case agents.Result == Unknown || (q.User != "" && has(clients, Unknown)):
		a.Result, can = Unknown, "may be able to"
	}
	a.Summary = fmt.Sprintf("%s %s %s %s", who, can, words.ShortVerb(q.Access), q.Topic)
	return a, nil
}

func (in *inquiry) read(ctx context.Context, from Source) error {
	if !in.seesGroup() && len(in.Rights.Own) == 0 {
		return ErrNoRight
	}
	answer, err := from.Access(ctx, client.AccessQuery{Topic: in.Topic, Group: in.Group})
	if err != nil && !errors.Is(err, topic.ErrUnknown) {
		return err
	}
	for _, a := range answer.Groups {
		if a.Role == in.Access {
			in.access = a
		}
	}
	if in.share = answer.Share; in.share == "" { // without a grant, a member sees a topic only if it is listed
		found, err := from.Find(ctx, client.FindQuery{Kind: "topic", Name: in.Topic})
		if unlessOlder(err) != nil {
			return err
		}
		if len(found.Entries) == 0 {
			return topic.ErrUnknown
		}
		in.share = found.Entries[0].Share
	}
	if !in.seesGroup() && !in.Rights.Decides(in.share) {
		return ErrNoRight
	}
	if in.access.Allowed {
		return nil
	}
	in.waiting, _, err = from.Requests(ctx, client.RequestQuery{Group: in.Group, Share: in.share, Waiting: true})
	return unlessOlder(err)
}

// unlessOlder drops the error of a control plane that lacks a feature, because it then has no objects of that kind.
func unlessOlder(err error) error {
	if errors.Is(err, client.ErrOlder) {
		return nil
	}
	return err
}

func (in *inquiry) seesGroup() bool { return in.Rights.SeesAll() || in.Rights.ActsFor(in.Group) }

// operation is the access as people and ACLs name it.
func (q Question) operation() acl.Operation {
	if q.Access == "produce" {
		return acl.Write
	}
	return acl.Read
}

func (c Check) named(name string) Check {
	c.Name = name
	return c
}

func has(checks []Check, r Result) bool {
	return slices.ContainsFunc(checks, func(c Check) bool { return c.Result == r })
}

// command fills in a command line, with each value as one word.
func command(format string, values ...any) string {
	quoted := make([]any, len(values))
	for i, v := range values {
		quoted[i] = shell.Quote(printable.Line(fmt.Sprint(v)))
	}
	return "isthmus " + fmt.Sprintf(format, quoted...)
}
