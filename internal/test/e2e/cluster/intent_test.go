//go:build e2e

package cluster

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// This file compares what the partners get with the model of intent. What a command prints doesn't count.

// intentWorld is a playground in which shop changes the terms of one partner. The other partner's must stay as they are.
type intentWorld struct {
	t      *testing.T
	shop   *desk
	random *rand.Rand
	reader *markReader
	start  time.Time

	partner, other string
	// models has several values if the moment is unknown at which an unfinished plan took effect.
	models   []intent
	standing intent // of the other partner

	invitation string          // the newest line
	filed      map[string]bool // topics that the partner's file has named and not pruned
	mirrors    []reachTopic
	last       reading
}

func startIntentWorld(t *testing.T, seed uint64, guest bool) *intentWorld {
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,analytics,ads")
	w := &intentWorld{
		t: t, shop: d.playing("shop"), random: rand.New(rand.NewPCG(seed, 1)), start: time.Now().UTC().Truncate(time.Second),
		reader:  &markReader{prober: newProber(d), tables: map[reachTopic]bool{}, segments: map[string][]string{}},
		partner: reachPartners[seed%2], other: reachPartners[1-seed%2], filed: map[string]bool{},
	}
	for _, name := range intentSources {
		w.shop.runs("topic create --partitions 1 " + name)
	}
	empty := intent{terms: map[string]topicTerm{}}.withRecords(w.reader.write())
	line := w.asks("invite create " + w.other + " --account " + w.other + " --topic orders --where tenant=initech --keep id --yes")
	d.playing(w.other).runs("join --yes " + invitationText.FindString(line))
	w.models = []intent{empty}
	if guest {
		w.partner, w.models[0].guest = intentGuest, true
		w.reader.guest = playedAccount{Name: intentGuest, Kafka: freeport.Of(t)}
	}
	w.standing, _ = empty.after(wish{topic: "orders", cut: cut{[]string{"initech"}, []string{"id"}}, copied: true})
	w.standing.joined = true
	return w
}

func (w *intentWorld) model() intent { return w.models[0] }

// outcomes returns what becomes of the models that allow a wish to be granted, or to be refused.
func outcomes(models []intent, x wish, wasGranted bool) (all []intent) {
	for _, m := range models {
		next, granted := m.after(x)
		if !granted {
			next = m
		}
		if granted == wasGranted {
			all = append(all, next)
		}
	}
	return all
}

// judge lets ask try a wish. The model alone says whether it may be refused, and a refusal must change nothing.
func (w *intentWorld) judge(x wish, ask func(wish) (granted bool)) (granted bool) {
	if _, must := w.model().after(x); must {
		granted = ask(x)
	} else {
		w.changesNothing("a refusal", func() { granted = ask(x) })
	}
	if w.models = outcomes(w.models, x, granted); len(w.models) == 0 {
		w.t.Fatalf("granted: %t, but the model says otherwise of %+v", granted, x)
	}
	return granted
}

func (w *intentWorld) changesNothing(what string, do func()) {
	export := func() []string { return strings.Split(w.asks("export --partners=false"), "\n") }
	before := export()
	do()
	if after := export(); !slices.Equal(before, after) {
		w.t.Fatalf("%s has changed the cluster: it adds %q, and removes %q", what, without(after, before), without(before, after))
	}
}

func (w *intentWorld) asks(line string) string {
	p := w.shop.begin(nil, "", strings.Fields(line)...)
	if code := p.wait(); code != 0 {
		w.t.Fatalf("isthmus %s: exit code %d\n%s", line, code, p.stderr.String())
	}
	return p.stdout.String()
}

func without(texts, others []string) []string {
	others = sortedSet(others)
	return slices.DeleteFunc(sortedSet(texts), func(text string) bool {
		_, found := slices.BinarySearch(others, text)
		return found
	})
}

// observe writes records, and waits until the partners get exactly what a model says.
func (w *intentWorld) observe() {
	w.settle(func(got reading) error {
		var faults []error
		matching := slices.DeleteFunc(slices.Clone(w.models), func(m intent) bool {
			faults = append(faults, m.check(got, true, intentSources...))
			return faults[len(faults)-1] != nil
		})
		if len(matching) == 0 {
			return errors.Join(faults...)
		}
		w.models = matching
		return nil
	})
	parts := w.parts()
	matching := slices.DeleteFunc(slices.Clone(w.models), func(m intent) bool { return !slices.Equal(parts, w.partsOf(m)) })
	if len(matching) == 0 {
		w.t.Fatalf("the cluster has %q, want %q", parts, w.partsOf(w.model()))
	}
	w.models = matching
}

// observeBounds is for unfinished plans: of each topic, the partner may get no more than one of the models says.
func (w *intentWorld) observeBounds() {
	w.settle(func(got reading) error {
		for _, topic := range intentSources {
			if !slices.ContainsFunc(w.models, func(m intent) bool { return m.check(got, false, topic) == nil }) {
				return fmt.Errorf("%s is outside the old and the new terms: %w", topic, w.models[len(w.models)-1].check(got, false, topic))
			}
		}
		return nil
	})
}

