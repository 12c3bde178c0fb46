package progress

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

const (
	after   = 2 * time.Second
	refresh = 250 * time.Millisecond
	erase   = "\r\x1b[K"
)

// Line is the last line of a terminal.
type Line struct {
	width   func() int // 0: nothing may be shown now
	stopped chan struct{}

	mu      sync.Mutex
	to      io.Writer
	tasks   []*Task
	began   time.Time // of the command, or when it last got an answer
	wrote   time.Time // of the last other output
	midLine bool      // that output didn't end its line
	reading int       // calls that wait for a person to type
	shown   string
}

// Start shows the tasks of the returned context on a terminal, until Stop is called. Other output must go through Writer, and input
// through Reader.
func Start(ctx context.Context, to io.Writer, width func() int) (context.Context, *Line) {
	l := &Line{to: to, width: width, began: time.Now(), stopped: make(chan struct{})}
	go func() {
		for ticks := time.Tick(refresh); ; {
			select {
			case <-ticks:
				l.draw()
			case <-l.stopped:
				return
			}
		}
	}()
	return context.WithValue(ctx, lineKey{}, l), l
}

// Stop removes the line for good, also for a command that goes on to serve or to fill the screen.
func Stop(ctx context.Context) {
	l, _ := ctx.Value(lineKey{}).(*Line)
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.to != io.Discard {
		l.show("")
		l.to = io.Discard
		close(l.stopped)
	}
}

func (l *Line) draw() {
	text := play.Advice(printable.Line(l.newest()())) // without the lock, because a task's text may wait for work that is printing
	l.mu.Lock()
	defer l.mu.Unlock()
	width, waited := l.width(), time.Since(l.began)
	if width == 0 || waited < after || time.Since(l.wrote) < refresh || l.midLine || l.reading > 0 {
		return
	}
	if text != "" {
		text = cut("["+waited.Truncate(time.Second).String()+"] "+text, width-len("^C")-1) // the terminal echoes an interrupt on the same line
	}
	l.show(text)
}

func (l *Line) newest() func() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.tasks) == 0 {
		return func() string { return "" }
	}
	return l.tasks[len(l.tasks)-1].text
}

// cut shortens a text to a number of columns, because a line that wraps can't be overwritten. Beyond ASCII, a character may take two.
func cut(text string, columns int) string {
	for at, r := range text {
		if columns--; r > '~' {
			columns--
		}
		if columns < 0 {
			return text[:at]
		}
	}
	return text
}

func (l *Line) show(text string) {
	if text != l.shown {
		l.shown = text
		io.WriteString(l.to, erase+text) //nolint:errcheck,gosec // the work must go on without a terminal
	}
}

// Writer returns a writer to the same terminal, which removes the line first.
func (l *Line) Writer(to io.Writer) io.Writer { return writer{l, to} }

type writer struct {
	line *Line
	to   io.Writer
}

// Unwrap returns the terminal.
func (w writer) Unwrap() any { return w.to }

func (w writer) Write(p []byte) (int, error) {
	l := w.line
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(p) > 0 {
		l.show("")
		l.wrote, l.midLine = time.Now(), p[len(p)-1] != '\n'
	}
	return w.to.Write(p)
}

// Reader returns a reader of the same terminal, which hides the line while a person types.
func Reader(ctx context.Context, from io.Reader) io.Reader {
	if l, _ := ctx.Value(lineKey{}).(*Line); l != nil {
		return reader{l, from}
	}
	return from
}

type reader struct {
	line *Line
	from io.Reader
}

// Unwrap returns the terminal.
func (r reader) Unwrap() any { return r.from }

func (r reader) Read(p []byte) (int, error) {
	l := r.line
	l.mu.Lock()
	l.show("")
	l.reading++
	l.mu.Unlock()
	n, err := r.from.Read(p)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.reading--
	l.began, l.midLine = time.Now(), l.midLine && n == 0 // the terminal has echoed the Enter that ended a question's line
	return n, err
}
