//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

const gameStudio = "../../../examples/game-studio/"

// schemasCross runs the example of the game studio: Python writes Avro in A, and one Flink job reads it in B, through a restart of the
// control plane and a change of the schema.
func (w *twoAccounts) schemasCross() {
	w.t.Helper()
	flink, python, dir := openDriver(w.t, "flink"), openDriver(w.t, "python-serializers"), w.t.TempDir()
	edited := func(name string, pairs ...string) string {
		text, err := os.ReadFile(gameStudio + name)
		w.check(err)
		w.check(os.WriteFile(filepath.Join(dir, name), []byte(strings.NewReplacer(pairs...).Replace(string(text))), 0o600))
		return filepath.Join(dir, name)
	}
	serve := func(minute int, pairs ...string) *process {
		return w.startIn(w.net.A, nil, filepath.Join(filepath.Dir(python.path), "venv/bin/python"), gameStudio+"server.py", w.prod[0].kafka,
			"--ca", w.ca.File(), "--start", fmt.Sprint(60*minute+30), "--schema", edited("match.avsc", pairs...))
	}
	w.operator("topic", "create", "matches", "--partitions", "1", "--share", ownShare)
	trusted := filepath.Join(dir, "trusted.jks")
	start(w.t, nil, "keytool", "-importcert", "-noprompt", "-file", w.ca.File(), "-keystore", trusted, "-storetype", "JKS", "-storepass", "public").ends()
	job := w.startIn(w.net.B, []string{"JAVA_TOOL_OPTIONS=-Duser.timezone=UTC -Djava.io.tmpdir=" + dir + " -Djavax.net.ssl.trustStore=" + trusted}, flink.path, "Script",
		edited("matches.sql", "kafka.analytics.isthmus.internal:9092", w.analytics[0].kafka, "http://", "https://", "'topic'", "'properties.security.protocol' = 'SSL', 'topic'"))
	counted := func(windows int) {
		var want []string
		for i := range windows {
			want = append(want, fmt.Sprintf("+I[%s, 1970-01-01T00:0%d, 1, %d]", []string{"harbour", "desert", "forest"}[i%3], i, 8+i%3))
		}
		eventually.Succeeds(w.t, "Flink counts the matches", func() error {
			if got := regexp.MustCompile(`\+I\[\w+, .*\]`).FindAllString(job.output(), -1); fmt.Sprint(got) != fmt.Sprint(want) {
				return fmt.Errorf("it has %v, want %v", got, want)
			}
			return nil
		})
	}
	serve(0).ends()
	w.serializersCross() // while Flink starts
	counted(2)

	w.control.terminate()
	w.control.start()
	w.readyIn(w.net.Services, "control plane", controlHTTP)
	w.operator("topic", "alter", "matches", "--contract")
	serve(3, `"fields": [`, `"fields": [{"name": "mode", "type": "string", "default": "ranked"},`).ends()
	counted(5)
	if broken := serve(6, `"int"`, `"double"`); broken.wait() == nil || !strings.Contains(broken.output(), "the contract of topic matches") {
		w.t.Errorf("the contract doesn't refuse a change that would stop the job: %s", broken.output())
	}
	job.Kill()
}
