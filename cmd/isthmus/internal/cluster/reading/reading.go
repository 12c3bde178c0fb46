// Package reading is the one place that reads a cluster as a whole: who may do what, and which topics, mirrors and invitations there are.
// A new fact is added here, as a part.
//
// The parts are separate calls, so the cluster may change between them. Whoever changes access has the control plane compare what was read.
package reading

import (
	"context"
	"errors"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Source is the control plane. *client.Client is one.
type Source interface {
	mirrortext.Source
	Status(context.Context) (client.Status, error)
	Rights(context.Context) (client.Rights, error)
	AccessConfig(context.Context) (client.AccessConfig, error)
	Topics(context.Context, topic.Query) ([]topic.Found, error)
	Invitations(ctx context.Context, name string) ([]client.Invitation, error)
	GroupAccounts(context.Context) (map[string]client.Account, error)
	FileFacts(context.Context) (*controlpb.FileFactsResponse, error)
}

// Part names a field of Cluster.
type Part uint

// The parts of a cluster.
const (
	Status Part = 1 << iota
	Rights
	AccessConfig
	Mirrors
	Reach // with AccessConfig, and with Mirrors if the caller may list them
	Topics
	Invitations
	Accounts
	Files
	Terraform // Files, if the caller may see them. One who may not can change nothing either
)

// Cluster is what the caller sees of one. A field is empty until Need has read its part. A copy reads on by itself.
type Cluster struct {
	client.AccessConfig
	Status      client.Status
	Rights      client.Rights
	Mirrors     *controlpb.ListMirrorsResponse
	Reach       *reach.Map
	Topics      []topic.Topic // without internal ones
	Invitations []client.Invitation
	Accounts    map[string]client.Account    // by group
	Files       *controlpb.FileFactsResponse // with Terraform's access file

	Now func() time.Time // by which grants end

	from Source
	has  Part
}

// New returns a cluster of which nothing has been read.
func New(from Source) Cluster { return Cluster{from: from, Now: time.Now, Reach: &reach.Map{}} }

// Of reads some parts of a cluster.
func Of(ctx context.Context, from Source, parts ...Part) (Cluster, error) {
	c := New(from)
	err := c.Need(ctx, parts...)
	return c, err
}

// Need reads those of some parts that are missing, in their order.
func (c *Cluster) Need(ctx context.Context, parts ...Part) error {
	for _, part := range parts {
		if c.has&part != 0 {
			continue
		}
		if err := c.read(ctx, part); err != nil {
			return err
		}
		c.has |= part
	}
	return nil
}

// Forget has Need read some parts again.
func (c *Cluster) Forget(parts Part) { c.has &^= parts }

func (c *Cluster) read(ctx context.Context, part Part) (err error) {
	switch part {
	case Status:
		c.Status, err = c.from.Status(ctx)
	case Rights:
		c.Rights, err = c.from.Rights(ctx)
	case AccessConfig:
		c.AccessConfig, err = c.from.AccessConfig(ctx)
	case Mirrors:
		c.Mirrors, err = c.from.ListMirrors(ctx, "")
	case Reach:
		if err = c.Need(ctx, AccessConfig); err == nil {
			err = unlessDenied(c.Need(ctx, Mirrors))
			c.Reach = reach.From(c.AccessConfig, mirrortext.OfAll(c.Mirrors.GetMirrors()), c.Now()).Map()
		}
	case Topics:
		c.Topics, err = topicsOf(ctx, c.from)
	case Invitations:
		c.Invitations, err = c.from.Invitations(ctx, "")
	case Accounts:
		c.Accounts, err = c.from.GroupAccounts(ctx)
	case Files:
		c.Files, err = c.from.FileFacts(ctx)
	case Terraform:
		err = unlessDenied(c.Need(ctx, Files))
	}
	return err
}

func unlessDenied(err error) error {
	if errors.Is(err, client.ErrDenied) {
		return nil
	}
	return err
}

func topicsOf(ctx context.Context, from Source) (all []topic.Topic, _ error) {
	found, err := from.Topics(ctx, topic.Query{All: true})
	for _, f := range found {
		if !f.Topic.Internal {
			all = append(all, f.Topic)
		}
	}
	return all, err
}

// Partners returns what the terms of partners are derived from: Reach, Invitations and Accounts.
func (c *Cluster) Partners() partners.Facts {
	return partners.Facts{Map: c.Reach, Invitations: c.Invitations, Accounts: c.Accounts}
}
