package console

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	rules "github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// maxFilter is the maximum size of a filter's fields, and of its conditions, in bytes.
const maxFilter = 8 << 10

// filterForm is the part of a form that says what passes a mirror. A check box and the text input beside it have the same name, so a tick
// for which the form has no row any more shows up as text.
type filterForm struct {
	Optional, On bool
	Topic        string
	Reloads      bool // the person can type another topic
	Rows         []tick
	Unlisted     int    // fields of the schema without a row
	Keep, Hash   string // what no row has
	Drop         string // with Rest: a request for the other fields, until it has become ticks
	Rest         bool
	Where        string
	Format       string
	Envelope     string
	Whole        bool
	Passes       []string // what the person is asked to confirm; nil: nothing yet
	Seen         string   // the answer that accepts this command, and no other

	keep, hash, where []string
	trims             string   // how many records of the mirror the command deletes; empty: none
	notes             []string // about the fields that Drop and Rest have chosen
	fault             error    // why they could choose none
	answered          bool     // the page that was sent asked to confirm a filter
}

// offerFilter adds a filter for the records of a topic, and reports whether the person wants one. Any sign of that counts, because
// ignoring it would let everything pass.
func (v *visit) offerFilter(f *form, topic string, reloads bool) bool {
	p := &filterForm{
		Optional: true, Topic: topic, Reloads: reloads, Whole: f.values.Get("whole") != "", Format: f.values.Get("format"), Envelope: f.values.Get("envelope"),
		keep: split(f.values["keep"], ","), hash: split(f.values["hash"], ","), where: split(f.values["where"], "\n"),
		answered: f.values.Get("seen") != "", Drop: strings.Join(split(f.values["drop"], ","), ", "), Rest: f.values.Get("rest") != "",
	}
	p.On = f.values.Get("filter") != "" || p.Whole || p.asksForRest() || p.Envelope != "" || len(p.keep)+len(p.hash)+len(p.where) > 0
	p.Rows = []tick{{Path: "@key", Type: "the record's key"}}
	var t *controlpb.TopicSchemas
	if _, ok := v.entryOf(topic); ok {
		if t = v.schemasOf(topic, true); len(t.GetFields()) > 0 {
			if p.Envelope == "" { // the schema lists an envelope's fields, and the filter names a row's columns
				rows, unlisted := ticksOf(t)
				p.Rows, p.Unlisted = append(p.Rows, rows...), unlisted
			}
			if p.Format == "" || (f.values.Has("listed") && f.values.Get("listed") != topic) { // the choice was for another topic
				p.Format = rules.Registry
			}
		}
	}
	if p.asksForRest() || rules.CoversHash(p.chosen()) {
		p.fault = p.expand(t)
	}
	if f.Planned {
		p.keep, p.hash = p.inOrderOfForm(p.keep), p.inOrderOfForm(p.hash)
	}
	keep, hash := slices.Clone(p.keep), slices.Clone(p.hash)
	for i := range p.Rows {
		row := &p.Rows[i]
		row.Keep, row.Hash = take(&keep, row.Path), !row.Open && take(&hash, row.Path)
	}
	p.Keep, p.Hash, p.Where, p.Format = strings.Join(keep, ", "), strings.Join(hash, ", "), strings.Join(p.where, "\n"), cmp.Or(p.Format, rules.JSON)
	f.Filter = p
	f.Fields = append(f.Fields, &field{Kind: filterField, Name: "filter", Value: classIf(p.On, "on"), args: p.args})
	return p.On
}

func (p *filterForm) asksForRest() bool { return p.Rest || p.Drop != "" }

// expand turns a request for the rest, or a * that covers a hash, into ticks and names. The person then confirms a list, and the command
// has just that list.
func (p *filterForm) expand(t *controlpb.TopicSchemas) error {
	if p.Whole {
		return errors.New("choose either fields or “Keep whole records”")
	}
	leaves, err := rules.LeavesOfSchema(t.GetFields())
	if err != nil {
		return err
	}
	rest, asked := rules.Rest{Drop: split([]string{p.Drop}, ","), Covering: !p.asksForRest()}, &mirrorpb.Filter{Envelope: p.Envelope, Keep: p.keep, Hash: p.hash}
	if !rest.Covering {
		asked.Keep = rules.WithStar(p.keep, p.Rest)
	}
	if len(leaves) == 0 && rest.NeedsLeaves(asked) {
		return errors.New("the topic has no schema, and the console reads no records: name the fields to keep, or run the command below in a terminal")
	}
	listed, notes, err := rest.Expand(asked, leaves)
	if err != nil {
		return err
	}
	p.keep, p.hash, p.notes, p.Drop, p.Rest = p.inOrderOfForm(listed.GetKeep()), p.inOrderOfForm(listed.GetHash()), notes, "", false
	return nil
}

// inOrderOfForm sorts paths as the browser will send them. Another order would be another command, which needs another answer.
func (p *filterForm) inOrderOfForm(paths []string) (sorted []string) {
	for _, row := range p.Rows {
		if take(&paths, row.Path) {
			sorted = append(sorted, row.Path)
		}
	}
	return append(sorted, paths...)
}

// split returns the different items in some lists.
func split(lists []string, separator string) (items []string) {
	seen := map[string]bool{"": true}
	for item := range strings.SplitSeq(strings.Join(lists, separator), separator) {
		if item = strings.TrimSpace(item); !seen[item] {
			seen[item], items = true, append(items, item)
		}
	}
	return items
}

