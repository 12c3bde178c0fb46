package overview

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/certs/expiry"
	"github.com/isthmusdata/isthmus/internal/finding"
	"github.com/isthmusdata/isthmus/internal/meter"
)

// Report is the state of a cluster. The names of its JSON fields are stable.
type Report struct {
	State       Severity `json:"state"` // the worst of the findings, or ok
	Cluster     string   `json:"cluster"`
	ClusterID   string   `json:"cluster_id"`
	Incarnation uint32   `json:"incarnation"`
	Version     string   `json:"version"` // of the control node that answered

	Findings []Finding `json:"findings"` // the worst first

	Leader      string        `json:"leader"` // id of a control node; empty: none
	ClockFrozen bool          `json:"clock_frozen"`
	Nodes       []ControlNode `json:"control_nodes"`

	Topics        int64       `json:"topics_total"`
	Partitions    int64       `json:"partitions_total"`
	StoredBytes   int64       `json:"stored_bytes"`
	StoredObjects int64       `json:"stored_objects"`
	Throughput    *Throughput `json:"throughput"` // null: the control plane doesn't know it yet

	Groups         []Group         `json:"groups"`
	Agents         []Agent         `json:"agents"`
	Shares         []Share         `json:"shares"`
	TopicList      []Topic         `json:"topics"`
	ConsumerGroups []ConsumerGroup `json:"consumer_groups"` // furthest behind first
	ConsumerTotal  int64           `json:"consumer_groups_total"`

	Stopped []client.StoppedGroup `json:"stopped_on_purpose,omitempty"`

	HeldBack []HeldProducer `json:"held_back_producers"` // group by group, the busiest first

	TableList []Table              `json:"tables,omitempty"`
	Mirrors   []mirrortext.Mirror  `json:"mirrors,omitempty"`
	Standbys  []mirrortext.Standby `json:"followed_sources,omitempty"`

	Pair *client.StandbyStatus `json:"standby,omitempty"`

	Reminders   client.Reminders    `json:"reminders"`
	Invitations []client.Invitation `json:"invitations"` // those that are new, or lack something

	Partners []partners.Terms `json:"partners,omitempty"` // only from GatherFor
	Delays   []Delay          `json:"delays,omitempty"`

	reach    *reach.Map
	offers   int               // that wait for their groups
	open     bool              // see Open
	reported []finding.Finding // by the control plane
	empty    []string          // groups that have grants and no agents

	unstarted []string // those of empty whose agents have never logged in
	partial   bool     // the reader may not see all agents

	certificates []expiry.Certificate // with which the reader connects

	invited []client.Invitation // all
	guests  []hostedGuest

	// Only GatherFor sets these.
	rights            client.Rights
	accounts          map[string]client.Account
	transactions      []transaction
	transactionsFault error
	missing           map[string]bool // topics that partners' grants name, and that don't exist
	missingFault      error
}

// Open reports whether the cluster has no bindings. The report must come from Gather.
func (r *Report) Open() bool { return r.open }

// Reach returns who reaches which records, and the access config. It is empty unless the report comes from Gather.
func (r *Report) Reach() *reach.Map { return cmp.Or(r.reach, &reach.Map{}) }

// Throughput is a per-second average over the last 10 seconds.
type Throughput struct {
	BytesIn    int64 `json:"bytes_in"`
	BytesOut   int64 `json:"bytes_out"`
	RecordsIn  int64 `json:"records_in"`
	RecordsOut int64 `json:"records_out"`
}

func (t *Throughput) add(o *client.Throughput) {
	if o != nil {
		t.BytesIn, t.BytesOut, t.RecordsIn, t.RecordsOut = t.BytesIn+o.BytesIn, t.BytesOut+o.BytesOut, t.RecordsIn+o.RecordsIn, t.RecordsOut+o.RecordsOut
	}
}

// ControlNode is a node of the control plane.
type ControlNode struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	Leader  bool   `json:"leader"`
	Voter   bool   `json:"voter"` // false: it is catching up
	Answers bool   `json:"answers"`
}

