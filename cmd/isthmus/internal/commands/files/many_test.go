package files

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/reconcile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/node"
)

// numbered returns n entries, with their numbers in place of #.
func numbered(n int, entry string) (all string) {
	for i := range n {
		all += "- " + strings.ReplaceAll(entry, "#", fmt.Sprintf("%03d", i)) + "\n"
	}
	return all
}

// applyAfter plans a file, lets somebody change the cluster, and returns the error of applying that plan.
func (c *cluster) applyAfter(path string, meddle func(ctx context.Context, o *cli.Operator) error) (failure string) {
	c.Helper()
	file, sources, err := clusterfile.Read([]string{path}, nil)
	c.must(err)
	c.byHand(func(_ context.Context, o *cli.Operator) error {
		plan, err := reconcile.NewPlan(o.Life, o, file, sources, reconcile.Options{})
		if err == nil {
			err = meddle(o.Life, o)
			failure = fmt.Sprint(plan.Apply(o.Life, o))
		}
		return err
	})
	return failure
}

func TestAFailureAmongManyChangesNamesThoseThatAreLeft(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	c.says("apply -f " + c.file("a.yaml", "topics:\n"+numbered(150, "{name: t#}")))
	path := c.file("a.yaml", "topics:\n"+numbered(150, "{name: t#, partitions: 2, config: {retention.ms: 30d}}")+"users: [{name: ann, groups: [prod]}]")
	failure := c.applyAfter(path, func(ctx context.Context, o *cli.Operator) error {
		_, err := topics.Delete(ctx, o, "t020")
		return err
	})
	listed := func(state string) []string {
		line := regexp.MustCompile(`(?m)^` + state + `: (.*)$`).FindStringSubmatch(failure)
		if line == nil {
			t.Fatalf("nothing is %s:\n%s", state, failure)
		}
		return strings.Split(line[1], ", ")
	}
	failed, begun, untried := listed("failed"), listed("made in part"), listed("not tried")
	if !slices.Equal(failed, []string{"topic t020"}) || !slices.Contains(untried, "topic t149") || !slices.Contains(untried, "user ann of group prod") ||
		len(failed)+len(begun)+len(untried) != 151 || !strings.Contains(failure, "0 of 151 changes were made") {
		t.Error(failure)
	}
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		now, err := reconcile.Read(ctx, o.Client)
		if err != nil {
			return err
		}
		for _, x := range now.Topics {
			if grown := x.Partitions == 2; grown != slices.Contains(begun, "topic "+x.Name) {
				t.Errorf("topic %s has %d partitions after:\n%s", x.Name, x.Partitions, failure)
			}
		}
		return nil
	})
	c.says("apply -f " + path)
	c.says("diff -f " + path)
}

// The partners need the same grants for the group that copies, and the same new topic.
func TestManyPartnersGetWhatTheyWouldGetOneByOne(t *testing.T) {
	t.Parallel()
	var entries []string
	for i := range 12 {
		own := []string{filtered, copied, "{name: orders}", "{name: inbox, access: write}"}[i%4]
		entries = append(entries, fmt.Sprintf("- {name: p%02d, account: '4444444444%02[1]d', until: 2099-01-01, topics: [%s]}\n", i, own))
	}
	together, singly := startShop(t), startShop(t)
	out := together.settles(together.with(entries...))
	if order := regexp.MustCompile(`The invitation code for (p\d+)`).FindAllString(out, -1); len(order) != len(entries) || !slices.IsSorted(order) {
		t.Errorf("the codes are for %q", order)
	}
	for i := range entries {
		singly.says("apply" + singly.with(entries[:i+1]...))
	}
	compare := func() {
		t.Helper()
		bucket := regexp.MustCompile(`mem://\w+`)
		export := func(c *cluster) string { return bucket.ReplaceAllString(c.says("export --partners=false"), "") }
		if got, want := export(together), export(singly); got != want {
			t.Errorf("at once:\n%s\none by one:\n%s", got, want)
		}
	}
	compare()
	together.settles("--prune --delete-records" + together.with(entries[5:]...))
	for i := range 5 {
		singly.says("apply --prune --delete-records" + singly.with(entries[i+1:]...))
	}
	compare()
}

func TestAPlanKnowsTheGrantsOfAGroupThatHasYetToCopy(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	c.says("apply -f " + c.file("own.yaml", shop+"grants: [{name: reads, group: export, access: read, share: default}]"))
	c.exits(3, "diff -o json"+c.with(acme("30d", filtered)), "export-produce-", "!export-fetch-")
}

