package mirrors

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Order asks for mirrors.
type Order struct {
	Name      string   // a * stands for the source's name; empty: the default
	From      []string // TOPIC or KAFKA/TOPIC, also as patterns
	Share     client.Share
	Settings  *mirrorpb.Settings // what is zero gets its default
	Flags     *FilterFlags       // from which Settings has its filter; may be nil
	Start     Start
	NewTopics NewTopics
	JobsGroup string
	DryRun    bool // only the filter is planned, so Share may be missing

	Alike []string // topics of this cluster whose mirrors are about to get the same filter, and which are worth reading ahead

	GroupImplied bool // the group of Settings is from a variable, which an agent's environment has too

	Reader string // the group that is about to get the mirrors instead of their sources, if any. They may get another filter
	// With a Reader.
	UnnamedShare bool     // the user hasn't chosen Share
	Sources      []string // the other topics whose mirrors the reader is meant to have
}

// Plan is what an order still lacks.
type Plan struct {
	order         Order
	mirrors       []planned
	share         client.Share
	newShare      bool
	onlyJobsGroup bool // the share has no records yet, and other workers get it only if somebody has named it for them
	grants        []client.AccessGrant
	roles         []Role
	patterns      []plannedPattern
	notes         []string
	details       []string // the notes that say how a filter works, and hint at no mistake
	refilter      *controlpb.AlterMirror
	trials        []Trial
}

type planned struct {
	*controlpb.CreateMirror
	sourceShare string
	exists      bool
}

func (m planned) source() string {
	return mirroring.Name(&mirrorpb.Source{Kafka: m.GetKafka(), Topic: m.GetSource()})
}

// Prepare plans an order, and changes nothing.
func Prepare(ctx context.Context, o *cli.Operator, order Order) (*Plan, error) {
	if _, err := order.check(); err != nil { // before the control plane must answer
		return nil, err
	}
	c, err := Look(ctx, o)
	if err != nil {
		return nil, err
	}
	return c.Prepare(ctx, o, order)
}

// check returns the order's sources, as parseSources does.
func (order Order) check() (map[string][]string, error) {
	from, err := parseSources(order.From)
	if !order.DryRun || order.Share.Name != "" {
		err = cmp.Or(err, segment.CheckName("share", order.Share.Name))
	}
	if err = cmp.Or(err, order.checkNewTopics(from)); err != nil {
		return nil, usage.Error{Err: err}
	}
	if err := segment.CheckName("group", order.JobsGroup); order.JobsGroup != "" && err != nil {
		return nil, usage.Error{Err: fmt.Errorf("--jobs-group: %w", err)}
	}
	return from, nil
}

// Prepare plans an order in this cluster.
func (c *Cluster) Prepare(ctx context.Context, o *cli.Operator, order Order) (*Plan, error) {
	from, err := order.check()
	if err != nil {
		return nil, err
	}
	p := &Plan{order: order}
	for _, at := range slices.Sorted(maps.Keys(from)) {
		if at == "" {
			err = p.findInside(c, o.Sight(ctx), from[at])
		} else {
			err = p.findAtKafka(ctx, o, c, at, from[at])
		}
		if err != nil {
			return nil, err
		}
	}
	if order.DryRun {
		err := p.planFilters(ctx, o, c)
		for _, m := range p.mirrors {
			p.addTrial(c, m, m.GetSeen().GetClusterId())
		}
		return p, err
	}
	if err := p.name(c); err != nil {
		return nil, err
	}
	if err := p.planFilters(ctx, o, c); err != nil {
		return nil, err
	}
	if err := p.place(ctx, c); err != nil {
		return nil, err
	}
	if err := p.checkDefaults(c); err != nil {
		return nil, err
	}
	if err := p.planStarts(c); err != nil {
		return nil, err
	}
	if err := p.planPatterns(c, from); err != nil {
		return nil, err
	}
	if err := p.planAccess(c); err != nil {
		return nil, err
	}
	p.onlyJobsGroup = order.JobsGroup != "" && len(c.TopicsIn(p.share.Name)) == 0 && c.Rights.Admin
	if err := p.checkEncryption(ctx, o, c); err != nil {
		return nil, err
	}
	p.noteReaders(c)
	p.noteStarts()
	return p, p.addReaders(ctx, o, c)
}

// Names returns the names of the mirrors.
func (p *Plan) Names() (names []string) {
	for _, m := range p.mirrors {
		names = append(names, m.GetTopic())
	}
	return names
}

func (p *Plan) note(format string, args ...any) {
	if text := printable.Line(fmt.Sprintf(format, args...)); !slices.Contains(p.notes, text) {
		p.notes = append(p.notes, text)
	}
}

// detail adds a note that a short answer leaves out.
func (p *Plan) detail(format string, args ...any) {
	p.note(format, args...)
	p.details = append(p.details, printable.Line(fmt.Sprintf(format, args...)))
}

// Notes returns the plan's warnings, and with details all its notes.
func (p *Plan) Notes(details bool) []string {
	return slices.DeleteFunc(slices.Clone(p.notes), func(text string) bool { return !details && slices.Contains(p.details, text) })
}

// Note prints all notes of the plan.
func (p *Plan) Note(o *cli.Operator) {
	for _, text := range p.notes {
		o.Note("%s", text)
	}
}