func (m intent) check(got reading, exactly bool, topics ...string) error {
	must, may := m.expected()
	var faults []error
	for way, marks := range got.marks {
		if extra := without(marks, may[way]); len(extra) > 0 && !slices.Contains(without(intentSources, topics), way.source) {
			faults = append(faults, fmt.Errorf("%+v gives %d marks too many: %s", way, len(extra), extra[max(0, len(extra)-6):]))
		}
		if way.by != byBucket && len(sortedSet(marks)) < len(marks) {
			faults = append(faults, fmt.Errorf("%+v repeats records", way))
		}
	}
	for way, marks := range must {
		if missing := without(marks, got.marks[way]); len(missing) > 0 && exactly {
			faults = append(faults, fmt.Errorf("%+v lacks %d marks: %s", way, len(missing), missing[:min(6, len(missing))]))
		}
	}
	return errors.Join(faults...)
}

func (w *intentWorld) settle(check func(reading) error) {
	written, distinct := w.reader.write(), map[string]bool{}
	w.models = slices.DeleteFunc(w.models, func(m intent) bool {
		text := fmt.Sprint(m.terms, m.revoked, m.everCopied)
		defer func() { distinct[text] = true }()
		return distinct[text]
	})
	for i, m := range w.models {
		w.models[i] = m.withRecords(written)
	}
	w.standing = w.standing.withRecords(written)
	w.awaitMirrors()
	topics := slices.Clone(w.mirrors)
	for _, name := range intentSources {
		topics = append(topics, reachTopic{name, "default", name})
	}
	for group, check := range map[string]func(reading) error{w.partner: check, w.other: func(got reading) error { return w.standing.check(got, true, intentSources...) }} {
		var got reading
		eventually.Succeeds(w.t, "what "+group+" gets", func() (err error) {
			if got, err = w.reader.read(group, topics); err != nil {
				return err
			}
			return check(got)
		})
		if group == w.partner {
			w.checkConsumers(got)
		}
	}
}

// awaitMirrors waits until all records are copied, so that the next filter applies to exactly the later ones.
func (w *intentWorld) awaitMirrors() {
	eventually.True(w.t, "the mirrors catch up", func() bool {
		caughtUp := true
		w.mirrors = nil
		for _, m := range decode[[]struct {
			Topic, Share, Source, Group string
			Behind                      int64 `json:"offsets_behind"`
			Freshness                   int64 `json:"freshness_ms"`
		}](w.t, w.asks("mirror list -o json")) {
			if m.Group != "shop" {
				w.t.Fatalf("the group %s copies %s", m.Group, m.Topic)
			}
			// This saves time, and is a command in which an agent's variable could name the copying group.
			if m.Freshness != 100 && !w.run("mirror", "alter", m.Topic, "--freshness", "100ms", "--yes") {
				w.t.Fatal("the mirror's freshness stays")
			}
			w.mirrors, caughtUp = append(w.mirrors, reachTopic{m.Topic, m.Share, m.Source}), caughtUp && m.Behind == 0
		}
		return caughtUp
	})
}

// checkConsumers continues where the last reading has ended. A consumer must get the records that it hasn't read, once and without an error.
// Those can be older records too: while a role is closed, an agent serves only what it has cached.
func (w *intentWorld) checkConsumers(got reading) {
	for x, position := range w.last.next {
		if _, readable := got.next[x]; readable {
			way := readPath{x.source, x.isMirror(), byAgents}
			want := without(got.marks[way], w.last.marks[way])
			marks, _, err := w.reader.consume(w.reader.accounts()[w.partner], x.name, position)
			if slices.Sort(marks); err != nil || !slices.Equal(marks, want) {
				w.t.Fatalf("a consumer of %s continues at offset %d: %v; it gets %s, want %s", x.name, position, err, marks, want)
			}
		}
	}
	w.last = got
}

// parts returns what reading can't show: the ends of grants, and mirrors that copy for nobody.
func (w *intentWorld) parts() (got []string) {
	for _, g := range decode[[]struct {
		Topic, Access string
		Until         time.Time
	}](w.t, w.asks("grant list -o json --group "+w.partner)) {
		if end := int(math.Round(g.Until.Sub(w.start).Hours() / 24)); end != 0 {
			got = append(got, fmt.Sprint(g.Access, " ", g.Topic, " until day ", end))
		}
	}
	for _, x := range w.mirrors {
		if x.share != "for-"+w.other {
			got = append(got, "mirror "+x.name)
		}
	}
	return sortedSet(got)
}

func (w *intentWorld) partsOf(m intent) (want []string) {
	for topic, t := range m.terms {
		name := w.topicOf(topic, t.copied).name
		for access, has := range map[string]bool{"fetch": true, "table": t.table} {
			if has && t.end != ended && !m.revoked {
				want = append(want, fmt.Sprint(access, " ", name, " until day ", t.end))
			}
		}
		if t.copied {
			want = append(want, "mirror "+name)
		}
	}
	return sortedSet(want)
}

func (w *intentWorld) topicOf(source string, copied bool) reachTopic {
	if copied {
		return reachTopic{source + "-for-" + w.partner, "for-" + w.partner, source}
	}
	return reachTopic{source, "default", source}
}
