package reconcile

import (
	"cmp"
	"context"
	"crypto/sha256"
	"maps"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

type share struct{ clusterfile.Share }

func (x *share) id() id          { return id{shareKind, x.Name} }
func (x *share) ties(world) ties { return ties{} }

func (x *share) complete(p *Plan, old object) error {
	_, exists := old.(*share)
	x.leaveOutStandby(p, exists)
	switch was, _ := old.(*share); {
	case x.Bucket != "":
		if note := shares.MissingKey(x.Share.Share(), p.cluster.Shares); note != "" && !exists && x.Omits("kms_key") {
			p.warn(x.Faultf("", "%s. Write the key as kms_key too, or the next apply removes it", note))
		}
	case exists:
		x.Bucket, x.Region, x.KMSKey, x.Account = was.Bucket, cmp.Or(x.Region, was.Region), cmp.Or(x.KMSKey, was.KMSKey), cmp.Or(x.Account, was.Account)
	default:
		s := x.Share.Share()
		if !shares.InDefaultBucket(&s, p.cluster.Shares) {
			return x.Faultf("bucket", "a new share needs one, and %w", p.cluster.missing(p.cluster.objects, x.id()))
		}
		x.Bucket, x.Region, x.KMSKey, x.Account = s.Bucket, s.Region, s.KMSKey, s.Account
	}
	return nil
}

// leaveOutStandby treats an entry that names a share's second place as one that names none. Files do so after a switch, and must still
// apply, because they may take access away.
func (x *share) leaveOutStandby(p *Plan, exists bool) {
	for _, s := range p.cluster.Shares {
		like := s.Name == x.Name || (!exists && s.Name == topic.DefaultShare && x.KMSKey == s.Standby.KMSKey)
		if !like || s.Standby.Bucket == "" || place.Of(x.Bucket) != place.Of(s.Standby.Bucket) {
			continue
		}
		if x.KMSKey != s.Standby.KMSKey {
			p.warn(x.Faultf("kms_key", "the bucket is the standby now, so its key stays: change it with isthmus standby create"))
		}
		x.Bucket, x.Region, x.KMSKey, x.Account = "", "", "", ""
	}
}

func (x *share) check(_ *Plan, c *Change) error {
	err := shares.Check(x.Share.Share())
	if was, exists := c.old.(*share); !exists || was.Bucket != x.Bucket || was.Region != x.Region || was.KMSKey != x.KMSKey {
		err = cmp.Or(err, shares.CheckKey(x.Share.Share()))
	}
	return x.Fault("", err)
}

func (x *share) put(s *script) { s.share(x.Name) }

func (x *share) remove(s *script) {
	s.changeAccess(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveShare{RemoveShare: x.Name}})
}

// role is a bucket role.
type role struct {
	clusterfile.Role
	share  string
	tables string // the hash that the cluster has noted, which no file has
}

func roleID(share, group, access string) id {
	return id{roleKind, group + "/" + access + " of share " + share}
}

func (x *role) id() id { return roleID(x.share, x.Group, x.Role.Role) }

func (x *role) ties(world) ties {
	return ties{x.share, []id{{shareKind, x.share}, {groupKind, x.Group}}}
}

// alone returns the role's share with only this role.
func (x *role) alone(w world) client.Share {
	return clusterfile.Share{Bucket: w[id{shareKind, x.share}].(*share).Bucket, Roles: []clusterfile.Role{x.Role}}.Share()
}

func (x *role) complete(p *Plan, _ object) error {
	tidy := x.alone(p.after).Roles[0]
	x.ARN, x.ExternalID = tidy.ARN, tidy.ExternalID
	return nil
}

func (x *role) check(p *Plan, _ *Change) error {
	return x.Fault("role_arn", shares.Check(x.alone(p.after)))
}

func (x *role) proto() *controlpb.ShareRole {
	return &controlpb.ShareRole{Group: x.Group, Role: x.Role.Role, RoleArn: x.ARN, ExternalId: x.ExternalID, Tables: x.tables}
}

func (x *role) put(s *script) {
	x.remove(s)
	next := s.share(x.share)
	next.Roles = append(next.Roles, x.proto())
}