// Group is a group of agents.
type Group struct {
	Name       string         `json:"name"`
	Agents     int            `json:"agents"`
	Unstarted  bool           `json:"never_started"` // no agent has ever logged in
	Roles      []string       `json:"roles"`         // that at least one agent has
	Versions   map[string]int `json:"versions"`      // number of agents by version
	Faulty     int            `json:"faulty_agents"`
	Throughput Throughput     `json:"throughput"`

	ReachedQuotas []string `json:"reached_quotas,omitempty"` // that make its clients wait now
}

// Agent is an agent that is logged in.
type Agent struct {
	Name       string     `json:"agent"`
	Group      string     `json:"group"`
	NodeID     int32      `json:"node_id"`
	Roles      []string   `json:"roles"`
	Zone       string     `json:"zone"`
	Kafka      string     `json:"kafka"`
	Version    string     `json:"version"`
	Throughput Throughput `json:"throughput"`
	Faults     []Fault    `json:"faults"`
}

// Fault records that an agent can't use the bucket of a share.
type Fault struct {
	Share  string `json:"share"`
	Role   string `json:"role"` // the role whose requests are denied or fail; empty if the bucket doesn't respond
	Reason string `json:"reason"`
}

// Share is a share, with its agents' bucket requests in the last few minutes.
type Share struct {
	Name           string `json:"name"`
	Bucket         string `json:"bucket"`
	StoredBytes    int64  `json:"stored_bytes"`
	StoredObjects  int64  `json:"stored_objects"`
	GarbageBytes   int64  `json:"garbage_bytes"`
	GarbageObjects int64  `json:"garbage_objects"`
	Requests       int64  `json:"recent_requests"`
	Throttled      int64  `json:"recent_throttled"`
	Failed         int64  `json:"recent_failed"`
	Faulty         int    `json:"faulty_agents"` // agents that currently can't use the bucket
}

// Topic is a topic.
type Topic struct {
	Name        string     `json:"name"`
	Share       string     `json:"share"`
	Partitions  int32      `json:"partitions"`
	StoredBytes int64      `json:"stored_bytes"`
	Throughput  Throughput `json:"throughput"`
}

// ConsumerGroup is how far a consumer group is behind, in all partitions with committed offsets.
type ConsumerGroup struct {
	Name       string  `json:"name"`
	Members    bool    `json:"members"` // the group has members
	Lag        int64   `json:"lag_records"`
	LagSeconds float64 `json:"lag_seconds"` // how long ago the oldest of these records was stored
	Topic      string  `json:"topic"`       // the topic with the largest lag

	Group      string `json:"group,omitempty"`       // of the agents that it belongs to
	LagUnknown bool   `json:"lag_unknown,omitempty"` // the lag may be greater: offsets are missing, or hidden from the person

	details *controlpb.LagDetails
}

func consumerGroupOf(g client.ConsumerGroup) ConsumerGroup {
	return ConsumerGroup{g.Name, g.Members, g.Records, g.Behind.Seconds(), g.Topic, g.Details.GetGroup(), g.Unknown(), g.Details}
}

func (g *ConsumerGroup) behind() time.Duration {
	return time.Duration(g.LagSeconds * float64(time.Second))
}

// Source answers questions about a cluster. *client.Client is one.
type Source interface {
	reading.Source
	schemas.Finder
	Tables(ctx context.Context) ([]client.Table, error)
	Users(ctx context.Context, group string) (client.Users, error)
	Meter(ctx context.Context, span time.Duration) (client.Meter, error)
	Activity(ctx context.Context, topics, consumerGroups int32) (client.Activity, error)
	Reminders(ctx context.Context) (client.Reminders, error)
}

// recent is the time over which requests to buckets are judged. Agents' counts reach the control plane within a minute.
const recent = 3 * time.Minute

