// Package bounded keeps the work on a schema or record small, and also what is said about it. Work is counted in steps, not in time, so
// every machine gives the same answer.
package bounded

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// Limits that all formats share.
const (
	MaxDepth     = 200      // levels of a JSON text or a record
	MaxValues    = 1 << 20  // of a JSON text, or of a Protobuf record that becomes one
	MaxOutput    = 32 << 20 // bytes of a converted record
	MaxSteps     = 4 << 20  // of a comparison
	MaxStack     = 2000     // types that a comparison or validation is inside of at once
	MaxSentences = 20
)

// What a record can have too much of.
var (
	ErrDeep  = fmt.Errorf("it is nested more than %d levels deep", MaxDepth)
	ErrLarge = fmt.Errorf("it would take more than %d MiB or %d values", MaxOutput>>20, MaxValues)
)

// TooComplex is the verdict of a comparison that ran out of steps.
const TooComplex = "the schemas are too complex to compare, so readers may fail"

// Clip cuts the middle out of a text that has more than most bytes.
func Clip(s string, most int) string {
	if len(s) <= most {
		return s
	}
	half := (most - 3) / 2
	return strings.ToValidUTF8(s[:half]+"..."+s[len(s)-half:], "")
}

// Sentence makes a text short, and safe to print.
func Sentence(s string) string { return Clip(printable.Line(Clip(s, 400)), 400) }

// Join joins two paths for a message.
func Join(a, b string) string {
	const most = 121
	a, b = Clip(a, most), Clip(b, most)
	if a != "" && b != "" && b[0] != '[' {
		a += "."
	}
	return Clip(a+b, most)
}

// Fault is what is wrong with a field, or with the whole if the path is empty.
type Fault struct{ Path, Text string }

func (f Fault) Error() string {
	if f.Path == "" {
		return Sentence(f.Text)
	}
	return Sentence("field " + f.Path + ": " + f.Text)
}

// At puts a field's name before the path of an error. It returns nil for nil.
func At(name string, err error) error {
	if err == nil {
		return nil
	}
	f, ok := errors.AsType[Fault](err)
	if !ok {
		f.Text = err.Error()
	}
	return Fault{Join(name, f.Path), f.Text}
}

// AtIndex is At for an item of a list.
func AtIndex(i int, err error) error { return At(fmt.Sprintf("[%d]", i), err) }

// Faults are the first faults that a comparison finds.
type Faults []Fault

// Addf adds a fault.
func (fs *Faults) Addf(path, format string, args ...any) {
	if len(*fs) < MaxSentences {
		fs.Add(path, Faults{{Text: fmt.Sprintf(format, args...)}})
	}
}

// Add adds the faults of a field.
func (fs *Faults) Add(name string, more Faults) {
	for _, f := range more {
		if len(*fs) == MaxSentences {
			return
		}
		if f.Path = Join(name, f.Path); !slices.Contains(*fs, f) {
			*fs = append(*fs, f)
		}
	}
}

// Work counts the steps of a comparison.
type Work struct{ steps, stack int }

// Spend reports whether n more steps are allowed. After the first no, none are.
func (w *Work) Spend(n int) bool {
	w.steps += n
	return w.steps <= MaxSteps
}

// Enter is Spend for a recursive call. If it is allowed, Leave must follow.
func (w *Work) Enter(n int) bool {
	if w.stack++; w.stack > MaxStack {
		n += MaxSteps
	}
	return w.Spend(n)
}

// Leave ends a recursive call, and charges for its faults.
func (w *Work) Leave(found Faults) {
	w.stack--
	w.steps += 4 * len(found)
}

// Verdict returns the faults as sentences. A comparison that didn't finish never passes.
func (w *Work) Verdict(found Faults) (sentences []string) {
	if !w.Spend(0) {
		return []string{TooComplex}
	}
	for _, f := range found {
		sentences = append(sentences, f.Error())
	}
	return sentences
}
