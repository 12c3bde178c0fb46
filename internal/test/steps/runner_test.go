//go:build e2e && linux

package steps

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// checkout is a repository with the real script and a table of its own. Its steps call ./work NAME, which notes the name, fails if the
// folder outside has NAME.fails, and starts a server and hangs if it has NAME.hangs.
type checkout struct {
	t            *testing.T
	dir, outside string
}

const work = `#!/bin/bash
echo "$1" >>"$OUTSIDE/ran"
[ ! -e "$OUTSIDE/$1.fails" ] || { echo "--- FAIL: $1"; exit 1; }
[ ! -e "$OUTSIDE/$1.hangs" ] || { setsid sleep 600 & echo $! >"$OUTSIDE/server"; sleep 600; }
`

const smallTable = `inputs Makefile
test     always   alone   ./work test
charts   changed  waits   ./work charts
  inputs charts docs/charts.md
seeds    nightly  waits   ./work seeds && echo $FRESH >>$OUTSIDE/seeds
pages    nightly  waits   ./work pages
  inputs **/*.md
last     nightly  waits   ./work last
`

func newCheckout(t *testing.T, table string) checkout {
	t.Parallel()
	c := checkout{t, t.TempDir(), t.TempDir()}
	for name, text := range map[string]string{
		"scripts/steps.sh": read("scripts/steps.sh"), "scripts/cache.sh": read("scripts/cache.sh"), "scripts/steps.txt": table,
		"Makefile": read("Makefile"), ".gitignore": "/.cache\n", "work": work,
		"main.go": "1", "charts/chart.yaml": "1", "README.md": "1", "docs/charts.md": "1",
	} {
		c.write(name, text)
	}
	c.shell("git init -q && git add . && git -c user.name=a -c user.email=a@example.com commit -qm first")
	return c
}

func (c checkout) write(name, text string) {
	file := filepath.Join(c.dir, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		c.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o700); err != nil {
		c.t.Fatal(err)
	}
}

func (c checkout) command(script string) *exec.Cmd {
	cmd := exec.Command("bash", "-ec", script)
	cmd.Dir, cmd.Env = c.dir, append(os.Environ(), "MAKEFLAGS=", "OUTSIDE="+c.outside, "ISTHMUS_TEST_CACHE="+c.outside+"/cache")
	return cmd
}

func (c checkout) shell(script string) string {
	c.t.Helper()
	out, err := c.command(script).CombinedOutput()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// want runs a command, and checks its success, the steps that it ran, and its output.
func (c checkout) want(script string, success bool, ran string, patterns ...string) {
	c.t.Helper()
	out, err := c.command(`: >"$OUTSIDE/ran"; ` + script).CombinedOutput()
	got := strings.Fields(c.shell(`cat "$OUTSIDE/ran"`))
	if (err == nil) != success || !slices.Equal(got, strings.Fields(ran)) {
		c.t.Fatalf("%s ran %q and ended with %v, want %q and success %v:\n%s", script, got, err, ran, success, out)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)" + pattern).Match(out) {
			c.t.Fatalf("%s doesn't print %s:\n%s", script, pattern, out)
		}
	}
}

func TestAPassCountsUntilItsInputsChange(t *testing.T) {
	c := newCheckout(t, smallTable)
	c.want("make check", true, "test charts", `^2 passed, 0 failed$`)
	c.want("make check", true, "test", `^charts +ok, earlier$`, `^2 passed, 0 failed$`)
	c.want(`git clone -q . "$OUTSIDE/clone" && make -C "$OUTSIDE/clone" check`, true, "test")
	c.want("echo 2 >main.go; echo 2 >README.md; make check", true, "test")
	for _, change := range []string{
		"echo 2 >charts/chart.yaml", "echo 1 >'charts/not added'", "chmod -x charts/chart.yaml", "rm charts/chart.yaml", "echo 2 >docs/charts.md",
		"git update-index --assume-unchanged docs/charts.md; echo 3 >docs/charts.md", "echo >>Makefile", "sed -i 's/work charts/work charts again/' scripts/steps.txt",
		`printf '#!/bin/sh\necho go9\n' >"$OUTSIDE/go"; chmod +x "$OUTSIDE/go"; PATH=$OUTSIDE:$PATH`,
	} {
		c.want(change+"; make check", true, "test charts")
	}
	if staged := c.shell("git diff --cached --name-only"); staged != "" {
		t.Errorf("the script has staged %s", staged)
	}
}