func (x *role) remove(s *script) {
	next := s.share(x.share)
	next.Roles = slices.DeleteFunc(next.Roles, func(r *controlpb.ShareRole) bool { return r.GetGroup() == x.Group && r.GetRole() == x.Role.Role })
}

type topicObject struct {
	clusterfile.Topic
	seen *mirrorpb.Answer // the source of a new mirror of Kafka

	alteration *controlpb.AlterMirror // of a mirror that exists
}

func (x *topicObject) id() id { return id{topicKind, x.Name} }

func (x *topicObject) ties(world) ties {
	t := ties{x.Share, []id{{shareKind, x.Share}}}
	if x.Mirror != nil {
		t.needs = append(t.needs, id{groupKind, x.Mirror.Group}, id{topicKind, x.Mirror.From})
	}
	return t
}

func (x *topicObject) complete(p *Plan, old object) error {
	if x.Mirror != nil {
		x.completeStart(old)
		return x.completeFilter(p, old)
	}
	if was, exists := old.(*topicObject); exists {
		x.Share, x.Partitions = cmp.Or(x.Share, was.Share), cmp.Or(x.Partitions, was.Partitions)
	}
	x.Share, x.Partitions = cmp.Or(x.Share, topic.DefaultShare), cmp.Or(x.Partitions, new(clusterfile.Count(1)))
	return nil
}

func (x *topicObject) check(p *Plan, c *Change) error {
	was, exists := c.old.(*topicObject)
	if note := topics.Brief(x.Name, x.Overrides); note != "" && !exists {
		p.warn(x.Faultf("config", "%s", note))
	}
	switch {
	case !exists && x.Mirror == nil:
		return x.Fault("share", p.need(id{shareKind, x.Share}))
	case exists && x.Share != was.Share:
		return x.Faultf("share", "the topic is in share %s, and can't move", was.Share)
	case x.Mirror != nil || was.Mirror != nil:
		return cmp.Or(x.Fault("share", p.need(id{shareKind, x.Share})), x.checkMirror(p, c))
	case *x.Partitions < *was.Partitions:
		return x.Faultf("partitions", "the topic has %d, and their number can only grow", *was.Partitions)
	}
	before, err := topic.ParseConfig(was.Overrides)
	if err != nil {
		return x.Faultf("config", "the topic has a config that this version doesn't know: %w", err)
	}
	after, err := topic.ParseConfig(x.Overrides)
	c.lose(topics.LossByConfig(x.Name, &before, &after))
	return x.Fault("config", err)
}

// copyID returns the topic's id in the copy of the state.
func (x *topicObject) copyID() []byte {
	sum := sha256.Sum256([]byte(x.Name))
	return sum[:len(topic.ID{})]
}

func (x *topicObject) create(partitions int32) *controlpb.Command {
	create := &controlpb.CreateTopicCommand{Name: x.Name, Id: x.copyID(), Partitions: partitions, Share: x.Share, Config: x.Overrides}
	return &controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: create}}
}

func (x *topicObject) put(s *script) {
	if x.Mirror != nil {
		x.putMirror(s)
		return
	}
	was, exists := s.base[x.id()].(*topicObject)
	partitions := int32(*x.Partitions)
	if !exists {
		s.add(x.create(partitions), nil)
		return
	}
	if *x.Partitions != *was.Partitions {
		grow := &controlpb.CreatePartitionsCommand{Id: x.copyID(), Partitions: partitions}
		s.add(&controlpb.Command{Op: &controlpb.Command_CreatePartitions{CreatePartitions: grow}}, func(ctx context.Context, o *cli.Operator) error {
			return topics.AddPartitions(ctx, o, x.Name, partitions)
		})
	}
	if !maps.Equal(x.Config, was.Config) {
		unset := slices.DeleteFunc(slices.Sorted(maps.Keys(was.Overrides)), func(key string) bool {
			_, stays := x.Overrides[key]
			return stays
		})
		alter := &controlpb.AlterTopicConfigCommand{Id: x.copyID(), Config: x.Overrides}
		s.add(&controlpb.Command{Op: &controlpb.Command_AlterTopicConfig{AlterTopicConfig: alter}}, func(ctx context.Context, o *cli.Operator) error {
			return topics.AlterConfigs(ctx, o, x.Name, x.Overrides, unset)
		})
	}
}

