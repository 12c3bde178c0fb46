package overview

import (
	"errors"
	"strings"
	"testing"
)

func TestScreenKeepsWhatAWSDenied(t *testing.T) {
	const begins = "share shop: 1 agent can't use its bucket in the role produce (group export): put: access denied: AccessDenied: User: " +
		"arn:aws:sts::222222222222:assumed-role/isthmus-main-shop-export-produce/export-ip-10-0-0-1 is not authorized to perform: "
	for rest, want := range map[string]string{
		"sts:AssumeRole on resource: arn:aws:iam::222222222222:role/r":                              "denied: sts:AssumeRole",
		`kms:GenerateDataKey on resource: "key" because no identity-based policy allows the action`: "denied: kms:GenerateDataKey: no identity-based policy allows it",
		`s3:PutObject on resource: "x" with an explicit deny in a resource-based policy`:            "denied: s3:PutObject with an explicit deny",
	} {
		r := &Report{}
		r.add(Problem, KindShare, begins+rest, "isthmus doctor")
		if got := strings.Join(r.findingLines(ScreenWidth, ScreenHeight), "\n"); !strings.Contains(got, want+"\n") {
			t.Errorf("want %q:\n%s", want, got)
		}
	}
}

func TestAdviceIsShownWhole(t *testing.T) {
	long, filler := strings.Repeat("n", 90), strings.Repeat("word ", 60)
	for _, c := range []struct{ text, help, want string }{
		{"it ends", "isthmus request renew " + long, "isthmus request renew " + long},
		{filler + "run isthmus binding alter " + long + " --shares a,b.", "", "isthmus binding alter " + long + " --shares a,b"},
		{filler + "and isthmus transaction abort ends it", "", "isthmus transaction abort"},
		{filler + "(isthmus mirror delete a.b ends the watch, and keeps the topic)", "", "isthmus mirror delete a.b"},
		{filler + "see isthmus segment skip shop --dry-run (an agent)", "docs/a.md", "isthmus segment skip shop --dry-run|docs/a.md"},
		{filler + "(isthmus iam revoke --group a), then run isthmus share alter b --remove-role a/table", "", "isthmus iam revoke --group a|isthmus share alter b --remove-role a/table"},
		{filler + "run isthmus topic delete quoted (isthmus mirror describe m)", "", "isthmus mirror describe m"},
	} {
		r := &Report{}
		r.add(Warning, KindControlPlane, c.text, c.help)
		var got []string
		for line := range strings.Lines(r.Screen()) {
			if help, is := strings.CutPrefix(strings.TrimSpace(line), "see: "); is {
				got = append(got, help)
			}
		}
		if strings.Join(got, "|") != c.want {
			t.Errorf("want %q:\n%s", c.want, r.Screen())
		}
	}
}

func TestTopShowsTheRemedyOfAFault(t *testing.T) {
	got := healthy().report(t).Live(View{}, errors.New(strings.Repeat("word ", 30)+"run isthmus login"), ScreenWidth, ScreenHeight)
	if !strings.Contains(fits(t, got), "run isthmus login\n") {
		t.Error(got)
	}
}
