package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// A mirror is a topicObject with the field Mirror. So it has listings, tables and grants like any topic, and keeps its label when it is
// promoted.

// knownMirrors is what a Cluster knows about mirrors beyond its objects.
type knownMirrors struct {
	byTopic  map[string]*mirrorpb.Mirror // without the promoted ones
	statuses map[string]*mirrorpb.Status // of those
	foreign  map[string]string           // by source: a mirror in a share that the caller doesn't see

	failedOver map[string]*mirrorpb.Mirror // by topic, while their sources are watched
}

func (x *Cluster) addMirrors() {
	x.mirrors = knownMirrors{byTopic: map[string]*mirrorpb.Mirror{}, foreign: map[string]string{}, failedOver: map[string]*mirrorpb.Mirror{}}
	x.mirrors.statuses = map[string]*mirrorpb.Status{}
	for _, s := range x.Mirrors.GetMirrors() {
		if m := s.GetMirror(); !x.sees(s.GetShare()) {
			x.mirrors.foreign[mirroring.Name(m.GetSource())] = s.GetTopic()
		} else if m.GetState() != mirrorpb.State_STATE_PROMOTED {
			x.mirrors.byTopic[s.GetTopic()], x.mirrors.statuses[s.GetTopic()] = m, s
		} else if m.GetFailedOver() {
			x.mirrors.failedOver[s.GetTopic()] = m
		}
	}
	for i, t := range x.file.Topics {
		if m := x.mirrors.byTopic[t.Name]; m != nil {
			x.file.Topics[i].SetMirror(m)
		}
	}
}

// depth is the number of mirrors in a row that end at an object's topic. It orders objects before their kinds do, because a mirror needs
// its source and its grants.
func (w world) depth(x object) (n int) {
	at := x.id()
	switch x := x.(type) {
	case *listing:
		at = x.of
	case *tableObject:
		at = id{topicKind, x.Topic}
	case *partnerTopic:
		at = id{topicKind, x.name}
	case *schemaSettings:
		at = id{topicKind, x.topic}
	case *subject:
		name, _ := x.topic()
		at = id{topicKind, name}
	}
	for ; n <= mirroring.MaxChain && isMirror(w[at]); n++ { // files may describe a circle
		at.name = w[at].(*topicObject).Mirror.From
	}
	return n
}

func isMirror(x object) bool {
	t, is := x.(*topicObject)
	return is && t.Mirror != nil
}

// completeFilter leaves a mirror its secret, and gives one that begins to hash that of its agents.
func (x *topicObject) completeFilter(p *Plan, old object) error {
	f := x.Mirror.Filter
	if f == nil || len(f.Hash) == 0 {
		return nil
	}
	if isMirror(old) {
		f.SecretFingerprint = cmp.Or(f.SecretFingerprint, old.(*topicObject).Mirror.Filter.Proto().GetSecretFingerprint())
	}
	has, err := mirrors.Fingerprint(p.cluster.Mirrors.GetGroups(), x.Mirror.Group)
	if f.SecretFingerprint = cmp.Or(f.SecretFingerprint, has); f.SecretFingerprint == "" {
		return f.Fault("hash", err)
	}
	if has != "" && has != f.SecretFingerprint {
		p.warn(f.Faultf("secret_fingerprint", "the mirror needs the secret %s, and gets no records while the agents of group %s have %s", f.SecretFingerprint, x.Mirror.Group, has))
	}
	return nil
}

