package watch

import (
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// ANSI sequences that every terminal with an alternate screen supports. Others ignore them.
const (
	enter    = "\x1b[?1049h\x1b[?25l" // the alternate screen, without a cursor
	leave    = "\x1b[?25h\x1b[?1049l"
	home     = "\x1b[H"
	clearEnd = "\x1b[K" // the rest of the line
	clearAll = "\x1b[J" // what is below
)

// screen is a terminal that shows a refreshing picture and reads single keys. Close always restores the terminal.
// Its methods must not be called concurrently.
type screen struct {
	in, out *os.File
	before  *term.State // the state of in; nil if in is not a terminal
	keys    chan byte
	closed  chan struct{}
}

// openScreen takes over a terminal. ok is false if out is not a terminal. Without a terminal as input there are no keys.
func openScreen(in io.Reader, out io.Writer) (s *screen, ok bool, err error) {
	if w, ok := out.(printable.Writer); ok {
		out = w.To // the screen needs escape sequences of its own
	}
	to, ok := cli.TerminalOf(out)
	if !ok {
		return nil, false, nil
	}
	s = &screen{out: to, keys: make(chan byte), closed: make(chan struct{})}
	if from, is := cli.TerminalOf(in); is {
		if s.before, err = term.MakeRaw(int(from.Fd())); err != nil {
			return nil, true, fmt.Errorf("read keys from the terminal: %w", err)
		}
		s.in = from
		go s.readKeys()
	}
	if _, err := io.WriteString(to, enter); err != nil {
		return nil, true, fmt.Errorf("write to the terminal: %w", joined(err, s.Close()))
	}
	return s, true, nil
}

func joined(first, second error) error {
	if second != nil {
		return fmt.Errorf("%w, and %w", first, second)
	}
	return first
}

// readKeys returns after the next key once the screen is closed, because a read can't be interrupted.
func (s *screen) readKeys() {
	var one [1]byte
	for {
		if n, err := s.in.Read(one[:]); err != nil || n == 0 {
			close(s.keys)
			return
		}
		select {
		case s.keys <- one[0]:
		case <-s.closed:
			return
		}
	}
}

// Keys delivers keys, including those that normally send signals. It is closed when the terminal is gone.
func (s *screen) Keys() <-chan byte { return s.keys }

// Size returns the current size. It is 80x24 if the terminal doesn't report one.
func (s *screen) Size() (width, height int) {
	width, height, err := term.GetSize(int(s.out.Fd()))
	if err != nil || width < 1 || height < 1 {
		return 80, 24
	}
	return width, height
}

// Draw replaces the screen. The text must fit.
func (s *screen) Draw(text string) error {
	lines := strings.Split(strings.TrimSuffix(printable.Lines(text), "\n"), "\n")
	_, err := io.WriteString(s.out, home+strings.Join(lines, clearEnd+"\r\n")+clearEnd+clearAll)
	if err != nil {
		return fmt.Errorf("write to the terminal: %w", err)
	}
	return nil
}

// Close restores the terminal.
func (s *screen) Close() error {
	close(s.closed)
	_, err := io.WriteString(s.out, leave)
	if s.before != nil {
		if restored := term.Restore(int(s.in.Fd()), s.before); restored != nil {
			err = restored
		}
	}
	if err != nil {
		return fmt.Errorf("restore the terminal: %w", err)
	}
	return nil
}