func TestAnExportVouchesOnlyForItsOwnHistory(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	history := func(level string, fields ...string) string {
		var versions []string
		for _, f := range fields {
			versions = append(versions, "{text: '"+avro(f)+"'}")
		}
		return " -f " + c.file("a.yaml", "topics: [{name: orders, value_schema: {compatibility: "+level+", versions: ["+strings.Join(versions, ", ")+"]}}]")
	}
	c.says("apply" + history("none", "id:long", "id:int", "other:int"))
	c.says("export", "!accepted")
	c.says("apply" + history("default", "other:int"))
	exported := c.says("export", "accepted: sha256:", "!breaking")
	with := func(old, edited string) string {
		return " -f " + c.file("copy.yaml", strings.Replace(exported, old, edited, 1))
	}

	other := startCluster(t)
	other.exits(1, "apply"+with("other", "edited"), "the level BACKWARD refuses it")
	other.exits(3, "diff -f "+c.file("copy.json", c.says("export -o json")))
	other.says("apply" + history("default", "id:long"))
	other.exits(3, "diff"+with("", ""))
	other.says("apply" + history("full", "id:long"))
	other.exits(1, "apply"+with("", ""), "the level FULL refuses it")
	other.says("apply" + history("default", "id:long", "id:double"))
	other.exits(1, "apply"+with("", ""), "the level BACKWARD refuses it")

	empty := startCluster(t)
	if empty.says("apply" + with("", "")); empty.says("export") != exported || empty.ids() != c.ids() {
		t.Errorf("the export\n%s\ngives\n%s", exported, empty.says("export"))
	}
}

func TestLostOutputStopsNoOtherPartner(t *testing.T) {
	t.Parallel()
	c := startShop(t)
	file := c.with(numbered(70, "{name: p#, account: '444444444#', until: 2099-01-01, topics: [{name: orders}]}"))
	c.unwritable = "The invitation code for p001"
	_, all, err := c.execute("apply"+file, Commands()...)
	// The write is held back, and so can fail afterwards, only if p000 is still at work.
	if !strings.Contains(all, "The invitation code for p069") || (err != nil && !strings.Contains(err.Error(), "partner p001")) {
		t.Errorf("%v after\n%s", err, all)
	}
	c.unwritable = ""
	c.says("apply"+file, "nothing to change")
}

// Each partner loses two topics, and then gets two others. The owner's budget is enough for two partners and a half.
func TestAnOwnersBudgetLeavesNoPartnerHalfChanged(t *testing.T) {
	t.Parallel()
	const partners, budget, left = 4, 1000, 10
	now := time.Now() // the clock stands still, so that the budget doesn't fill up again
	c := startShop(t, func(_ *node.Config, deps *node.Deps) { deps.Wall = func() time.Time { return now } })
	c.says("apply -f " + c.file("platform.yaml", people+"- {name: owner, match: {uri: 'spiffe://lab/owner'}, grant: {own: default}}\n"+
		numbered(partners, "{name: p#, match: {uri: 'spiffe://lab/p#'}, grant: {group: p#, roles: fetch}}")+"topics:\n"+numbered(2, "{name: old#}")+numbered(2, "{name: new#}")))
	with := func(prefix string) string {
		return " --prune -f " + c.file("own.yaml", "partners:\n"+numbered(partners, fmt.Sprintf("{name: p#, until: never, topics: [{name: %s000}, {name: %[1]s001}]}", prefix)))
	}
	c.says("apply" + with("old"))
	owner := c.as("owner")
	owner.byHand(func(ctx context.Context, o *cli.Operator) error {
		put := client.AccessGrant{Name: "busy", Group: "lab", Access: controlpb.RoleFetch, Share: "default", Topic: "old000"}.Put()
		refused, err := o.Client.PutAll(ctx, slices.Repeat([]*controlpb.WallChange{put}, budget-left))
		return errors.Join(append(refused, err)...)
	})

	owner.exits(1, "apply"+with("new"), "partner p002: an owner may make", "partner p003: an owner may make", "8 of 16 changes were made")
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		config, err := o.Client.AccessConfig(ctx)
		has := map[string][]string{}
		for _, g := range config.Grants {
			has[g.Group] = append(has[g.Group], g.Topic)
			slices.Sort(has[g.Group])
		}
		for group, want := range map[string]string{"p000": "new000 new001", "p001": "new000 new001", "p002": "old000 old001", "p003": "old000 old001"} {
			if got := strings.Join(has[group], " "); got != want {
				t.Errorf("%s has %q, want %q", group, got, want)
			}
		}
		return err
	})
}
