package mirrors

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

var outage = time.Date(2027, 1, 3, 8, 2, 0, 0, time.UTC)

func lostMirror(name, source string) *mirrorpb.Status {
	return &mirrorpb.Status{
		Topic: name, Share: "shop", LagMs: new(int64(60_000)), AnsweredMsAgo: new(int64(60_000)), WidestGap: 10_000,
		Mirror: &mirrorpb.Mirror{
			Version: 1, State: mirrorpb.State_STATE_FOLLOWING, Source: &mirrorpb.Source{Kafka: source, Topic: name}, Settings: &mirrorpb.Settings{Group: "standby"},
		},
	}
}

// standbyWith returns a cluster in which group prod is ready to write.
func standbyWith(all ...*mirrorpb.Status) *Cluster {
	c := &Cluster{}
	c.Rights.Admin, c.Status.Agents = true, []client.Agent{{Group: "prod", Roles: []string{"produce"}}}
	c.Open, c.Shares = true, []client.Share{{Name: "shop"}}
	c.Grants = []client.AccessGrant{{Name: "a", Group: "standby", Share: "shop", Access: "produce"}, {Name: "b", Group: "prod", Share: "shop", Access: "produce"}}
	c.Mirrors = &controlpb.ListMirrorsResponse{Mirrors: all, Followed: []*mirrorpb.SourceStatus{{
		Source: &mirrorpb.FollowedSource{Group: "standby", Kafka: "eu", Offsets: true, ConsumerGroups: []string{"billing"}}, OffsetsMsAgo: new(int64(63_000)),
	}}}
	return c
}

func (c *Cluster) failoverOfAll(others partners.Facts, skip *int64) *Failover {
	c.Reach = reach.From(c.AccessConfig, mirrortext.OfAll(c.Mirrors.GetMirrors()), outage).Map()
	others.Map = c.Reach
	chosen := slices.DeleteFunc(slices.Clone(c.Mirrors.GetMirrors()), func(s *mirrorpb.Status) bool { return whyStays(s, "") != nil })
	return c.failover(chosen, others, skip, outage)
}

func (c *Cluster) failoverText() string { return c.failoverOfAll(partners.Facts{}, nil).String() }