// Gather asks for the state of a cluster. most limits the numbers of topics and of consumer groups; 0 is no limit.
func Gather(ctx context.Context, from Source, most int32) (*Report, error) {
	return GatherAt(ctx, from, most, time.Now())
}

// GatherAt is Gather for a caller with its own clock, by which grants end.
func GatherAt(ctx context.Context, from Source, most int32, now time.Time) (*Report, error) {
	c := reading.New(from)
	c.Now = func() time.Time { return now }
	if err := c.Need(ctx, reading.Status); err != nil { // first, so that a login error is reported clearly
		return nil, err
	}
	var used client.Meter
	var activity client.Activity
	var reminders client.Reminders
	var tables []Table
	var mirrors []mirrortext.Mirror
	var guests []hostedGuest
	ask, ctx := errgroup.WithContext(ctx)
	ask.Go(func() (err error) {
		if err = c.Need(ctx, reading.Reach, reading.Invitations); err == nil {
			mirrors = mirrortext.OfAll(c.Mirrors.GetMirrors())
			AddNewFields(ctx, from, mirrors)
			AddLeaks(ctx, from, mirrors)
			guests, err = gatherGuests(ctx, from, c.Guests)
		}
		return err
	})
	ask.Go(func() (err error) { reminders, err = from.Reminders(ctx); return err })
	ask.Go(func() (err error) { tables, err = gatherTables(ctx, from); return err })
	ask.Go(func() (err error) { used, err = from.Meter(ctx, recent); return err })
	ask.Go(func() (err error) { activity, err = from.Activity(ctx, most, most); return err })
	if err := ask.Wait(); err != nil {
		return nil, err
	}
	r := newReport(&c.Status, &activity)
	r.open, r.Reminders, r.TableList = c.Open, reminders, tables
	r.offers, r.reach = len(c.Offers), c.Reach
	r.Mirrors, r.Standbys = r.reach.WithReaders(mirrors...), mirrortext.Standbys(c.Mirrors)
	r.invited = invite.Settled(c.Invitations, r.reach)
	r.Invitations, r.guests = newsOf(r.invited), guests
	r.certificates = ownCertificates(from)
	r.addGroups(cli.GroupsOf(c.AccessConfig))
	r.addShares(c.Shares, &used)
	return r, nil
}

// GatherLive fetches only the data that changes constantly.
func GatherLive(ctx context.Context, from Source, most int32) (*Report, error) {
	status, err := from.Status(ctx)
	if err != nil {
		return nil, err
	}
	activity, err := from.Activity(ctx, most, most)
	if err != nil {
		return nil, err
	}
	return newReport(&status, &activity), nil
}

func newReport(s *client.Status, a *client.Activity) *Report {
	r := &Report{
		Cluster: s.Cluster, ClusterID: s.ClusterID, Incarnation: s.Incarnation, Version: s.Version, Leader: s.Leader, ClockFrozen: s.ClockFrozen,
		Topics: s.Topics, Partitions: s.Partitions, StoredBytes: s.LiveBytes, StoredObjects: s.Segments, ConsumerTotal: a.ConsumerGroupsTotal,
		State: OK, Findings: []Finding{}, Nodes: []ControlNode{}, Groups: []Group{}, Agents: []Agent{}, Shares: []Share{}, TopicList: []Topic{}, ConsumerGroups: []ConsumerGroup{},
		Stopped: s.StoppedGroups, Pair: s.Standby, reported: s.Findings, empty: s.EmptyGroups, unstarted: s.UnstartedGroups, partial: s.Partial,
	}
	if s.Throughput != nil {
		r.Throughput = &Throughput{}
		r.Throughput.add(s.Throughput)
	}
	for _, n := range s.Nodes {
		r.Nodes = append(r.Nodes, ControlNode{ID: n.ID, Address: n.Address, Leader: n.Leader, Voter: n.Voter, Answers: !n.Silent})
	}
	r.addAgents(s.Agents)
	r.HeldBack = heldProducers(s.Agents)
	for _, t := range a.Topics {
		r.TopicList = append(r.TopicList, Topic{t.Name, t.Share, t.Partitions, t.StoredBytes, Throughput(t.Throughput)})
	}
	for _, g := range a.ConsumerGroups {
		r.ConsumerGroups = append(r.ConsumerGroups, consumerGroupOf(g))
	}
	return r
}