func (x *topicObject) remove(s *script) {
	command := &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: x.copyID()}}}
	s.add(command, func(ctx context.Context, o *cli.Operator) error {
		_, err := topics.Delete(ctx, o, x.Name)
		return err
	})
}

// listing is an object of its own, so that a file without descriptions leaves those of the console alone.
type listing struct {
	clusterfile.Place
	clusterfile.Listing
	of id
}

func (x *listing) id() id { return id{listingKind, "of " + x.of.String()} }

func (x *listing) ties(w world) ties {
	if x.of.kind == shareKind {
		return ties{share: x.of.name}
	}
	return ties{share: w.shareOf(x.of.name)}
}

// complete hides what is no longer listed in the file. The control plane can't unset that field.
func (x *listing) complete(_ *Plan, old object) error {
	if was, exists := old.(*listing); exists && was.Listed != nil {
		x.Listed = cmp.Or(x.Listed, new(false))
	}
	return nil
}

func (x *listing) put(s *script) {
	set := &controlpb.SetListing{Share: x.ties(s.target).share, Owner: &x.Owner, Description: &x.Description, Contact: &x.Contact, Listed: x.Listed}
	change := client.ListingChange{Share: x.of.name, Owner: set.Owner, Description: set.Description, Contact: set.Contact, Listed: x.Listed}
	if x.of.kind == topicKind {
		set.Topic, change.Topic, change.Share = x.of.name, x.of.name, ""
	}
	command := &controlpb.SharingCommand{Change: &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_SetListing{SetListing: set}}}
	s.add(&controlpb.Command{Op: &controlpb.Command_Sharing{Sharing: command}}, func(ctx context.Context, o *cli.Operator) error {
		return o.Client.SetListing(ctx, change)
	})
}

func (x *listing) remove(s *script) {
	empty := &listing{of: x.of}
	if x.Listed != nil {
		empty.Listed = new(false)
	}
	empty.put(s)
}

type tableObject struct{ clusterfile.Table }

func (x *tableObject) id() id            { return id{tableKind, x.Topic} }
func (x *tableObject) ties(w world) ties { return ties{w.shareOf(x.Topic), []id{{topicKind, x.Topic}}} }

func (x *tableObject) complete(p *Plan, old object) error {
	if was, exists := old.(*tableObject); exists {
		x.Layout = cmp.Or(x.Layout, was.Layout)
	}
	x.Layout = cmp.Or(x.Layout, table.Standard)
	return x.Fault("topic", p.need(id{topicKind, x.Topic}))
}

func (x *tableObject) check(p *Plan, c *Change) error {
	if was, exists := c.old.(*tableObject); exists {
		c.lose(topics.LossOfTable(x.Topic, time.Duration(was.Retention), time.Duration(x.Retention)))
	}
	if least := time.Duration(p.cluster.Files.GetMinTableFreshnessMs()) * time.Millisecond; x.Settings().Freshness < least {
		return x.Faultf("freshness", "it must be at least %s", least)
	}
	return nil
}

func (x *tableObject) put(s *script) {
	settings := controlpb.EncodeTableSettings(x.Settings())
	r, send := &controlpb.ChangeTableRequest{Change: &controlpb.ChangeTableRequest_Create{Create: settings}}, (*client.Client).CreateTable
	if s.base[x.id()] != nil {
		r.Change, send = &controlpb.ChangeTableRequest_Alter{Alter: settings}, (*client.Client).AlterTable
	}
	s.add(x.command(r), func(ctx context.Context, o *cli.Operator) error { return send(o.Client, ctx, x.Topic, x.Settings()) })
}

func (x *tableObject) remove(s *script) {
	r := &controlpb.ChangeTableRequest{Change: &controlpb.ChangeTableRequest_Delete{Delete: true}}
	s.add(x.command(r), func(ctx context.Context, o *cli.Operator) error { return o.Client.DeleteTable(ctx, x.Topic) })
}

func (x *tableObject) command(r *controlpb.ChangeTableRequest) *controlpb.Command {
	r.Topic = x.Topic
	return &controlpb.Command{Op: &controlpb.Command_Tables{Tables: &controlpb.TablesCommand{Op: &controlpb.TablesCommand_Change{Change: r}, Uuid: make([]byte, 16)}}}
}