func TestAFailureHidesNoStepAndIsRemembered(t *testing.T) {
	c := newCheckout(t, smallTable)
	c.want(`touch "$OUTSIDE"/{test,charts}.fails; make check`, false, "test charts", `^--- FAIL: charts$`, `^0 passed, 2 failed$`)
	c.want("make check STEPS=charts", false, "charts")
	c.want(`rm "$OUTSIDE"/*.fails; make check`, true, "test charts", `^test +ok .*FAILED before`, `^charts +ok .*FAILED before`)
	c.want("make check", true, "test", `^charts +ok, earlier .*FAILED before`)
}

func TestNightlyNeedsPassesWithAllOfTheCode(t *testing.T) {
	c := newCheckout(t, smallTable)
	c.want("make check", true, "test charts")
	c.want("make nightly", true, "seeds pages last")
	first := strings.TrimSpace(c.shell(`cat "$OUTSIDE/seeds"`))
	c.want("echo 2 >README.md; make nightly", true, "pages", `^seeds +ok, earlier +first seed `+first)
	c.want("echo 2 >docs/charts.md; make nightly", true, "charts pages")
	c.want("echo 2 >main.go; make check", true, "test")
	c.want("make nightly", true, "charts seeds pages last")
	if seeds := strings.Fields(c.shell(`cat "$OUTSIDE/seeds"`)); len(seeds) != 2 || seeds[0] == seeds[1] {
		t.Errorf("two versions of the code got the seeds %v", seeds)
	}
}

func TestAFailureAtNightEndsAnEarlierPass(t *testing.T) {
	c := newCheckout(t, smallTable)
	c.want("make check", true, "test charts")
	c.want(`echo 2 >main.go; touch "$OUTSIDE/charts.fails"; make nightly STEPS=charts`, false, "charts")
	c.want("make check", false, "test charts")
}

func TestAnInterruptedRunRepeatsOnlyUnfinishedSteps(t *testing.T) {
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGALRM} {
		t.Run(signal.String(), func(t *testing.T) {
			c := newCheckout(t, smallTable)
			var out bytes.Buffer
			// A shell can't handle a signal that was ignored when it started.
			run := c.command(`touch "$OUTSIDE/pages.hangs"; exec env --default-signal scripts/steps.sh nightly`)
			run.Stdout, run.Stderr = &out, &out
			if err := run.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { run.Process.Signal(syscall.SIGTERM) })
			var server []byte
			eventually.True(t, "the step has started its server", func() bool {
				server, _ = os.ReadFile(c.outside + "/server")
				return len(server) > 0
			})
			c.want("make check", false, "", "another make check or make nightly is running")
			if err := run.Process.Signal(signal); err != nil {
				t.Fatal(err)
			}
			if err := run.Wait(); err == nil || !strings.HasSuffix(out.String(), "\n2 passed, 0 failed, 2 waiting: run this again\n") {
				t.Fatalf("%v:\n%s", err, &out)
			}
			eventually.True(t, "the server has ended", func() bool {
				environment, _ := os.ReadFile(fmt.Sprintf("/proc/%s/environ", bytes.TrimSpace(server)))
				return len(environment) == 0
			})
			c.want(`rm "$OUTSIDE/pages.hangs"; make nightly`, true, "pages last", `^pages +ok +\S+ +\S+$`, `^4 passed, 0 failed$`)
		})
	}
}

func TestWithinStopsAStep(t *testing.T) {
	c := newCheckout(t, "inputs Makefile\nslow nightly beside sleep 600\n")
	c.want("make nightly WITHIN=1S", false, "", `^slow +waiting$`, `^0 passed, 0 failed, 1 waiting: run this again$`)
}