func (r *Report) addAgents(agents []client.Agent) {
	at := map[string]int{}
	for i := range agents {
		a := &agents[i]
		agent := Agent{Name: a.Agent, Group: a.Group, NodeID: a.NodeID, Roles: a.Roles, Zone: a.Zone, Kafka: a.KafkaAddress, Version: a.Version, Faults: []Fault{}}
		agent.Throughput.add(a.Throughput)
		for _, f := range a.Faults {
			agent.Faults = append(agent.Faults, Fault(f))
		}
		r.Agents = append(r.Agents, agent)
		if _, known := at[a.Group]; !known {
			at[a.Group] = len(r.Groups)
			r.Groups = append(r.Groups, Group{Name: a.Group, Versions: map[string]int{}})
		}
		g := &r.Groups[at[a.Group]]
		g.Agents++
		g.Versions[a.Version]++
		g.Throughput.add(a.Throughput)
		for _, name := range a.Quotas {
			g.ReachedQuotas = appendNew(g.ReachedQuotas, name)
		}
		if len(a.Faults) > 0 {
			g.Faulty++
		}
		for _, role := range a.Roles {
			if !slices.Contains(g.Roles, role) {
				g.Roles = append(g.Roles, role)
			}
		}
	}
	r.addGroups(r.empty)
	slices.SortFunc(r.Agents, func(a, b Agent) int {
		return cmp.Or(strings.Compare(a.Group, b.Group), cmp.Compare(a.NodeID, b.NodeID))
	})
}

// addGroups adds those of some groups that have no agents.
func (r *Report) addGroups(names []string) {
	known := map[string]bool{}
	for _, g := range r.Groups {
		known[g.Name] = true
	}
	for _, name := range names {
		if !known[name] {
			known[name] = true
			r.Groups = append(r.Groups, Group{Name: name, Unstarted: slices.Contains(r.unstarted, name), Roles: []string{}, Versions: map[string]int{}})
		}
	}
	slices.SortFunc(r.Groups, func(a, b Group) int { return strings.Compare(a.Name, b.Name) })
}

func (r *Report) addShares(shares []client.Share, used *client.Meter) {
	at := map[string]*Share{}
	r.Shares = make([]Share, len(shares))
	for i, s := range shares {
		r.Shares[i] = Share{Name: s.Name, Bucket: s.Bucket}
		at[s.Name] = &r.Shares[i]
	}
	if len(used.Stored) > 0 { // whole objects, as the shares show them
		r.StoredBytes, r.StoredObjects = 0, 0
	}
	for _, s := range used.Stored {
		r.StoredBytes, r.StoredObjects = r.StoredBytes+s.Bytes, r.StoredObjects+s.Objects
		if share := at[s.Share]; share != nil {
			share.StoredBytes, share.StoredObjects, share.GarbageBytes, share.GarbageObjects = s.Bytes, s.Objects, s.GarbageBytes, s.GarbageObjects
		}
	}
	for i := range used.Rows {
		row := &used.Rows[i]
		share := at[row.Share]
		if share == nil { // usage beyond the row limit has no name
			continue
		}
		for op := meter.Put; op <= meter.Multipart; op++ {
			share.Requests += row.Counts.Calls(op)
		}
		share.Throttled += row.Counts.Became(meter.Throttled)
		share.Failed += row.Counts.Became(meter.Failed)
	}
	for _, a := range r.Agents {
		faulty := map[string]bool{}
		for _, f := range a.Faults {
			if share := at[f.Share]; share != nil && !faulty[f.Share] {
				share.Faulty++
				faulty[f.Share] = true
			}
		}
	}
}
