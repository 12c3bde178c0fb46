package cli

import (
	"bytes"
	"strings"
	"testing"
)

func TestWrappingKeepsCommandsWhole(t *testing.T) {
	t.Parallel()
	const long = "isthmus invite create acme --topic orders --where 'name=\"Acme, Inc. shows\"' --keep id,total --until 2027-04-02"
	for _, command := range []string{
		"mlr --icsv --ojsonl cat FILE | isthmus produce TOPIC", "jq -c '.[]' FILE | isthmus produce TOPIC",
		"isthmus grant list --group acme", "ISTHMUS_PLAY=shop isthmus why orders --group acme", "isthmus grant create --prefix eu. --group a",
		"aws sts get-caller-identity", `echo 'it'\''s here. And there'`, long,
	} {
		for _, form := range []string{"run: %", "(% shows them) and then some more words follow", "run %. Then some more words follow"} {
			for n := range 40 {
				text := "note: " + strings.Repeat("so ", n) + strings.Replace(form, "%", command, 1)
				got := fit(true, text)
				if !strings.Contains(got, command) || strings.ReplaceAll(got, "\n  ", " ") != text {
					t.Fatalf("%q becomes\n%s", text, got)
				}
				for line := range strings.SplitSeq(got, "\n") {
					hasCommand := strings.Contains(line, command)
					if len(line) > columns && !hasCommand {
						t.Fatalf("a line is too long:\n%s", got)
					}
					if len(text) > columns && hasCommand && !strings.HasPrefix(strings.TrimLeft(line, " ("), command) {
						t.Fatalf("the command doesn't begin its line:\n%s", got)
					}
					if len(text) > columns && hasCommand && strings.Contains(line, "follow") {
						t.Fatalf("the next clause is on the command's line:\n%s", got)
					}
				}
			}
		}
	}
}

func TestNotesAreWrappedOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	for onTerminal, lines := range map[bool]int{false: 1, true: 2} {
		var told bytes.Buffer
		if (&Operator{Err: &told, onTerminal: onTerminal}).Note("%s.", strings.Repeat("word ", 20)); strings.Count(told.String(), "\n") != lines {
			t.Errorf("on a terminal %v:\n%s", onTerminal, &told)
		}
	}
}
