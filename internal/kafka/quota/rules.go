package quota

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"
)

// Key is a kind of client quota.
type Key uint8

// The kinds of client quotas. Snapshots contain their numbers.
const (
	ProducerBytes     Key = iota // of Produce requests, per second
	ConsumerBytes                // of Fetch responses, per second
	RequestPercentage            // of one thread; see RequestsPerPercent
	Mutations                    // partitions created, and topics grown or deleted, per second
	Keys                         // how many kinds there are
)

// RequestsPerPercent is how many requests a second one percent of a thread serves. Kafka measures the time of its threads. Most of an
// agent's work is shared by many requests, so each counts as 0.1 ms.
const RequestsPerPercent = 100

var keyNames = [Keys]string{"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"}

// String is Kafka's name.
func (k Key) String() string { return keyNames[k] }

// ParseKey reads Kafka's name of a quota.
func ParseKey(name string) (Key, error) {
	i := slices.Index(keyNames[:], name)
	if i < 0 {
		return 0, fmt.Errorf("there is no quota %.80q: use %s", name, strings.Join(keyNames[:], ", "))
	}
	return Key(i), nil
}

// CheckRate returns an error unless a quota can have a value.
func (k Key) CheckRate(rate float64) error {
	switch {
	case !(rate > 0) || rate > math.MaxInt64:
		return fmt.Errorf("%s must be above 0 and below 2^63, not %v: delete the quota to lift it", k, rate)
	case (k == ProducerBytes || k == ConsumerBytes) && rate != math.Trunc(rate):
		return fmt.Errorf("%s must be a whole number, not %v", k, rate)
	}
	return nil
}

// Name selects users or client ids. Its zero value means that a quota doesn't distinguish them.
type Name struct {
	Default bool   // each one that has no quota of its own
	Text    string // this one
}

// Given reports whether the name is not the zero value.
func (n Name) Given() bool { return n != Name{} }

// MaxName is the maximum length of a user or client id in a quota, in bytes.
const MaxName = 1024

// Entity is who a quota is for.
type Entity struct{ User, Client Name }

// Check returns an error unless a quota can be for the entity.
func (e Entity) Check() error {
	if e == (Entity{}) {
		return errors.New("a quota is for a user, a client id or both")
	}
	for _, n := range []Name{e.User, e.Client} {
		if len(n.Text) > MaxName || !utf8.ValidString(n.Text) || (n.Default && n.Text != "") {
			return fmt.Errorf("%.80q is not a name for a quota: it must be UTF-8 of at most %d bytes", n.Text, MaxName)
		}
	}
	return nil
}

// String describes the entity. The audit has this text, so it is part of the replicated state and must not change.
func (e Entity) String() string {
	var parts []string
	for i, n := range []Name{e.User, e.Client} {
		switch what := []string{"user", "client id"}[i]; {
		case n.Default:
			parts = append(parts, "each "+what)
		case n.Given():
			parts = append(parts, fmt.Sprintf("%s %q", what, n.Text))
		}
	}
	return strings.Join(parts, " with ")
}

// CompareEntities orders entities by precedence of the user and by its name, and then likewise by client id.
func CompareEntities(a, b Entity) int {
	return cmp.Or(cmp.Compare(a.User.rank(), b.User.rank()), strings.Compare(a.User.Text, b.User.Text),
		cmp.Compare(a.Client.rank(), b.Client.rank()), strings.Compare(a.Client.Text, b.Client.Text))
}

// The precedence of names.
const (
	named = iota
	byDefault
	absent
)

func (n Name) rank() int {
	switch {
	case n.Default:
		return byDefault
	case n.Given():
		return named
	}
	return absent
}

// Rule is the quotas of an entity, for all agents of a group together.
type Rule struct {
	Entity
	Rates [Keys]float64 // 0: the rule doesn't set it
}

// Change sets one quota of an entity. A rate of 0 removes it.
type Change struct {
	Entity
	Key  Key
	Rate float64
}

// Check returns an error unless the change can be made.
func (c Change) Check() error {
	switch {
	case c.Key >= Keys:
		return fmt.Errorf("there is no quota number %d", c.Key)
	case c.Rate == 0:
		return c.Entity.Check()
	}
	return cmp.Or(c.Entity.Check(), c.Key.CheckRate(c.Rate))
}

// Rules are sorted by CompareEntities, and never change.
type Rules []Rule

func (rs Rules) search(e Entity) (int, bool) {
	return slices.BinarySearchFunc(rs, e, func(r Rule, e Entity) int { return CompareEntities(r.Entity, e) })
}

// Of returns the rule for exactly this entity. Its rates are 0 if there is none.
func (rs Rules) Of(e Entity) Rule {
	if i, found := rs.search(e); found {
		return rs[i]
	}
	return Rule{Entity: e}
}

// With returns a copy of the rules with changes, which must have passed Check. Later ones win.
func (rs Rules) With(changes ...Change) Rules {
	changes = slices.Clone(changes)
	slices.SortStableFunc(changes, func(a, b Change) int { return CompareEntities(a.Entity, b.Entity) })
	merged := make(Rules, 0, len(rs)+len(changes))
	for len(changes) > 0 {
		rule := Rule{Entity: changes[0].Entity}
		i, found := rs.search(rule.Entity)
		if merged, rs = append(merged, rs[:i]...), rs[i:]; found {
			rule, rs = rs[0], rs[1:]
		}
		for ; len(changes) > 0 && changes[0].Entity == rule.Entity; changes = changes[1:] {
			rule.Rates[changes[0].Key] = changes[0].Rate
		}
		if rule.Rates != [Keys]float64{} {
			merged = append(merged, rule)
		}
	}
	return append(merged, rs...)
}

// Changes returns the changes that make these rules from none.
func (rs Rules) Changes() (all []Change) {
	for _, r := range rs {
		for k, rate := range r.Rates {
			if rate > 0 {
				all = append(all, Change{r.Entity, Key(k), rate})
			}
		}
	}
	return all
}
