//go:build e2e

package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// This file stops plans between their steps. It needs the pipes of Linux.

func init() {
	interrupted := channel{"interrupted after every step", nil, (*intentWorld).playInterrupted}
	revoked := channel{"revoked after every step", nil, (*intentWorld).playRevoked}
	intentDecks["interruptions"] = []card{
		{addDirect, byScript}, {joinCluster, byCommand},
		{replace, interrupted}, {addFiltered, interrupted}, {addTable, interrupted}, {shift, interrupted}, {renewAll, interrupted},
		{removeOne, interrupted}, {removeOne, interrupted}, {addDirect, interrupted},
	}
	intentDecks["two at once"] = []card{
		{addDirect, byScript}, {joinCluster, byCommand},
		{replace, beside(addDirect)}, {removeOne, byCommand}, {addFiltered, byCommand},
		{addFiltered, beside(removeOne)}, {addFiltered, beside(addFiltered)}, {narrow, beside(shift)}, {removeOne, beside(renewAll)},
	}
	intentDecks["revocations"] = []card{{addDirect, byScript}, {joinCluster, byCommand}, {replace, revoked}, {addTable, revoked}}
}

// heldPlan is a command whose standard error has room for one write. While that write is unread, the command stops at the next one.
// With --verbose, that is before its next step.
type heldPlan struct {
	*proc.Process
	w      *intentWorld
	stderr *os.File
}

var stepLine = regexp.MustCompile(`step (\d+) of (\d+): (.*)`)

func (w *intentWorld) packetPipe() (out, in *os.File) {
	var ends [2]int
	w.must(unix.Pipe2(ends[:], unix.O_DIRECT|unix.O_CLOEXEC))
	_, err := unix.FcntlInt(uintptr(ends[0]), unix.F_SETPIPE_SZ, os.Getpagesize())
	w.must(err)
	return os.NewFile(uintptr(ends[0]), "pipe"), os.NewFile(uintptr(ends[1]), "pipe")
}

// hold starts a wish's plan, and lets it run to the end of the first step that last accepts. held is false if there is no such step.
// A step that writes something counts as several, which end at its writes.
func (w *intentWorld) hold(x wish, last func(step, steps int, text string) bool) (p heldPlan, held bool) {
	w.prepare(x)
	out, in := w.packetPipe()
	cmd := isthmus(slices.Concat(w.shop.env, w.variables()), append(w.arguments(x), "--yes", "--verbose")...)
	cmd.Dir, cmd.Stderr = w.shop.dir, in
	p = heldPlan{proc.Start(w.t, cmd), w, out}
	in.Close()
	w.t.Logf("$ %s", p)
	var step, steps int
	var name string
	for text := p.peek(); text != ""; text = p.peek() {
		found := stepLine.FindStringSubmatch(text)
		if found != nil {
			step, _ = strconv.Atoi(found[1])
			steps, _ = strconv.Atoi(found[2])
			name, text = found[3], ""
		}
		if (found != nil || step < steps) && last(step, steps, name+text) {
			eventually.True(w.t, "the step ends", func() bool { return p.Exited() || p.waitsToWrite() })
			w.t.Logf("held after step %d of %d: %s%q", step, steps, name, text)
			return p, true
		}
		p.take(out)
	}
	return p, false
}

// peek returns the unread write, or "" once the command has ended.
func (p heldPlan) peek() string {
	out, in := p.w.packetPipe()
	defer out.Close()
	_, err := unix.Tee(int(p.stderr.Fd()), int(in.Fd()), os.Getpagesize(), 0)
	for err == unix.EINTR {
		_, err = unix.Tee(int(p.stderr.Fd()), int(in.Fd()), os.Getpagesize(), 0)
	}
	p.w.must(err)
	in.Close()
	return p.take(out)
}

func (p heldPlan) take(from *os.File) string {
	text := make([]byte, os.Getpagesize())
	n, _ := from.Read(text) // only the end fails
	return string(text[:n])
}

func (p heldPlan) waitsToWrite() bool {
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/syscall", p.Pid()))
	p.w.must(err)
	return slices.ContainsFunc(threads, func(file string) bool {
		call, err := os.ReadFile(file) // a thread may have ended
		return err == nil && strings.HasPrefix(string(call), fmt.Sprintf("%d 0x2 ", unix.SYS_WRITE))
	})
}

