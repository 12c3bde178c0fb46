package access

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
)

// numbered returns n different values.
func numbered(prefix string, n int) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = fmt.Sprintf("%s-%06d", prefix, i)
	}
	return all
}

// TestNotesOfLargeFiles: a file with thousands of unknown names gets a few notes, and the number of the others.
func TestNotesOfLargeFiles(t *testing.T) {
	t.Parallel()
	var grants []client.AccessGrant
	var topics []string
	for _, n := range numbered("n", 20_000) {
		grants = append(grants, client.AccessGrant{Name: n, Group: "prod", Topic: "new-" + n})
		topics = append(topics, "old-"+n)
	}
	grants[7].Topic, grants[8].Topic, grants[8].Prefix = topics[7], "old-", true
	notes := grantNotes(cli.SeesAll, grants, []string{"prod"}, topics, nil)
	if len(notes) != len(grants)-2 {
		t.Errorf("%d notes, want %d", len(notes), len(grants)-2)
	}
	var told bytes.Buffer
	(&cli.Operator{Err: &told}).NoteAll(notes)
	if lines := strings.Split(strings.TrimSpace(told.String()), "\n"); len(lines) != cli.MaxNotes+1 || !strings.Contains(lines[cli.MaxNotes], "19978 more") {
		t.Errorf("%d lines, the last is %q", len(lines), lines[len(lines)-1])
	}
}

// TestNotesOfFilteredLists: what is missing from an owner's lists may exist, and a group with a similar name is another account's.
func TestNotesOfFilteredLists(t *testing.T) {
	t.Parallel()
	all := []client.AccessGrant{{Group: "prod2", Topic: "ordres"}, {Group: "prod3", Access: grants.Table, Topic: "x", Prefix: true}}
	for sees, want := range map[cli.Sight]string{
		cli.SeesAll: "no group prod2; did you mean prod1?|no topic ordres; did you mean orders?|no group prod3; did you mean prod1?|no topic begins with x yet|" +
			`there is no group "prod2": did you mean prod1?`,
		cli.SeesSome: "no group prod2 that you may see|no topic ordres that you may see; did you mean orders?|no group prod3 that you may see|" +
			"no topic that you may see begins with x yet|" + `there is no group "prod2" that you may see (`,
	} {
		got := ""
		for _, note := range grantNotes(sees, all, []string{"prod1"}, []string{"orders"}, nil) {
			got += note() + "|"
		}
		_, err := groupObject.find(t.Context(), &cli.Operator{Sees: &sees}, client.AccessConfig{Groups: []client.AgentGroup{{Name: "prod1"}}}, "prod2")
		if got += fmt.Sprint(err); !strings.HasPrefix(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