// take removes an item from a list, and reports whether it was there.
func take(list *[]string, item string) bool {
	i := slices.Index(*list, item)
	if i >= 0 {
		*list = slices.Delete(*list, i, i+1)
	}
	return i >= 0
}

func (p *filterForm) selects() bool { return len(p.keep)+len(p.hash) > 0 }

func (p *filterForm) chosen() *mirrorpb.Filter {
	return rules.Normalize(&mirrorpb.Filter{Format: p.Format, Envelope: p.Envelope, Where: p.where, Keep: p.keep, Hash: p.hash})
}

// passesAll reports whether the person wants a mirror to lose its filter.
func (p *filterForm) passesAll() bool { return p.Whole && !p.Optional && p.chosen() == nil }

func (p *filterForm) args(string) []string {
	if p.passesAll() {
		return nil
	}
	args := []string{"--format", p.Format}
	if p.Envelope != "" {
		args = append(args, "--envelope", p.Envelope)
	}
	for _, condition := range p.where {
		args = append(args, "--where", condition)
	}
	if len(p.keep) > 0 {
		args = append(args, "--keep", strings.Join(p.keep, ","))
	} else if !p.selects() && !p.asksForRest() && (!p.Whole || len(p.where) == 0) {
		args = append(args, "--keep", "FIELDS") // people copy the command of an unfinished form
	}
	if len(p.hash) > 0 {
		args = append(args, "--hash", strings.Join(p.hash, ","))
	}
	if p.Drop != "" { // the form can't run this command, but people can copy it
		args = append(args, "--drop", strings.Join(split([]string{p.Drop}, ","), ","))
	}
	if p.Rest {
		args = append(args, "--keep-rest")
	}
	return args
}

// pairs returns the values for a link to the form.
func (p *filterForm) pairs() []string {
	if p == nil || !p.On {
		return nil
	}
	return []string{
		"keep", strings.Join(p.keep, ","), "hash", strings.Join(p.hash, ","), "where", p.Where, "format", p.Format, "envelope", p.Envelope,
		"whole", classIf(p.Whole, "on"), "drop", p.Drop, "rest", classIf(p.Rest, "on"),
	}
}

func (p *filterForm) check() error {
	if p != nil && p.answered && !p.On {
		return errors.New("nothing was changed: you have removed the filter, so everything would pass. If you mean that, send the form again")
	}
	if p == nil || !p.On {
		return nil
	}
	names, conditions := strings.Join(slices.Concat(p.keep, p.hash), ","), strings.Join(p.where, " ")
	switch all := names + conditions; {
	case p.fault != nil:
		return fmt.Errorf("nothing was changed: %w", p.fault)
	case max(len(names), len(conditions)) > maxFilter:
		return fmt.Errorf("the filter's fields, and its conditions, may have at most %d bytes: use the command line", maxFilter)
	case printable.Line(all) != all || strings.ToValidUTF8(all, "") != all:
		return errors.New("the filter has an invisible character: remove it, or use the command line")
	case p.Whole && p.selects():
		return errors.New("nothing was changed: choose either fields or “Keep whole records”")
	case !p.Whole && !p.selects():
		return errors.New("nothing was changed: tick or name the fields that pass, or tick “Keep whole records”")
	case p.Whole && len(p.where) == 0 && p.Optional:
		return errors.New("nothing was changed: whole records without a condition are the whole topic. Write a condition, or untick the filter")
	}
	_, err := rules.Parse(p.chosen())
	return err
}

// askAboutFilter reports whether the person has yet to confirm what passes.
func (f *form) askAboutFilter() bool {
	p := f.Filter
	if p == nil || !p.On {
		return false
	}
	p.Passes, p.Seen = p.describe(), sumOf(fmt.Sprintf("%q", f.Args()))
	for _, text := range p.notes {
		p.Passes = append(p.Passes, sentence(text))
	}
	if p.trims != "" {
		p.Passes = append(p.Passes, "All records that the mirror had before are deleted: "+p.trims+" so far.")
	}
	return f.values.Get("seen") != p.Seen
}

// describe says what passes, without shortening anything.
func (p *filterForm) describe() []string {
	lines := []string{"All records pass."}
	if len(p.where) > 0 {
		lines[0] = "Only records pass for which this holds: " + strings.Join(p.where, ", and ")
	}
	if p.Envelope != "" {
		deletes := "If Debezium may have made up the old row of a delete, readers get a tombstone for it, provided that the key passes."
		if strings.EqualFold(strings.TrimSpace(p.Envelope), rules.DebeziumFull) {
			deletes = "You say that the table has REPLICA IDENTITY FULL. If it doesn't, readers may get the keys of other rows."
		}
		lines = append(lines, "Records are changes from Debezium. The names are those of columns, and a row that leaves the conditions becomes a delete.", deletes)
	}
	if !p.selects() {
		return append(lines, "They pass whole: all fields, the key and the headers, also those that are added later.")
	}
	var kept []string
	for _, name := range p.keep {
		kept = append(kept, name+classIf(strings.HasSuffix(strings.TrimRight(name, "[]"), "*"), " (all of it, also what is added later)"))
	}
	if len(kept) > 0 {
		lines = append(lines, "Kept: "+strings.Join(kept, ", "))
	}
	if len(p.hash) > 0 {
		lines = append(lines, "Hashed: "+strings.Join(p.hash, ", "))
	}
	return append(lines, "All else is dropped. Records that don't fit the format "+p.Format+" are withheld.")
}