func (x *topicObject) checkMirror(p *Plan, c *Change) error {
	switch was, exists := c.old.(*topicObject); {
	case !exists:
	case was.Mirror == nil:
		return x.Faultf("mirror", "the topic is no mirror, and can't become one. If it was promoted or has failed over, take its new entry from isthmus export. Otherwise choose another name")
	case x.Mirror == nil:
		return x.Faultf("", "the topic is a mirror of %s: add the field mirror, as isthmus export writes it", was.Mirror.From)
	case x.Mirror.From != was.Mirror.From:
		return x.Mirror.Faultf("from", "the mirror has the records and offsets of %s, so its source can't change: choose another name, or first run isthmus mirror delete %s", was.Mirror.From, x.Name)
	case p.cluster.mirrors.byTopic[x.Name].GetState() == mirrorpb.State_STATE_STOPPED:
		return x.Faultf("mirror", "the mirror has stopped, and can't be changed: isthmus mirror describe %s", x.Name)
	default:
		c.lose(topics.LossOfMirror(x.Name, int64(was.Mirror.Retention), int64(x.Mirror.Retention)))
		if err := x.checkOldRecords(p, c, was); err != nil {
			return err
		}
		if why := reach.Widens(was.Mirror.Filter.Proto(), x.Mirror.Filter.Proto()); why != nil {
			if c.Widens = why.Error(); !p.options.WidenFilters && !p.options.OnlyShow {
				return x.Mirror.Faultf("filter", "the mirror would tell its readers more than now, because %w: take its filter from isthmus export, or allow that with --widen-filters", why)
			}
		}
		if text := schemas.StaysBehind(p.cluster.registry.topics[x.Name], x.Mirror.Group); text != "" && !x.Mirror.Inside() && was.Mirror.Group != x.Mirror.Group {
			p.warn(x.Mirror.Faultf("group", "%s", text))
		}
	}
	runs := slices.ContainsFunc(p.cluster.Mirrors.GetGroups(), func(g *controlpb.MirrorGroup) bool { return g.GetName() == x.Mirror.Group })
	if !runs && c.old == nil && x.Mirror.Inside() && !p.actsFor(x.Mirror.Group) {
		p.warn(x.Mirror.Faultf("group", "you see no running agent of group %s with the role mirror: unless a binding gives it that role, the cluster refuses the mirror", x.Mirror.Group))
	}
	switch {
	case !x.Mirror.Inside():
		return nil
	case p.after.depth(x) > mirroring.MaxChain:
		return x.Mirror.Faultf("from", "the mirror is its own source, or there are more than %d mirrors in a row", mirroring.MaxChain)
	}
	return x.Mirror.Fault("from", p.need(id{topicKind, x.Mirror.From}))
}

// checkOldRecords plans what a change of a mirror's filter or start does to the records that it has.
func (x *topicObject) checkOldRecords(p *Plan, c *Change, was *topicObject) error {
	x.alteration = &controlpb.AlterMirror{Topic: x.Name, Settings: x.Mirror.Settings(), Was: was.Mirror.Settings()}
	if x.start() < was.start() {
		return x.Mirror.Faultf("start", "the mirror starts at %s, and an earlier start needs a new mirror: choose another name, or first run isthmus mirror delete %s",
			was.Mirror.Start, x.Name)
	} else if x.start() > was.start() {
		x.alteration.Start, c.DeletesRecords = x.start(), true
	}
	old, err := mirrors.PlanOldRecords(p.cluster.mirrors.statuses[x.Name], x.alteration, false)
	if err != nil || !old.Copied {
		return x.Mirror.Fault("filter", err)
	}
	p.warn(x.Mirror.Faultf("filter", "%s", strings.Join(old.Sentences(), " ")))
	if c.DeletesRecords = c.DeletesRecords || len(old.Losses) > 0; !old.ShowMore {
		return nil
	}
	c.Widens = "its old records may show more when they are copied again"
	if !p.options.WidenFilters && !p.options.OnlyShow && reach.Widens(was.Mirror.Filter.Proto(), x.Mirror.Filter.Proto()) == nil {
		return x.Mirror.Faultf("filter", "the filter has been wider since some records were copied, so %s: allow that with --widen-filters", c.Widens)
	}
	return nil
}

