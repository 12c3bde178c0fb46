package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

const (
	// maxFormBytes is the maximum size of a submitted form.
	maxFormBytes = 64 << 10
	// maxValue is the maximum length of a field, in bytes.
	maxValue = 1024
	// maxSuggested is the maximum size of the names that a field suggests, in bytes.
	maxSuggested = 12 << 10
)

// form is a command, some of whose arguments a person can choose.
type form struct {
	Name          string // in its address
	Title, Button string
	Danger        bool
	Notes         []string // what the change does
	Warnings      []string
	Kinds         []choice // other variants of the form
	Fields        []*field
	Filter        *filterForm // nil: the form has none
	Doubts        []doubt
	Planned       bool        // its command changes nothing until the person has confirmed a plan
	Plan          *plan       // nil: there is none to confirm
	Partner       *partnerRow // what the partner gets now; nil: the page doesn't say
	group         string      // the partner whose terms the command changes, if any
	Back          string      // where the person goes afterwards
	Next          string      // replaces Back after the change; it may be empty
	Address       string      // that the browser's history keeps for a form that was sent; it may be empty
	Fault         string      // why the change wasn't made
	Remedy        []choice    // the form of a command that Fault has advised
	Result        *result     // nil: the change hasn't been made
	Full          string      // the address of an embedded form's own page, if that has more fields
	embedded      bool        // in another page
	words         []string    // of the command
	refusal       *page       // shown in place of the form
	outdated      bool        // the values have other terms than the form
	whyOutdated   string      // replaces the usual text
	guest         bool        // the form is about a guest
	drawsPassword bool        // its command may print one
	values        url.Values
}

// result is what a command printed.
type result struct {
	Output
	Join     string // the line of an invitation, which the person must pass on
	Password string // a guest's, with what else it needs
	Played   bool   // the invited account is one of a playground

	// These are for commands that change a partner's terms.
	Lines []planLine // in place of Notes
	Left  []planLine // what the command has not done
}

var joinLine = regexp.MustCompile(`(?m)^\s*((?:` + play.Variable + `=\S+ )?isthmus join isthmusinvite\S+)$`)

func (f *form) resultOf(out Output) *result {
	r := &result{Output: out, Played: play.Current() != nil}
	if f.drawsPassword {
		r.Password = takePassword(&r.Output)
	}
	if found := joinLine.FindStringSubmatch(r.Notes); found != nil {
		r.Join, r.Notes = found[1], joinLine.ReplaceAllString(r.Notes, "(It is at the top of this page.)")
	}
	r.Text, r.Notes = strings.Trim(r.Text, "\n"), strings.TrimSpace(r.Notes)
	return r
}

// Kinds of fields.
const (
	textField    = "text"
	fixedField   = "fixed" // the address sets it
	radioField   = "radio"
	checkField   = "check"
	filterField  = "filter"  // the place of form.Filter
	confirmField = "confirm" // the person must type its default. It is no argument
)

// field is one input of a form.
type field struct {
	Kind, Name, Label, Hint string
	Value                   string
	Default                 string
	// Needed is what the command shows in place of a missing value, such as GROUP. Empty: the field is optional.
	Needed  string
	Options []option // of radio buttons
	Suggest []string
	flag    string                      // empty: the value is an argument without a flag
	args    func(value string) []string // replaces flag; it may be nil

	Implied  bool                        // another field can supply the value, so the browser must not insist on one
	clears   bool                        // an empty value is an argument too
	known    func(typed string) []string // the names that the form takes without a question; nil: all
	oftenNew bool                        // only a name that resembles a known one is worth a question
}

type option struct{ Value, Label string }

// add adds a field with the value that the person has given, or else its default.
func (f *form) add(x field) *field {
	x.Kind, x.Value = cmp.Or(x.Kind, textField), f.values.Get(x.Name)
	if x.Kind != fixedField && x.Kind != confirmField {
		if x.Value = strings.TrimSpace(x.Value); !f.values.Has(x.Name) || (x.Value == "" && x.Kind == radioField) {
			x.Value = x.Default
		}
	}
	if len(x.Value) > 2*maxValue { // check still refuses it, and the page shows it several times
		x.Value = x.Value[:2*maxValue]
	}
	f.Fields = append(f.Fields, &x)
	return &x
}

