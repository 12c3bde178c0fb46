package overview

import (
	"errors"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/text/printable"
)

func TestNoFindingIsCut(t *testing.T) {
	r := huge().report(t)
	for name, shown := range map[string]string{"short": r.Short(), "verbose": r.Screen()} {
		for _, f := range r.Findings {
			if text := strings.Join(strings.Fields(printable.Line(f.Text)), " "); !strings.Contains(strings.Join(strings.Fields(shown), " "), text) {
				t.Errorf("%s lacks %s", name, text)
			}
		}
	}
}

func TestAdviceIsShownWhole(t *testing.T) {
	long := strings.Repeat("n", 90)
	for _, c := range []struct{ text, help, want string }{
		{"it ends", "isthmus request renew " + long, "isthmus request renew " + long},
		{"run isthmus binding alter " + long + " --shares a,b.", "", "isthmus binding alter " + long + " --shares a,b"},
		{"and isthmus transaction abort ends it", "", "isthmus transaction abort"},
		{"(isthmus mirror delete a.b ends the watch, and keeps the topic)", "", "isthmus mirror delete a.b"},
		{"see isthmus segment skip shop --dry-run (an agent)", "docs/a.md", "isthmus segment skip shop --dry-run"},
		{"run isthmus group alter prod --index-entries, and go on", "", "isthmus group alter prod --index-entries"},
		{"it would lose more (isthmus mirror failover '*' --from eu --dry-run)", "", "isthmus mirror failover '*' --from eu --dry-run"},
		{"(repeat isthmus mirror create --from 'eu/a.*' --share b, or add to it)", "", "isthmus mirror create --from 'eu/a.*' --share b"},
		{"run isthmus mirror alter m 'a = b'", "", "isthmus mirror alter m"},
		{"run isthmus topic delete quoted (isthmus mirror describe m)", "", "isthmus mirror describe m"},
	} {
		for words := range 20 {
			r := &Report{}
			r.add(Warning, KindControlPlane, strings.Repeat("word ", words)+c.text, c.help)
			for _, shown := range []string{r.Short(), r.Screen()} {
				if strings.Count(shown, c.want) != 1 || strings.Contains(strings.ToLower(shown), "see: isthmus topic delete") {
					t.Fatalf("want %q once:\n%s", c.want, shown)
				}
			}
		}
	}
}

func TestTopShowsTheRemedyOfAFault(t *testing.T) {
	got := healthy().report(t).Live(View{}, errors.New(strings.Repeat("word ", 30)+"run isthmus login"), ScreenWidth, ScreenHeight)
	if !strings.Contains(fits(t, got), "run isthmus login\n") {
		t.Error(got)
	}
}