// finish lets the plan go on.
func (p heldPlan) finish() (granted bool) {
	defer p.stderr.Close()
	var rest string
	for text := p.take(p.stderr); text != ""; text = p.take(p.stderr) {
		rest += text
	}
	p.w.t.Logf("the plan goes on:\n%s[exit code %d]", rest, p.ExitCode())
	return p.ExitCode() == 0
}

// firstNew accepts each step once, so that repeated plans get one step further each time.
func firstNew() func(step, steps int, text string) bool {
	var seen []string
	return func(_, _ int, text string) bool {
		defer func() { seen = append(seen, text) }()
		return !slices.Contains(seen, text)
	}
}

// playInterrupted kills a plan after one step, and repeats it until it is empty.
func (w *intentWorld) playInterrupted(x wish) {
	last := firstNew()
	p, held := w.hold(x, last)
	if !held {
		w.t.Error("the plan has no step")
	}
	for ; held; p, held = w.hold(x, last) {
		p.Kill()
		p.stderr.Close()
		w.models = append(w.models, outcomes(w.models[:1], x, true)...)
		w.observeBounds()
	}
	w.judge(x, func(wish) bool { return p.finish() })
	w.hasNothingToDo(x)
}

func (w *intentWorld) hasNothingToDo(x wish) {
	p := w.shop.begin(nil, "", append(w.arguments(x), "--yes", "-o", "json")...)
	if p.wait() != 0 {
		w.t.Fatalf("the next plan fails: %s", p.stderr.String())
	}
	if plan := decode[struct{ Steps []string }](w.t, p.stdout.String()); len(plan.Steps) > 0 {
		w.t.Errorf("the next plan has the steps %q", plan.Steps)
	}
}

// playRevoked revokes the partner in the middle of a plan. Whatever the plan does afterwards, the partner must get nothing.
func (w *intentWorld) playRevoked(x wish) {
	last := firstNew()
	p, held := w.hold(x, last)
	for ; held; p, held = w.hold(x, last) {
		w.models = append(w.models, outcomes(w.models[:1], x, true)...)
		w.judge(wish{verb: revoke}, w.command)
		p.finish()
		w.observeBounds()
		w.judge(wish{verb: undo}, w.command)
	}
	w.judge(x, func(wish) bool { return p.finish() })
	w.hasNothingToDo(x)
}

// beside runs a whole second plan after a random step of the first. One of them may fail, and is then repeated. If both succeed, the result
// must be that of one order of them.
func beside(kind string) channel {
	others := func(w *intentWorld) []wish { return w.wishesFor(card{kind, byCommand}) }
	suits := func(w *intentWorld, _ wish) bool { return len(others(w)) > 0 }
	return channel{"beside a plan to " + kind, suits, func(w *intentWorld, first wish) {
		second, draw := oneOf(w, others(w)...), w.random.IntN(1<<20)
		p, _ := w.hold(first, func(step, steps int, _ string) bool { return step == 1+draw%max(1, steps-1) })
		onlyFirst, onlySecond := outcomes(w.models, first, true), outcomes(w.models, second, true)
		both := slices.Concat(outcomes(onlyFirst, second, true), outcomes(onlySecond, first, true))
		secondGranted := w.command(second)
		switch firstGranted := p.finish(); {
		case firstGranted && secondGranted && len(both) == 0:
			w.t.Fatal("both plans have succeeded, but they contradict each other")
		case firstGranted && secondGranted:
			w.models = both
			return
		case firstGranted:
			w.models = onlyFirst
			w.observe()
			w.judge(second, w.command)
			return
		case !secondGranted:
			w.t.Fatal("both plans have failed")
		}
		// There is no rollback, so the second plan may have taken its default end from a grant that the first had put.
		var halfMade []intent
		if _, had := w.model().terms[first.topic]; had && first.verb == give && first.end != 0 {
			halfMade = outcomes(w.models, wish{verb: renew, topic: first.topic, end: first.end}, true)
		}
		w.models = slices.Concat(onlySecond, both, outcomes(halfMade, second, true))
		w.observeBounds()
		for _, x := range []wish{first, second} {
			if w.judge(x, w.command) {
				w.hasNothingToDo(x)
			} else if x.verb == give { // the plans contradict each other, so the owner gives one up
				w.judge(wish{verb: remove, topic: x.topic}, w.command)
			}
		}
	}}
}
