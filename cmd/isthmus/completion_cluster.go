package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// completionPatience limits how long completion waits for a cluster, because the user is waiting at the prompt.
const completionPatience = 2 * time.Second

// namesOf finds the names of one kind of thing in a cluster.
type namesOf struct {
	control func(ctx context.Context, o *operator) ([]string, error)
	brokers func(ctx context.Context, c *kadm.Client) ([]string, error) // for commands that connect to brokers only; may be nil
}

// asked offers names fetched from the cluster.
func asked(of namesOf) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		all, err := of.ask(cmd)
		if err != nil {
			return silently(err)
		}
		return all, cobra.ShellCompDirectiveNoFileComp
	}
}

// severalAsked is like asked, for a comma-separated list.
func severalAsked(of namesOf) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		all, err := of.ask(cmd)
		if err != nil {
			return silently(err)
		}
		return next(all, typed), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	}
}

// ask queries the cluster named by the command line, the environment or the context.
func (n namesOf) ask(cmd *cobra.Command) (all []string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), completionPatience)
	defer cancel()
	if _, err := resolve(cmd.Flags()); err != nil {
		return nil, err
	}
	if cmd.Flags().Lookup("control") != nil {
		all, err = n.askControl(ctx, cmd.Flags())
	} else if n.brokers != nil && cmd.Flags().Lookup("brokers") != nil {
		all, err = n.askBrokers(ctx, cmd.Flags())
	}
	// Clients and agents choose names, and the shell would print them unescaped. A tab starts the description of a name.
	all = slices.DeleteFunc(all, func(name string) bool { return printable.Lines(name) != name || strings.Contains(name, "\n") })
	slices.Sort(all)
	return slices.Compact(all), err
}

func (n namesOf) askControl(ctx context.Context, flags *pflag.FlagSet) (_ []string, err error) {
	l := login.Default()
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	addLoginFlags(own, &l)
	own.VisitAll(func(f *pflag.Flag) {
		if set := flags.Lookup(f.Name); set != nil && set.Changed {
			err = errors.Join(err, f.Value.Set(valueOf(set)))
		}
	})
	if err != nil {
		return nil, err
	}
	// The client would keep retrying until its timeout, which is too long to wait at a prompt.
	if !slices.ContainsFunc(l.Addresses, func(address string) bool {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
		return err == nil && conn.Close() == nil
	}) {
		return nil, fmt.Errorf("no control plane at %s", strings.Join(l.Addresses, ", "))
	}
	c, err := dialControl(&l, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	return n.control(ctx, &operator{client: c})
}

// valueOf returns a flag's value in command-line syntax.
func valueOf(f *pflag.Flag) string {
	if list, ok := f.Value.(pflag.SliceValue); ok {
		return strings.Join(list.GetSlice(), ",")
	}
	return f.Value.String()
}

func (n namesOf) askBrokers(ctx context.Context, flags *pflag.FlagSet) ([]string, error) {
	value := func(option string) string {
		if f := flags.Lookup(option); f != nil {
			return valueOf(f)
		}
		return ""
	}
	options := []kgo.Opt{kgo.SeedBrokers(strings.Split(value("brokers"), ",")...), kgo.RequestRetries(0)}
	if ca, cert := value("tls-ca"), value("tls-cert"); value("tls") == "true" || ca != "" || cert != "" {
		var c tls.Config
		if ca != "" {
			authorities, err := login.ReadAuthorities("--tls-ca", ca)
			if err != nil {
				return nil, err
			}
			c.RootCAs = authorities
		}
		if cert != "" {
			pair, err := userfile.KeyPair(cert, value("tls-key"))
			if err != nil {
				return nil, err
			}
			c.Certificates = []tls.Certificate{pair}
		}
		options = append(options, kgo.DialTLSConfig(&c))
	}
	c, err := kgo.NewClient(options...)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return n.brokers(ctx, kadm.NewClient(c))
}

var shownTopics = namesOf{
	control: func(ctx context.Context, o *operator) (names []string, err error) {
		found, err := o.client.Topics(ctx, topic.Query{All: true})
		for _, f := range found {
			if !f.Topic.Internal {
				names = append(names, f.Topic.Name)
			}
		}
		return names, err
	},
	brokers: func(ctx context.Context, c *kadm.Client) ([]string, error) {
		found, err := c.ListTopics(ctx)
		return found.Names(), err
	},
}

var consumerGroups = namesOf{
	control: func(ctx context.Context, o *operator) ([]string, error) { return o.consumerGroups(ctx) },
	brokers: func(ctx context.Context, c *kadm.Client) ([]string, error) {
		found, err := c.ListGroups(ctx)
		return found.Groups(), err
	},
}

var agentGroups = namesOf{control: func(ctx context.Context, o *operator) ([]string, error) {
	w, err := o.client.AccessConfig(ctx)
	if err != nil {
		return nil, err
	}
	return o.groups(ctx, w)
}}

// objects are the names of shares, groups, grants or bindings.
func objects[T any](n object[T]) namesOf {
	return namesOf{control: func(ctx context.Context, o *operator) (names []string, err error) {
		w, err := o.client.AccessConfig(ctx)
		for _, x := range n.all(w) {
			names = append(names, n.name(x))
		}
		return names, err
	}}
}

// shareRoles are the roles of all shares, in the syntax of --remove-role.
var shareRoles = namesOf{control: func(ctx context.Context, o *operator) (names []string, err error) {
	w, err := o.client.AccessConfig(ctx)
	for _, s := range w.Shares {
		for _, r := range s.Roles {
			names = append(names, r.Group+"/"+r.Role)
		}
	}
	return names, err
}}

func deletedTopics(of func(client.DeletedTopic) string) namesOf {
	return namesOf{control: func(ctx context.Context, o *operator) (names []string, err error) {
		deleted, err := o.client.DeletedTopics(ctx)
		for _, d := range deleted {
			names = append(names, of(d))
		}
		return names, err
	}}
}

var (
	deletedNames = deletedTopics(func(d client.DeletedTopic) string { return d.Name })
	deletedIDs   = deletedTopics(func(d client.DeletedTopic) string { return d.ID.String() })
)

var transactionalIDs = namesOf{control: func(ctx context.Context, o *operator) (names []string, err error) {
	found, err := o.askTransactions(ctx, kmsg.NewPtrListTransactionsRequest())
	for _, t := range found {
		names = append(names, t.TransactionalID)
	}
	return names, err
}}

// inStatus offers names from the response to isthmus control status.
func inStatus(names func(client.Status) []string) namesOf {
	return namesOf{control: func(ctx context.Context, o *operator) ([]string, error) {
		s, err := o.client.Status(ctx)
		if err != nil {
			return nil, err
		}
		return names(s), nil
	}}
}

var controlNodes = inStatus(func(s client.Status) (ids []string) {
	for _, n := range s.Nodes {
		ids = append(ids, n.ID)
	}
	return ids
})

var sessions = inStatus(func(s client.Status) (ids []string) {
	for _, a := range s.Agents {
		ids = append(ids, fmt.Sprintf("%d\t%s of %s", a.Session, printable.Line(a.Agent), a.Group))
	}
	return ids
})