func TestAPassOfEditedFilesIsNotKept(t *testing.T) {
	c := newCheckout(t, "inputs main.go\nedits changed waits ./work edits && eval \"$EDIT\"\n")
	c.want("EDIT='echo 2 >main.go' make check", false, "edits", `^edits +waiting .*files have changed`)
	c.want("EDIT='echo 3 >main.go; echo 2 >new; mv new main.go' make nightly", false, "edits", `^edits +waiting`)
	c.want("EDIT='echo 3 >main.go; false' make nightly", false, "edits")
	c.want("echo 2 >main.go; make nightly", true, "edits", `^edits +ok +\S+ +\S+$`)
}

func TestStepsThatHaveFailedRunLastAtNight(t *testing.T) {
	c := newCheckout(t, smallTable)
	c.want(`touch "$OUTSIDE/charts.fails"; make nightly STEPS=charts`, false, "charts")
	c.want("make nightly", false, "seeds pages last charts", `^3 passed, 1 failed$`)
}

func TestAKilledRunStartsNoFurtherStep(t *testing.T) {
	c := newCheckout(t, `inputs Makefile
one always waits ./work one; kill -9 $(cat $OUTSIDE/pid); while kill -0 $(cat $OUTSIDE/pid); do sleep 0.1; done
two always waits ./work two
`)
	c.want(`bash -c 'echo $$ >"$OUTSIDE/pid"; exec scripts/steps.sh check' || flock "$OUTSIDE/cache/results.lock" true`, true, "one")
}

// A timer that outlived the script would later signal whichever process has the script's id.
func TestAKilledRunLeavesNoTimer(t *testing.T) {
	c := newCheckout(t, "inputs Makefile\none always waits kill -9 $(cat $OUTSIDE/pid)\n")
	c.shell(`WITHIN=10m bash -c 'echo $$ >"$OUTSIDE/pid"; exec env KILLED=$OUTSIDE scripts/steps.sh check' >/dev/null 2>&1 || test $? = 137`)
	eventually.True(t, "all processes of the run have ended", func() bool {
		return c.shell(`grep -lsxzF "KILLED=$OUTSIDE" /proc/[0-9]*/environ || true`) == ""
	})
}

func TestTheTableAsEditorsSaveIt(t *testing.T) {
	c := newCheckout(t, strings.ReplaceAll(smallTable, "\n", "\r\n")+"\r\nend always waits ./work end")
	c.want("STEPS=test make check", true, "test charts end")
	c.want("echo 2 >docs/charts.md; make check", true, "test charts end")
}

func TestVariablesCannotWeakenAStep(t *testing.T) {
	c := newCheckout(t, `inputs Makefile
clean always waits ! env | grep weaker
`)
	c.want("ISTHMUS_BIN=weaker GOFLAGS=-run=weaker SEEDS=weaker CHECK_WRITE=weaker GORACE=weaker make check RUN=weaker PART=weaker", true, "")
}

func TestTheSummaryHasTheLastLineOfAStep(t *testing.T) {
	c := newCheckout(t, "inputs Makefile\nsums always waits make -f sums.mk\n")
	c.write("sums.mk", "all:\n\t@echo 3 sums are right\n")
	c.want("make check", true, "", `^3 sums are right$`)
}

func TestWrongArgumentsAreRefused(t *testing.T) {
	c := newCheckout(t, smallTable)
	c.want("make nightly STEPS='pages chart'", false, "", "no step chart; there are: test charts")
	c.want("make nightly WITHIN=60", false, "", "WITHIN must be a time")
	c.want("ISTHMUS_TEST_CACHE=here make check", false, "", "must be an absolute path")
	c.want("mkdir -p .cache/copy; cp -r Makefile scripts .cache/copy; make -C .cache/copy check", false, "", "needs a clone")
	c.want("echo 'empty always waits' >>scripts/steps.txt; make check", false, "", "can't read this line")
}