// askSources has agents describe the topics at Kafka that get a mirror. The right view isn't enough for that.
func (p *Plan) askSources(ctx context.Context, o *cli.Operator) error {
	var sources [][2]string // group and name
	wanted := map[[2]string][]*topicObject{}
	for _, c := range p.Changes {
		if x, _ := c.wanted.(*topicObject); c.Action == Create && isMirror(c.wanted) && !x.Mirror.Inside() && !p.onlyViews() {
			key := [2]string{x.Mirror.Group, x.Mirror.Origin().GetKafka()}
			if wanted[key] = append(wanted[key], x); len(wanted[key]) == 1 {
				sources = append(sources, key)
			}
		}
	}
	for _, key := range sources {
		q := &mirrorpb.Question{Kafka: key[1]}
		for _, x := range wanted[key] {
			q.Topics, q.Formats = append(q.Topics, x.Mirror.Origin().GetTopic()), q.GetFormats() || x.Mirror.Filter != nil
		}
		got, err := o.Client.AskSource(ctx, key[0], q)
		if err != nil {
			return wanted[key][0].Mirror.Faultf("from", "%w (if agents need these files to log in, apply them once without the mirrors of Kafka)", err)
		}
		for i, x := range wanted[key] {
			own := those(got.GetTopics(), func(t *mirrorpb.SourceTopic) bool { return t.GetName() == q.GetTopics()[i] })
			x.seen = &mirrorpb.Answer{ClusterId: got.GetClusterId(), HasRegistry: got.GetHasRegistry(), Topics: own}
		}
	}
	return nil
}

func (x *topicObject) putMirror(s *script) {
	from := x.Mirror.Origin()
	create := &controlpb.CreateMirror{Topic: x.Name, Share: x.Share, Kafka: from.GetKafka(), Source: from.GetTopic(), Settings: x.Mirror.Settings(), Seen: x.seen, Start: x.start()}
	if partner, named := strings.CutPrefix(x.Name, from.GetTopic()+"-for-"); named && x.Mirror.Inside() { // as an export has it
		create.ForPartner = partner != create.GetSettings().GetGroup() && s.hasGrantIn(partner, x.Share)
	}
	if x.seen == nil && !x.Mirror.Inside() { // only the copy of the state gets this
		create.Seen = &mirrorpb.Answer{ClusterId: "kafka", Topics: []*mirrorpb.SourceTopic{{Name: from.GetTopic(), Config: x.Overrides, Partitions: []*mirrorpb.SourcePartition{{}}}}}
	}
	r := &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: create}}
	if was, exists := s.base[x.id()].(*topicObject); exists {
		alter := cmp.Or(x.alteration, &controlpb.AlterMirror{Topic: x.Name, Settings: x.Mirror.Settings(), Was: was.Mirror.Settings()})
		r.Change = &controlpb.ChangeMirrorRequest_Alter{Alter: alter}
	}
	command := &controlpb.Command{Op: &controlpb.Command_Mirrors{Mirrors: &controlpb.MirrorsCommand{Change: r, NewId: x.copyID()}}}
	s.add(command, func(ctx context.Context, o *cli.Operator) error { return o.Client.ChangeMirror(ctx, r) })
}

// warnOfIdleMirrors warns of mirrors that lose a grant. They don't keep it, because access must end when a file says so.
func (p *Plan) warnOfIdleMirrors(w world, before, after *reach.Map) {
	for _, x := range slices.DeleteFunc(allOf[*topicObject](w), func(x *topicObject) bool { return x.Mirror == nil }) {
		for _, need := range [][2]string{{"produce", x.Name}, {grants.Fetch, x.Mirror.From}} {
			g := client.AccessGrant{Group: x.Mirror.Group, Access: need[0], Share: w.shareOf(need[1]), Topic: need[1]}
			_, had := before.Longest(g)
			if _, has := after.Longest(g); had && !has {
				p.warn(fmt.Errorf("mirror %s will get no more records, because group %s may no longer %s", x.Name, g.Group, reach.Allows(g)))
			}
		}
	}
}
