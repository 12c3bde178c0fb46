package root

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// TestFlagsOfOtherTools: flags of kcat, rpk and Kafka's console tools work, or the error names the flag that does.
func TestFlagsOfOtherTools(t *testing.T) {
	t.Parallel()
	closed := " --bootstrap-server " + faultnet.Closed(t)
	for line, want := range map[string]string{
		"consume events --from-beginning --max-messages 3 --group g" + closed: "the connection is refused",
		"consume events --offset -3 -c 3 -f %k" + closed:                      "the connection is refused",
		"consume events -o beginning":                                         "--from beginning",
		"consume --topic events":                                              "isthmus consume TOPIC",
		"consume events --property print.key=true":                            "--key-separator",
		"consume events --isolation-level read_committed":                     "--uncommitted",
		"consume events -o %s":                                                "%v value",
		"consume events --from end":                                           "--follow",
		"consume events --filter x":                                           "--where FIELD=VALUE",
		"consume events --where id":                                           "user.id=42",
		"consume events --grep a(":                                            "--contains",
		"consume events --last 0":                                             "--from end --follow",
		"consume events --tail -5":                                            "--last 5",
		"consume events --last 5 -g readers":                                  "would skip",
		"consume events --key k -g readers":                                   "would skip",
		"produce events --key-field a..b":                                     "user.id",
		"produce -t events":                                                   "isthmus produce TOPIC",
		"produce events --property parse.key=true":                            "--key-separator",
		"produce events --password secret":                                    "--sasl-password-file",
		"produce events -z brotli":                                            "zstd",
	} {
		t.Run(strings.TrimSuffix(line, closed), func(t *testing.T) {
			t.Parallel()
			code, _, stderr := command(t, strings.Fields(line)...)
			wantCode := 2
			if strings.HasSuffix(line, closed) {
				wantCode = 1
			}
			if code != wantCode || !strings.Contains(stderr, want) {
				t.Errorf("isthmus %s: exit code %d, %q; want %d and %q", line, code, stderr, wantCode, want)
			}
		})
	}
}
