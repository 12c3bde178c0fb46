//go:build e2e

package cluster

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

// usualReachSeed runs for every change. It must pass through all of neededStates, and every kind of command must succeed in it.
const usualReachSeed = 1

// firstShuffledSeed and later seeds also draw the order of the commands. Earlier seeds draw only partners, topics and grants, and so reach
// more of neededStates.
const firstShuffledSeed = 100

// States in which a command that looks only at grants gives a wrong answer.
const (
	sawClosed   = "a grant whose role is closed"
	sawRevoked  = "a revocation that ends reading"
	sawUndone   = "an undo that gives reading back"
	sawBucket   = "a role that gets the objects of a topic without a grant for it"
	sawTable    = "a table that is read"
	sawDiffRisk = "a file whose grant meets a missing or closed role"
)

var neededStates = []string{sawClosed, sawRevoked, sawUndone, sawBucket, sawTable, sawDiffRisk}

// TestAccountsGetWhatWasSaid runs random commands in playgrounds. After each command, both partners try each topic: by Kafka, at the bucket
// and by its table. In the subtest "answers", they must get what every command and page says. In the others, they must get what the owner
// has meant, whatever was printed. ISTHMUS_REACH_SEEDS=2,100,101 makes it a long run, with those seeds.
func TestAccountsGetWhatWasSaid(t *testing.T) {
	t.Parallel()
	seeds := os.Getenv("ISTHMUS_REACH_SEEDS")
	for text := range strings.SplitSeq(cmp.Or(seeds, strconv.Itoa(usualReachSeed)), ",") {
		seed, err := strconv.ParseUint(strings.TrimSpace(text), 10, 64)
		if err != nil {
			t.Fatalf("ISTHMUS_REACH_SEEDS must be numbers with commas between them: %v", err)
		}
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Run("answers", func(t *testing.T) { playAnswers(t, seed) })
			for name := range intentDecks {
				if long := seeds != ""; long || !slices.Contains(longDecks, name) {
					t.Run(name, func(t *testing.T) { playIntent(t, seed, name, long) })
				}
			}
		})
	}
}

func playAnswers(t *testing.T, seed uint64) {
	t.Parallel()
	w := startReachWorld(t, seed)
	w.playDeck(seed >= firstShuffledSeed)
	needed := slices.Clone(neededStates)
	for _, m := range reachDeck {
		needed = append(needed, m.name)
	}
	missed := slices.DeleteFunc(needed, func(name string) bool { return w.saw[name] })
	if t.Logf("the seed has missed %q", missed); len(missed) > 0 && seed == usualReachSeed {
		t.Error("choose a usual seed that misses nothing")
	}
}

var (
	reachPartners = []string{"analytics", "ads"}
	reachSources  = []string{"orders", "prices"} // in the share default
)

// reachTopic is a source, or a partner's mirror of orders. The filter of every mirror drops the secret field.
type reachTopic struct{ name, share, source string }

func (x reachTopic) isMirror() bool { return x.name != x.source }

// reachWorld is a playground in which the account shop shares topics with two partners.
type reachWorld struct {
	t      *testing.T
	shop   *desk
	random *rand.Rand
	prober *prober
	topics []reachTopic
	now    *reachState
	saw    map[string]bool // states, and commands that have succeeded
	// revoked has the partners that isthmus revoke has revoked, and that no command has concerned since.
	revoked map[string]bool
	deleted client.AccessGrant // by the newest grant delete
}

// reachState is the world between two commands. Apart from listed, nothing in it comes from the code that computes access.
type reachState struct {
	got      tried
	grants   []client.AccessGrant // the valid ones of the partners
	hasAgent map[string]bool      // by partner: it has joined, and its agent has a binding
	listed   map[string]reachReport
}

func startReachWorld(t *testing.T, seed uint64) *reachWorld {
	d := deskWithRealAccount(t)
	playground := startAccounts(d, "playground --accounts shop,analytics,ads,"+otherAdmin)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the playground's log:\n%s", playground.stderr.String())
		}
	})
	w := &reachWorld{t: t, shop: d.playing("shop"), random: rand.New(rand.NewPCG(seed, 0)), prober: newProber(d), saw: map[string]bool{}, revoked: map[string]bool{}}
	bindOtherAdmin(w.shop, w.prober)
	for _, name := range reachSources {
		w.shop.runs("topic create --partitions 1 " + name)
		w.addTopic(reachTopic{name, "default", name})
	}
	w.now = w.observe()
	return w
}

// addTopic gives a new topic a table, and lets the partners try the topic from now on.
func (w *reachWorld) addTopic(x reachTopic) {
	w.shop.runs("table create --format json --freshness 1s " + x.name)
	w.topics = append(w.topics, x)
}

// playDeck runs each command of the deck once. A command that has nothing to act on waits for the others.
func (w *reachWorld) playDeck(shuffled bool) {
	deck := slices.Clone(reachDeck)
	if shuffled {
		w.random.Shuffle(len(deck), func(i, j int) { deck[i], deck[j] = deck[j], deck[i] })
	}
	for len(deck) > 0 {
		i := max(0, slices.IndexFunc(deck, func(m reachMove) bool { return len(w.partnersFor(m)) > 0 }))
		w.step(deck[i])
		deck = slices.Delete(deck, i, i+1)
	}
}

func (w *reachWorld) partnersFor(m reachMove) []string {
	return slices.DeleteFunc(slices.Clone(reachPartners), func(group string) bool { return m.suits != nil && !m.suits(w, group) })
}

func (w *reachWorld) step(m reachMove) {
	groups := w.partnersFor(m)
	if len(groups) == 0 {
		groups = reachPartners
	}
	group, before := drawn(w, groups...), w.now
	w.t.Logf("=== %s, for %s", m.name, group)
	delete(w.revoked, group)
	result := m.run(w, group)
	w.now = w.observe()
	w.t.Logf("the partners get %s", w.now.got)
	for _, told := range result.told {
		if err := w.checkNotes(before, told); err != nil {
			w.t.Fatalf("the notes of %s: %v", told.by, err)
		}
	}
	w.noteStates(m, result, before)
}

// observe lets the partners try everything, and compares that with every command and page that describes access.
func (w *reachWorld) observe() *reachState {
	w.prober.writeRecords()
	s := w.readState()
	w.settle(s)
	if voids := w.realVoids(s); len(voids) > 0 {
		w.t.Fatalf("groups get around their filters: %v", voids)
	}
	w.checkAnswers(s)
	return s
}

func (w *reachWorld) noteStates(m reachMove, result moveResult, before *reachState) {
	note := func(state string, is bool) { w.saw[state] = w.saw[state] || is }
	note(m.name, result.succeeded)
	for _, a := range w.attempts() {
		had, has := before.got.has(a), w.now.got.has(a)
		onlyObjects := a.by == byBucket && w.prober.getsObjects[a.role()] && !w.now.mayGet(a.with(byAgents))
		note(sawClosed, a.by == byAgents && w.now.hasAgent[a.group] && w.now.obstacle(a) == roleClosed)
		note(sawRevoked, m.name == "revoke" && a.by == byAgents && had && !has)
		note(sawUndone, m.name == "revoke --undo" && a.by == byAgents && has && !had)
		note(sawBucket, onlyObjects)
		note(sawTable, a.by == byTable && has)
		note(sawDiffRisk, strings.HasPrefix(m.name, "apply") && a.by != byTable && !before.mayGet(a) && w.now.obstacle(a) != "")
	}
}

func drawn[T any](w *reachWorld, from ...T) T { return from[w.random.IntN(len(from))] }