// term adds a fixed field for something that others can change. It has the present value, so a page sends what it shows. A form that was
// sent with another value runs nothing.
func (f *form) term(x field, present string) {
	x.Kind, x.Value = fixedField, present
	f.Fields = append(f.Fields, &x)
	f.outdated = f.outdated || f.values.Get(x.Name) != present
}

// ID tells the form from others on its page.
func (f *form) ID() string { return f.Name + f.values.Get("number") }

// Args returns the arguments of the form's command.
func (f *form) Args() []string {
	var plain, flags []string
	for _, x := range f.Fields {
		switch value := cmp.Or(x.Value, x.Needed); {
		case (value == "" && !x.clears) || x.Kind == confirmField:
		case x.args != nil:
			flags = append(flags, x.args(value)...)
		case x.Kind == checkField:
			flags = append(flags, "--"+x.flag)
		case x.flag != "":
			flags = append(flags, "--"+x.flag, value)
		default:
			plain = append(plain, value)
		}
	}
	return commandLine(f.words, plain, flags)
}

// commandLine puts a command together. An argument that looks like a flag goes after --.
func commandLine(words, plain, flags []string) []string {
	if slices.ContainsFunc(plain, func(arg string) bool { return strings.HasPrefix(arg, "-") }) {
		return slices.Concat(words, flags, []string{"--"}, plain)
	}
	return slices.Concat(words, plain, flags)
}

// shownCommand returns a command as people type it into a shell.
func shownCommand(args []string) string {
	line := "isthmus"
	for _, arg := range args {
		line += " " + shell.Quote(printable.Line(arg))
	}
	return play.Pasted(line)
}

// check returns what is wrong with the values. The command checks everything else.
func (f *form) check() error {
	if f.outdated {
		return errors.New(cmp.Or(f.whyOutdated, "nothing was changed: the terms are no longer those that you saw. Read the new ones below"))
	}
	for _, x := range f.Fields {
		label := cmp.Or(x.Label, x.Name)
		switch {
		case x.Kind == confirmField:
			if x.Needed != "" && strings.TrimSpace(x.Value) != x.Default {
				return fmt.Errorf("nothing was changed: type %s to confirm", x.Default)
			}
		case x.Value == "" && x.Needed != "":
			return fmt.Errorf("fill in the field “%s”", label)
		case x.Value != "" && !x.clears && strings.Trim(x.Value, ", ") == "":
			return fmt.Errorf("the field “%s” has only commas: fill it in, or leave it empty", label)
		case x.Name == "until" && strings.Contains(x.Value, ","): // a list would name further grants
			return fmt.Errorf("the field “%s” takes one time", label)
		case len(x.Value) > maxValue:
			return fmt.Errorf("the field “%s” may have at most %d bytes", label, maxValue)
		case !utf8.ValidString(x.Value) || printable.Line(x.Value) != x.Value: // the command wouldn't be the one that the person sees
			return fmt.Errorf("the field “%s” has an invisible character: remove it, or use the command line", label)
		case x.Kind == radioField && x.Value != "" && !slices.ContainsFunc(x.Options, func(o option) bool { return o.Value == x.Value }):
			return fmt.Errorf("choose one of the options of “%s”", label)
		}
	}
	if err := f.Filter.check(); err != nil {
		return errors.New(f.inFormsWords(err.Error()))
	}
	return nil
}

// suggestions limits the names that a field suggests.
func suggestions(names []string) []string {
	size := 0
	for i, name := range names {
		if size += len(name) + len(`<option value="">`); size > maxSuggested {
			return names[:i]
		}
	}
	return names
}

// form returns a form for a page to embed. The values come in pairs.
func (v *visit) form(name string, pairs ...string) *form {
	values := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		values.Set(pair[0], pair[1])
	}
	if f := v.fill(&form{Name: name, values: values, embedded: true}); f.refusal == nil {
		return f
	}
	return nil
}