func TestAFailoverSaysOnlyWhatIsNews(t *testing.T) {
	orders := lostMirror("orders", "eu")
	orders.OffsetsBehind, orders.WidestGap = 22, 52_000
	const want = `Failover of 2 mirrors of eu: carts, orders
  source      eu was last seen 60 s ago
  lost        any records that eu received after about 3 Jan 08:01:00 UTC (60 s ago)
              at least 22 offsets, in orders
  gap         each partition skips 10,000 to 52,000 offsets, the most in orders
  consumers   continue from offsets copied 63 s ago: billing
`
	if got := standbyWith(lostMirror("carts", "eu"), orders).failoverText(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestAFailoverNamesEachTrouble(t *testing.T) {
	for want, change := range map[string]func(*Cluster, *mirrorpb.Status, *mirrorpb.SourceStatus){
		"eu answered 0 s ago":           func(_ *Cluster, m *mirrorpb.Status, _ *mirrorpb.SourceStatus) { m.AnsweredMsAgo = new(int64(0)) },
		"unknown when eu was last seen": func(_ *Cluster, m *mirrorpb.Status, _ *mirrorpb.SourceStatus) { m.AnsweredMsAgo = nil },
		"of a, whose lag is unknown":    func(_ *Cluster, m *mirrorpb.Status, _ *mirrorpb.SourceStatus) { m.LagMs = nil },
		"never arrived: 7":              func(_ *Cluster, m *mirrorpb.Status, _ *mirrorpb.SourceStatus) { m.MissingSchemas = []string{"7"} },
		"no offsets are followed":       func(_ *Cluster, _ *mirrorpb.Status, s *mirrorpb.SourceStatus) { s.Source.Offsets = false },
		"offsets of unknown age":        func(_ *Cluster, _ *mirrorpb.Status, s *mirrorpb.SourceStatus) { s.OffsetsMsAgo = nil },
		"their own offsets here: audit": func(_ *Cluster, _ *mirrorpb.Status, s *mirrorpb.SourceStatus) { s.LocalGroups = []string{"audit"} },
		"no producers have a grant":     func(c *Cluster, _ *mirrorpb.Status, _ *mirrorpb.SourceStatus) { c.Grants = c.Grants[:1] },
		"no agent of group prod":        func(c *Cluster, _ *mirrorpb.Status, _ *mirrorpb.SourceStatus) { c.Status.Agents = nil },
		"allows the name billing":       func(c *Cluster, _ *mirrorpb.Status, _ *mirrorpb.SourceStatus) { c.Open = false },
		"topics that have no mirror: refunds": func(_ *Cluster, _ *mirrorpb.Status, s *mirrorpb.SourceStatus) {
			s.Unmirrored = []*mirrorpb.SourceTopic{{Name: "refunds"}}
		},
		"3 Jan 2027 08:02 UTC: truncated": func(_ *Cluster, m *mirrorpb.Status, _ *mirrorpb.SourceStatus) {
			m.Mirror.State, m.Mirror.Reason, m.Mirror.Ended = mirrorpb.State_STATE_STOPPED, "truncated", outage.UnixMilli()
		},
		"group prod has no role at the bucket": func(c *Cluster, _ *mirrorpb.Status, _ *mirrorpb.SourceStatus) {
			c.Shares[0].Roles = []client.ShareRole{{Group: "standby", Role: "produce", ARN: "arn:standby"}}
		},
		"any new topics": func(_ *Cluster, _ *mirrorpb.Status, s *mirrorpb.SourceStatus) {
			s.Source.Patterns = []*mirrorpb.Pattern{{Topics: "*"}}
		},
		"you can't fail over": func(c *Cluster, _ *mirrorpb.Status, _ *mirrorpb.SourceStatus) { c.Rights = client.Rights{View: true} },
		"only members of group standby can see": func(c *Cluster, _ *mirrorpb.Status, _ *mirrorpb.SourceStatus) {
			c.Rights, c.Mirrors.Followed = client.Rights{Own: []string{"shop"}}, nil
		},
		"only owners of share shop can see": func(c *Cluster, _ *mirrorpb.Status, _ *mirrorpb.SourceStatus) {
			c.Rights, c.Grants = client.Rights{Member: []string{"standby"}}, c.Grants[:1]
		},
		"revoked it at eu: far": func(c *Cluster, _ *mirrorpb.Status, _ *mirrorpb.SourceStatus) {
			further := lostMirror("a-for-far", "")
			further.Share, further.Readers, further.Mirror.Source = "unseen", []string{"far"}, &mirrorpb.Source{Topic: "a", Share: "shop"}
			c.Mirrors.Mirrors = append(c.Mirrors.Mirrors, further)
		},
		"revoked it at eu: acme": func(c *Cluster, _ *mirrorpb.Status, _ *mirrorpb.SourceStatus) {
			c.Grants = append(c.Grants, client.AccessGrant{Name: "c", Group: "acme", Share: "shop", Access: "fetch", Topic: "a"})
		},
	} {
		c := standbyWith(lostMirror("a", "eu"))
		before := c.failoverText()
		change(c, c.Mirrors.GetMirrors()[0], c.Mirrors.GetFollowed()[0])
		if got := c.failoverText(); !strings.Contains(got, want) || strings.Contains(before, want) || strings.Contains(got, "at least") {
			t.Errorf("want %q only in the second of\n%s%s", want, before, got)
		}
	}
}

func TestTheOwnersApplicationsAreNoPartners(t *testing.T) {
	in := func(prod, reports string) partners.Facts {
		return partners.Facts{Accounts: map[string]client.Account{"standby": {ID: "1"}, "prod": {ID: prod}, "reports": {ID: reports}}}
	}
	invited := in("1", "1")
	invited.Invitations = []client.Invitation{{}}
	invited.Invitations[0].Grant.Group = "prod"
	for want, others := range map[string]partners.Facts{"[reports]": {}, "[]": in("1", "1"), "[prod reports]": in("2", "3"), "[prod]": invited} {
		c := standbyWith(lostMirror("a", "eu"))
		c.Grants = append(c.Grants, client.AccessGrant{Name: "c", Group: "reports", Share: "shop", Access: "fetch"})
		if want != "[prod]" { // a partner may also only write
			c.Grants = append(c.Grants, client.AccessGrant{Name: "d", Group: "prod", Share: "shop", Access: "fetch"})
		}
		if got := fmt.Sprint(c.failoverOfAll(others, nil).Mirrors[0].Partners); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestASkipBelowTheEstimateIsNamed(t *testing.T) {
	m := lostMirror("a", "eu")
	m.OffsetsBehind, m.WidestGap = 22, 52_022
	for skip, warns := range map[int64]bool{0: true, 51_999: true, 52_000: false} {
		if got := standbyWith(m).failoverOfAll(partners.Facts{}, &skip).String(); strings.Contains(got, "the estimate is up to 52,000") != warns {
			t.Errorf("with --skip %d:\n%s", skip, got)
		}
	}
}

func TestAFailoverOfManyMirrorsHasFewLines(t *testing.T) {
	var all []*mirrorpb.Status
	for i := range 1000 {
		m := lostMirror(fmt.Sprint("topic-", i), "eu")
		if m.OffsetsBehind, m.MissingSchemas = 1, []string{fmt.Sprint(i)}; i%2 == 0 {
			m.Mirror.State, m.Mirror.Reason, m.LagMs = mirrorpb.State_STATE_STOPPED, fmt.Sprint("reason ", i), nil
		}
		all = append(all, m)
	}
	if got := standbyWith(all...).failoverText(); strings.Count(got, "\n") > 12 || len(got) > 1000 || !strings.Contains(got, "at least 1,000 offsets") {
		t.Error(got)
	}
}

func TestAPatternTakesOnlyMirrorsThatCanFailOver(t *testing.T) {
	all := []*mirrorpb.Status{lostMirror("a", "eu"), lostMirror("filtered", "eu"), lostMirror("inside", ""), lostMirror("stopped", "eu"), lostMirror("us", "us")}
	all[1].Mirror.Version, all[3].Mirror.State = 2, mirrorpb.State_STATE_STOPPED
	for _, c := range []struct{ names, from, want string }{
		{"*", "eu", "[a stopped]"}, {"a,a*", "", "[a]"}, {"*", "", "give --from with one of eu, us"}, {"f*", "", "matches no mirror"},
		{"*", "asia", `no mirror of "asia": give --from with one of eu, us`}, {"eu/*", "", "'*' --from eu"}, {"eu", "", "'*' --from eu"}, {"us", "", "[us]"},
		{"filtered", "", "has had a filter"}, {"inside", "", "is in this cluster"}, {"us", "eu", "not of eu"}, {"b", "", "missing b"}, {",", "", "name the mirrors"},
	} {
		chosen, err := chooseFailing(all, []string{c.names}, c.from, func(name string) error { return errors.New("missing " + name) })
		var names []string
		for _, s := range chosen {
			names = append(names, s.GetTopic())
		}
		if got := fmt.Sprint(names, err); !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestNewTopicsThatCannotWorkAreRefused(t *testing.T) {
	for want, order := range map[string]Order{
		"needs a pattern":      {From: []string{"eu/orders"}},
		"only for sources at":  {From: []string{"eu/*", "orders*"}},
		"go with a filter":     {From: []string{"eu/*"}, Settings: &mirrorpb.Settings{Filter: &mirrorpb.Filter{}}},
		"needs a * in the nam": {From: []string{"eu/*"}, Name: "copy"},
	} {
		order.Share.Name, order.NewTopics = "shop", NewTopics{Choice: mirrortext.ReportNew}
		if _, err := order.check(); err != nil {
			t.Errorf("without the flag: %v", err)
		}
		order.NewTopics = NewTopics{mirrortext.MirrorNew, true}
		if _, err := order.check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAPatternThatCreatesMirrorsGetsAGrantForTheirNames(t *testing.T) {
	c := standbyWith()
	c.Grants = nil
	p := &Plan{share: client.Share{Name: "shop"}, order: Order{Name: "eu.*", NewTopics: NewTopics{mirrortext.MirrorNew, true}}}
	p.mirrors = []planned{{CreateMirror: &controlpb.CreateMirror{Kafka: "eu", Source: "orders-1", Settings: &mirrorpb.Settings{Group: "standby"}}}}
	if err := p.planPatterns(c, map[string][]string{"eu": {"orders-*"}}); err != nil || len(p.grants) != 1 || p.grants[0].Topic != "eu.orders-" || !p.grants[0].Prefix {
		t.Fatalf("%+v, %v", p.grants, err)
	}
	c.Mirrors.Followed[0].Source.Patterns = []*mirrorpb.Pattern{p.patterns[0].GetPattern()}
	p.patterns, p.order.NewTopics = nil, NewTopics{Choice: mirrortext.ReportNew}
	if err := p.planPatterns(c, map[string][]string{"eu": {"orders-*"}}); err != nil || slices.ContainsFunc(p.patterns, plannedPattern.changes) {
		t.Errorf("without the flag, the stored pattern changes: %v, %v", p.patterns, err)
	}
}
