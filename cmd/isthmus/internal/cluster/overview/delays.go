package overview

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Delay is a quota or a transaction that holds readers back. It is no finding: a partner at its quota doesn't make the cluster unhealthy.
type Delay struct {
	Remark
	Transaction    string   `json:"transaction,omitempty"`
	Group          string   `json:"group,omitempty"` // whose quota is reached
	Mirrors        []string `json:"mirrors,omitempty"`
	ConsumerGroups []string `json:"consumer_groups,omitempty"`
}

// reachedPercent is how much of a quota counts as all of it. Agents limit whole answers, and report only the bytes of records.
const reachedPercent = 90

func (r *Report) delays() (all []Delay) {
	claimed := map[string]bool{} // only the oldest transaction of a topic holds its readers back
	for _, t := range r.transactions {
		t.topics = slices.DeleteFunc(slices.Clone(t.topics), func(name string) bool { return claimed[name] })
		for _, name := range t.topics {
			claimed[name] = true
		}
		if len(t.topics) > 0 {
			all = append(all, r.transactionDelay(t))
		}
	}
	for _, g := range r.Groups {
		if quota := r.quotaOf(g.Name).BytesOut; reached(g.Throughput.BytesOut, quota) {
			all = append(all, r.quotaDelay(g.Name, quota))
		}
	}
	return all
}

func reached(rate, quota int64) bool {
	return quota > 0 && float64(rate) >= float64(quota)*reachedPercent/100
}

func (r *Report) quotaOf(group string) client.Quota {
	for _, g := range r.Reach().Groups {
		if g.Name == group {
			return g.Quota
		}
	}
	return client.Quota{}
}

func (r *Report) transactionDelay(t transaction) Delay {
	d, behind := Delay{Transaction: t.id}, time.Duration(0)
	for _, m := range r.Mirrors {
		if m.SourceShare != "" && slices.Contains(t.topics, m.Source) && m.LagMs != nil && strings.Contains(m.Delay+m.Fault, "open transaction") {
			d.Mirrors, behind = append(d.Mirrors, m.Topic), max(behind, time.Duration(*m.LagMs)*time.Millisecond)
		}
	}
	for _, g := range r.ConsumerGroups {
		// A group that hasn't read what came before the transaction is behind for another reason.
		if g.Members && slices.Contains(t.topics, g.Topic) && g.behind() >= stateTimeSlack && g.behind() <= t.open+stateTimeSlack {
			d.ConsumerGroups, behind = append(d.ConsumerGroups, g.Name), max(behind, g.behind())
		}
	}
	cause := fmt.Sprintf("the transaction %s is open in %s.", t.id, words.Some(t.topics))
	switch held := slices.Concat(d.Mirrors, d.ConsumerGroups); {
	case len(held) == 0:
		d.Text = fmt.Sprintf("Readers with read_committed have waited %s: %s", Duration(t.open), cause)
	case len(d.ConsumerGroups) == 0 && len(held) > 1 && len(t.topics) == 1:
		d.Text = fmt.Sprintf("%d copies of %s are %s behind: the transaction %s is open.", len(held), t.topics[0], Duration(behind), t.id)
	default:
		d.Text = areBehind(held, behind) + cause
	}
	d.Mark = MarkCaution
	d.Step = r.Adviser(r.rights).ByAdmin(Step{Purpose: "To end it and discard its records", Command: "isthmus transaction abort " + argument(t.id)})
	return d
}

func (r *Report) quotaDelay(group string, quota int64) Delay {
	d, behind := Delay{Group: group, Remark: r.quotaRemark(group, "bytes-out", quota, "readers")}, time.Duration(0)
	for _, g := range r.ConsumerGroups {
		if own, _ := r.mayJoin(group, g.Name); own && g.Members && g.behind() >= time.Second {
			d.ConsumerGroups, behind = append(d.ConsumerGroups, g.Name), max(behind, g.behind())
		}
	}
	if len(d.ConsumerGroups) > 0 {
		d.Text = fmt.Sprintf("%s%s has reached its quota of %s/s.", areBehind(d.ConsumerGroups, behind), group, Size(quota))
	}
	return d
}

func (r *Report) quotaRemark(group, flag string, quota int64, clients string) Remark {
	raise := Step{Purpose: "To double it", Command: fmt.Sprintf("isthmus group alter %s --%s %s", argument(group), flag, units.Bytes(2*quota))}
	return Remark{MarkCaution, fmt.Sprintf("%s has reached its quota of %s/s, which slows its %s.", group, Size(quota), clients), r.Adviser(r.rights).ByAdmin(raise)}
}

// mayJoin reports whether a consumer group has a prefix of a group of agents, and whether those agents may use its name at all.
func (r *Report) mayJoin(group, consumerGroup string) (own, may bool) {
	for _, b := range r.Reach().Bindings {
		for _, prefix := range b.IDPrefixes {
			own = own || (b.Group == group && strings.HasPrefix(consumerGroup, prefix))
			may = may || (b.Group == group && prefix == "*")
		}
	}
	return own, own || may || r.Reach().Open
}