func (v *visit) fill(f *form) *form {
	describe := forms[f.Name]
	if describe == nil {
		f.refusal = v.missing("form", f.Name)
		return f
	}
	describe(v, f)
	// Browsers treat a backslash as a slash, and skip control characters.
	if back := f.values.Get("back"); strings.HasPrefix(back, "/") && !strings.HasPrefix(back, "//") && !strings.Contains(back, `\`) && printable.Line(back) == back {
		f.Back = back
	}
	return f
}

// Prints reports whether the output of the form's command is for the person to apply at a cloud.
func (f *form) Prints() bool {
	return f.Planned && slices.ContainsFunc(f.Fields, func(x *field) bool { return x.Name == "print" })
}

func (f *form) page(status int) *page {
	return cmp.Or(f.refusal, &page{Template: "form", Title: f.Title, Status: status, Still: true, Data: f})
}

func (v *visit) showForm() *page {
	f := v.fill(&form{Name: v.r.PathValue("form"), values: v.query})
	if v.r.Header.Get("Accept") == "text/plain" && f.refusal == nil { // the script asks while the person types
		return &page{file: &file{contentType: "text/plain; charset=utf-8", body: []byte(shownCommand(f.Args()))}}
	}
	return f.page(http.StatusOK)
}

func (v *visit) submitForm() *page {
	if err := v.r.ParseForm(); err != nil {
		return v.failed(fmt.Errorf("%w: read the form: %w", client.ErrInvalid, err))
	}
	f := v.fill(&form{Name: v.r.PathValue("form"), values: v.r.PostForm})
	if f.refusal != nil || v.err != nil {
		return f.page(http.StatusOK)
	}
	defer f.setAddress()
	if v.raiseDoubts(f) || v.err != nil {
		return f.page(http.StatusUnprocessableEntity)
	}
	if err := f.check(); err != nil {
		f.Fault = err.Error()
		return f.page(http.StatusUnprocessableEntity)
	}
	if f.askAboutFilter() && !f.Planned { // a plan shows what passes too
		return f.page(http.StatusOK)
	}
	return v.run(f)
}

// setAddress chooses where Back and Reload lead from a form that was sent, so that they never send it again.
func (f *form) setAddress() {
	values := maps.Clone(f.values)
	maps.DeleteFunc(values, func(name string, _ []string) bool { return name == "sure" || name == "seen" || name == "confirm" })
	if f.Address = "/do/" + f.Name + "?" + values.Encode(); f.Result != nil || len(f.Address) > 2*maxValue {
		f.Address = cmp.Or(f.Back, "/")
	}
}

// run runs the command of a form that has no faults.
func (v *visit) run(f *form) *page {
	// A command may make several calls. It finishes them even if the browser leaves, and has its own timeout.
	confirmed := &cli.Confirmed{Sums: f.confirmedPlans()}
	out, err := v.console.Run(cli.WithConfirmed(context.WithoutCancel(v.ctx), confirmed), v.person.Client, f.Args())
	if u, asks := errors.AsType[cli.Unconfirmed](err); asks {
		f.askAbout(u, out)
		return f.page(http.StatusOK)
	}
	v.console.readings.forget()
	// A command that changes terms keeps the steps that it has made. A revocation has no plan, but says what it will do before its first step.
	began := confirmed.Matched || (f.group != "" && !f.Planned && out.Notes != "")
	if err != nil && !began {
		f.Fault = f.inFormsWords(v.offerRemedy(f, out.Notes+err.Error()))
		return f.page(statusOf(err))
	}
	if f.Result = f.resultOf(out); err != nil {
		f.Result.Left = f.leftBy(err)
	}
	v.readAfterChange(f)
	return f.page(statusOf(err))
}

// statusOf returns the status of the page that shows how a command has ended.
func statusOf(err error) int {
	if err == nil {
		return http.StatusOK
	}
	for _, denied := range []error{client.ErrDenied, kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed} {
		if errors.Is(err, denied) {
			return http.StatusForbidden
		}
	}
	return http.StatusUnprocessableEntity
}

// readAfterChange reads the cluster again, for the number of waiting requests and for what a partner gets now. If that fails, the old
// reading stays: the person must see the command's output, which may hold the only copy of an invitation or a password.
func (v *visit) readAfterChange(f *form) {
	ctx, cancel := context.WithTimeout(v.r.Context(), timeout) // the command may have used up the page's time
	defer cancel()
	again := *v
	again.ctx = ctx
	again.cluster = again.readCluster()
	v.cluster = cmp.Or(again.cluster, v.cluster)
	if f.group != "" {
		again.addOutcome(f)
	}
}
