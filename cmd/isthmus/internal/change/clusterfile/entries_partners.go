package clusterfile

import (
	"cmp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Partner is an entry of partners.
type Partner struct {
	Place
	Name       string         `yaml:"name,required" doc:"The name of the partner's group."`
	Account    string         `yaml:"account" doc:"The account to invite: 12 digits of AWS, the id of a Google Cloud project, or that of an Azure tenant. A group that the cluster knows needs none."`
	Guest      string         `yaml:"guest" doc:"In place of account, for a partner who runs nothing: HOST:PORT at which its clients connect to the agents that you run."`
	Agents     string         `yaml:"agents" doc:"Who runs a new guest's agents, as for isthmus invite create --agents. Default: the AWS account of the bucket."`
	IDPrefixes []string       `yaml:"id_prefixes" empty:"opens" doc:"How the names of a guest's consumer groups may begin, beside NAME-. Needs admin. Without it, they stay as they are."`
	Servers    []string       `yaml:"servers" empty:"opens" doc:"In place of account: the hosts that run the partner's agents. apply prints the command that makes a host's code."`
	Until      *End           `yaml:"until" doc:"The last day, such as 2027-12-31, a time, a duration from when a topic is given, such as 30d, or never. Without it, a topic keeps its expiry, and a new one gets the partner's earliest, or 90 days."`
	Topics     []PartnerTopic `yaml:"topics,required" doc:"What the partner gets."`

	Invited      client.Account       // Account, parsed
	InvitedGuest *client.InvitedGuest // Guest, Agents and IDPrefixes, parsed; nil: the entry names no guest
}

func (p *Partner) tidy() (err error) {
	if trim(&p.Name); p.Account != "" {
		if p.Invited, err = invite.ParseAccount(p.Account); err != nil {
			return p.Fault("account", err)
		}
	}
	if err := p.tidyGuest(); err != nil {
		return err
	}
	if len(p.Servers) > 0 && p.Account+p.Guest != "" {
		return p.Faultf("servers", "give only one of account, guest and servers")
	}
	for i := range p.Topics {
		t := &p.Topics[i]
		if p.Guest != "" && !slices.Equal(t.Access, []string{grants.Fetch}) {
			return t.Faultf("access", "guests only read: for anything else, invite an account as another group")
		}
		t.Until = cmp.Or(t.Until, p.Until)
	}
	return p.Fault("name", segment.CheckName("group", p.Name))
}

func (p *Partner) tidyGuest() (err error) {
	switch {
	case p.Guest == "" && (p.Agents != "" || len(p.IDPrefixes) > 0):
		return p.Faultf("guest", "agents and id_prefixes need this field, with the guest's address")
	case p.Guest == "":
		return nil
	case p.Account != "":
		return p.Faultf("account", "a guest has no account. If you run its agents in another account than the bucket's, name that in agents")
	}
	g := &client.InvitedGuest{}
	for _, prefix := range p.IDPrefixes {
		g.IDPrefixes = bindings.SortedNames(append(g.IDPrefixes, strings.TrimSpace(prefix)))
	}
	if g.Address, err = invite.ParseGuestAddress(p.Guest); err != nil {
		return p.Fault("guest", err)
	}
	g.Agents, g.Account, err = invite.ParseAgents(p.Agents)
	p.Guest, p.InvitedGuest = g.Address, g
	return p.Fault("agents", err)
}

// PartnerTopic is a topic of a partner.
type PartnerTopic struct {
	Place
	Name        string   `yaml:"name" doc:"The topic, as its owner calls it."`
	Share       string   `yaml:"share" doc:"In place of name: all topics of this share, or those with prefix."`
	Prefix      string   `yaml:"prefix" doc:"In place of name: the topics whose names begin with this. Default for share: the share named default."`
	Access      []string `yaml:"access" enum:"read write table fetch produce" empty:"opens" doc:"What the partner may do: one or more. With a mirror, table means the mirror's table. Default: read."`
	Create      bool     `yaml:"create" doc:"The partner may create the topics that it may write."`
	Until       *End     `yaml:"until" doc:"The expiry for this topic. Default: the partner's."`
	Where       []string `yaml:"where" empty:"opens" doc:"Conditions that a record must all meet, such as tenant=acme, 'region in eu,uk' or 'id in file ids.txt'. That file is beside this one or below it, and has one value in each line."`
	Lists       Lists    `yaml:"lists" doc:"The values of the lists that where names, as export writes them in place of a file."`
	Keep        []string `yaml:"keep" empty:"opens" doc:"The parts that pass, such as items.sku, '@key' or '@header.trace'. With keep or hash, all others are dropped."`
	Hash        []string `yaml:"hash" empty:"opens" doc:"The parts that pass as keyed hashes."`
	Drop        []string `yaml:"drop" empty:"opens" doc:"Fields that don't pass, while the others of the topic's schema do. A partner who has the topic gains no field this way."`
	KeepRest    bool     `yaml:"keep_rest" doc:"The fields of the topic's schema pass, apart from those in hash and drop."`
	Format      string   `yaml:"format" doc:"How values are written: json or registry. Default: that of the topic's records."`
	Envelope    string   `yaml:"envelope" doc:"debezium or debezium-full: values are changes of rows, and paths name columns."`
	Mirror      *bool    `yaml:"mirror" doc:"The partner gets a copy, and nothing else of the topic's share. A filter, start and mirror_group imply it."`
	MirrorGroup string   `yaml:"mirror_group" doc:"The group whose agents make that copy. Default: the only one with the role mirror."`
	Start       string   `yaml:"start" doc:"A date or time: the partner gets only the records from then on, and a later one deletes records. end: from the copy's creation on. beginning: all. Default: the partner's latest start."`

	Filter *Filter // of the fields above; nil: everything passes. It may lack its format
}

func (t *PartnerTopic) tidy() error {
	if trim(&t.Name, &t.Share, &t.Prefix, &t.MirrorGroup); len(t.Access) == 0 {
		t.Access = []string{grants.Fetch}
	}
	parseRoles(t.Access)
	sortNames(&t.Access) // a mirror comes before its table
	if len(t.Where)+len(t.Keep)+len(t.Hash)+len(t.Drop)+len(t.Format)+len(t.Envelope) > 0 || t.KeepRest {
		t.Filter = &Filter{
			Place: t.Place, Format: cmp.Or(t.Format, filter.JSON), Envelope: t.Envelope, Where: t.Where, Keep: t.Keep, Hash: t.Hash, Drop: t.Drop, KeepRest: t.KeepRest,
			Lists: t.Lists,
		}
		if err := t.Filter.tidy(); err != nil {
			return err
		}
		if t.Format == "" { // only the cluster knows the default
			t.Filter.Format = ""
		}
	}
	if err := tidyStart(&t.Start); err != nil {
		return t.Fault("start", err)
	}
	implied := t.Filter != nil || t.Start != "" || t.MirrorGroup != ""
	switch t.Mirror = cmp.Or(t.Mirror, &implied); {
	case implied && !*t.Mirror:
		return t.Faultf("mirror", "a filter, start and mirror_group need a mirror: remove this field")
	case *t.Mirror && !slices.Contains(t.Access, grants.Fetch):
		return t.Faultf("access", "mirrors and filters are for the access read: add that")
	case t.Create && !slices.Contains(t.Access, controlpb.RoleProduce):
		return t.Faultf("create", "it needs the access write")
	case (t.Name == "") == (t.Share+t.Prefix == ""):
		return t.Faultf("name", "give either this field, or share or prefix")
	case t.Name == "" && *t.Mirror:
		return t.Faultf("name", "mirrors and filters are for one topic: give this field in place of share and prefix")
	case t.Prefix != "":
		t.Share = cmp.Or(t.Share, topic.DefaultShare)
		return t.Fault("prefix", topic.CheckName(t.Prefix))
	case t.Share == controlpb.AllShares:
		return t.Faultf("share", "a partner can't get all shares: give your own groups an entry of grants")
	case t.Share != "":
		return nil
	}
	return t.Fault("name", topic.CheckName(t.Name))
}