func areBehind(names []string, behind time.Duration) string {
	if names = slices.Compact(slices.Clone(names)); len(names) == 1 { // HoldBack has a consumer group once for each topic
		return fmt.Sprintf("%s is %s behind: ", names[0], Duration(behind))
	}
	return fmt.Sprintf("%s are up to %s behind: ", words.Some(names), Duration(behind))
}

// HoldsBack says what delays a group's clients at a topic. The report must come from GatherFor.
func (r *Report) HoldsBack(group, access, name string) []Remark {
	groups := slices.DeleteFunc(slices.Clone(r.Groups), func(g Group) bool { return g.Name != group })
	if access == controlpb.RoleProduce {
		if quota := r.quotaOf(group).BytesIn; len(groups) > 0 && reached(groups[0].Throughput.BytesIn, quota) {
			return []Remark{r.quotaRemark(group, "bytes-in", quota, "writers")}
		}
		return nil
	}
	readers := slices.DeleteFunc(slices.Clone(r.ConsumerGroups), func(g ConsumerGroup) bool {
		own, _ := r.mayJoin(group, g.Name)
		return !own || g.Topic != name
	})
	return r.holdsBack(groups, readers, name)
}

// HoldBack says what delays a consumer group, which has an entry for each of its topics.
func HoldBack(ctx context.Context, c *client.Client, readers []ConsumerGroup) ([]Remark, error) {
	known, err := reading.Of(ctx, c, reading.Status, reading.Reach, reading.Rights)
	if err != nil {
		return nil, err
	}
	r := newReport(&known.Status, &client.Activity{})
	r.rights, r.reach, r.Mirrors = known.Rights, known.Reach, known.Reach.Mirrors
	r.addTransactions(ctx, c)
	var names []string
	for _, g := range readers {
		names = append(names, g.Topic)
	}
	groups := slices.DeleteFunc(r.Groups, func(g Group) bool {
		return !slices.ContainsFunc(readers, func(x ConsumerGroup) bool {
			_, may := r.mayJoin(g.Name, x.Name)
			return may && x.Lag > 0
		})
	})
	return r.holdsBack(groups, readers, names...), nil
}

// holdsBack returns the delays of some groups and consumer groups at some topics, and why those that are mirrors get no records.
func (r *Report) holdsBack(groups []Group, readers []ConsumerGroup, names ...string) (all []Remark) {
	part := *r
	part.Groups, part.ConsumerGroups, part.transactions = groups, readers, nil
	part.Mirrors = slices.DeleteFunc(slices.Clone(r.Mirrors), func(m mirrortext.Mirror) bool { return !slices.Contains(names, m.Topic) })
	for _, t := range r.transactions {
		t.topics = slices.DeleteFunc(slices.Clone(t.topics), func(name string) bool {
			return !slices.Contains(names, name) && !slices.ContainsFunc(part.Mirrors, func(m mirrortext.Mirror) bool { return m.Source == name && m.Waits() })
		})
		part.transactions = append(part.transactions, t)
	}
	var explained []string
	for _, d := range part.delays() {
		all, explained = append(all, d.Remark), append(explained, d.Mirrors...)
	}
	for _, m := range part.Mirrors {
		if x := standstill(r.stoppedBefore(m)); x.Text != "" && !slices.Contains(explained, m.Topic) {
			all = append(all, x)
		}
	}
	return append(all, r.unknownTransactions()...)
}

// stoppedBefore returns the mirror that has stopped on the way to m, or else m.
func (r *Report) stoppedBefore(m mirrortext.Mirror) mirrortext.Mirror {
	for at := &m; at != nil && at.State != mirrortext.Promoted; at, _ = mirrortext.Around(r.Mirrors, at.Source) {
		if at.State == mirrortext.Stopped {
			return *at
		}
		if at.SourceShare == "" { // its source is at Kafka, or hidden
			break
		}
	}
	return m
}

// standstill says why a mirror gets no records. The text is empty if it does.
func standstill(m mirrortext.Mirror) Remark {
	x := Remark{Mark: MarkCaution, Step: Step{Command: "isthmus mirror describe " + argument(m.Topic)}}
	switch cause := cmp.Or(m.Fault, m.Delay); {
	case m.State == mirrortext.Stopped:
		x.Text = fmt.Sprintf("The copy %s gets no more records: %s. At the end, readers get TOPIC_AUTHORIZATION_FAILED.", m.Topic, m.Reason)
	case m.State == mirrortext.Following && cause != "":
		x.Text = fmt.Sprintf("The copy %s doesn't advance: %s.", m.Topic, cause)
	case m.NothingPassed() != "":
		x.Text = fmt.Sprintf("No record has passed the filter of %s so far.", m.Topic)
	}
	return x
}

func (r *Report) unknownTransactions() []Remark {
	if r.transactionsFault == nil {
		return nil
	}
	return []Remark{{Mark: MarkNote, Text: "cannot tell whether a transaction holds readers back: " + r.transactionsFault.Error()}}
}