// name names the mirrors, and finds those that exist.
func (p *Plan) name(c *Cluster) error {
	sources := map[string]string{}
	for i := range p.mirrors {
		m, pattern := &p.mirrors[i], "*"
		if m.GetKafka() == "" {
			pattern = "*-" + m.GetShare()
		}
		name := strings.ReplaceAll(cmp.Or(p.order.Name, pattern), "*", m.GetSource())
		if err := topic.CheckName(name); err != nil {
			return usage.Error{Err: fmt.Errorf("%q is not a valid name for a mirror: %w", name, err)}
		}
		if other, taken := sources[name]; taken {
			return usage.Error{Err: fmt.Errorf("the mirrors of %s and %s would both be named %s: create them one by one, or write a * for the source's name, as in '*-copy'", other, m.source(), name)}
		}
		m.Topic, sources[name] = name, m.source()
		have, want := c.mirrors[name].GetMirror(), p.order.Settings
		switch share, taken := c.shareOf[name]; {
		case !taken:
			continue
		case share != m.GetShare() || mirroring.Name(have.GetSource()) != m.source():
			return fmt.Errorf("topic %s exists already, in share %s: give the mirror another name, as in isthmus mirror create %s-copy --from %s --share %s", name, share, name, m.source(), m.GetShare())
		case have.GetState() == mirrorpb.State_STATE_STOPPED:
			return fmt.Errorf("mirror %s has stopped for good: %s (isthmus mirror delete %[1]s frees its name)", name, printable.Line(have.GetReason()))
		case m.GetKafka() != "" && (have.GetSource().GetClusterId() != m.GetSeen().GetClusterId() || !slices.Equal(have.GetSource().GetTopicId(), m.GetSeen().GetTopics()[0].GetId())):
			return fmt.Errorf("mirror %s exists already, of another topic with the name %s: give the new one another name", name, m.source())
		}
		asked := proto.CloneOf(have.GetSettings())
		proto.Merge(asked, want)
		if asked.Filter = have.GetSettings().GetFilter(); !proto.Equal(asked, have.GetSettings()) {
			return fmt.Errorf("mirror %s exists with other settings (isthmus mirror alter %[1]s changes them)", name)
		}
		m.exists, m.Settings = true, have.GetSettings()
	}
	return nil
}

// place finds or plans the share of the mirrors.
func (p *Plan) place(ctx context.Context, c *Cluster) error {
	want := p.order.Share
	if have, ok := c.Share(want.Name); ok {
		switch p.share = have; {
		case !c.Rights.Decides(have.Name):
			return fmt.Errorf("a mirror in share %s needs a binding with own for that share, or admin", have.Name)
		case cmp.Or(want.Bucket, have.Bucket) != have.Bucket || cmp.Or(want.Region, have.Region) != have.Region:
			return fmt.Errorf("share %s exists already, in %s: leave out --bucket and --region, or name a new share", have.Name, have.Bucket)
		}
		return nil
	}
	p.share, p.newShare = want, true
	if want.Bucket == "" {
		for i, m := range p.mirrors {
			like, ok := c.Share(cmp.Or(m.sourceShare, topic.DefaultShare))
			if !ok && len(c.Shares) == 1 {
				like, ok = c.Shares[0], true
			}
			if !ok || want.Region != "" || (i > 0 && (like.Bucket != p.share.Bucket || like.KMSKey != p.share.KMSKey)) {
				return usage.Error{Err: fmt.Errorf("give --bucket for the new share %s, such as s3://acme-orders", want.Name)}
			}
			p.share = client.Share{Name: want.Name, Bucket: like.Bucket, Region: like.Region, KMSKey: like.KMSKey, Account: like.Account}
		}
	} else if err := shares.Check(want); err != nil {
		return usage.Error{Err: fmt.Errorf("--bucket: %w", err)}
	}
	p.inherit(ctx, c)
	if !c.Rights.Admin {
		return fmt.Errorf("you own no share %s, and only an admin creates one. Pass these commands on, and then try again:\n%s", want.Name, forAdmin(p.share, c.Rights))
	}
	return nil
}

// inherit gives the new share the account and the KMS key of its bucket. The share default knows only the URL.
func (p *Plan) inherit(ctx context.Context, c *Cluster) {
	p.share.Account = cmp.Or(p.share.Account, shares.AccountOfBucket(p.share, c.Shares))
	if p.share.KMSKey == "" { // if it stays so, creating the roles warns
		if cli.ConsoleClient(ctx) != nil && play.Current() == nil {
			return // this machine's credentials are not those of the console's user
		}
		if note := shares.InheritKey(ctx, &p.share, c.Shares); note != "" {
			p.note("%s", note)
		}
		return
	}
	for _, other := range c.Shares {
		if !shares.SameBucket(p.share, other) {
			continue
		}
		if key := p.share.KMSKey; other.KMSKey != key && (other.KMSKey != "" || other.Name != topic.DefaultShare) {
			p.note("shares of this bucket differ in their KMS keys, and the policy of %s must admit share %s: for another key, run isthmus share create first", key, p.share.Name)
		}
	}
}

// forAdmin returns the commands that create a share for an owner.
func forAdmin(s client.Share, r client.Rights) string {
	text := "  isthmus share create " + s.Name
	for _, flag := range [][2]string{{"bucket", s.Bucket}, {"region", s.Region}, {"kms-key", s.KMSKey}, {"account", s.Account}} {
		if flag[1] != "" {
			text += " --" + flag[0] + " " + shell.Quote(flag[1])
		}
	}
	if len(r.Bindings) != 1 { // the rights of several must not end up in one, which other people may match
		return fmt.Sprintf("%s\n  isthmus binding alter BINDING --own ITS-SHARES,%s   # one of %s", text, s.Name, strings.Join(r.Bindings, ", "))
	}
	return fmt.Sprintf("%s\n  isthmus binding alter %s --own %s", text, r.Bindings[0], strings.Join(append(slices.Clone(r.Own), s.Name), ","))
}
