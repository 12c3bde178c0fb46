package filter

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// The formats of values.
const (
	JSON     = "json"
	Registry = "registry" // Avro, Protobuf or JSON, each with the id of its schema
)

// maxConditions bounds the work for each record.
const maxConditions = 32

// Part is the key, a header, or a field of the value.
type Part struct {
	Key    bool
	Header string     // * stands for all
	Path   field.Path // of a field
}

const headerPrefix = "@header."

// parsePart takes other names with an @ for fields, such as @timestamp. A field with the name @key is written .@key.
func parsePart(text string) (p Part, err error) {
	switch lower := strings.ToLower(text); {
	case lower == "@key":
		p.Key = true
	case len(text) > len(headerPrefix) && strings.EqualFold(text[:len(headerPrefix)], headerPrefix):
		p.Header = text[len(headerPrefix):]
	case lower == "@value", lower == "@header", lower == "@headers", lower == headerPrefix, strings.HasPrefix(lower, "@headers."),
		strings.HasPrefix(lower, "@key."), strings.HasPrefix(lower, "@value."):
		err = fmt.Errorf("%s is no part of a record: write @key, @header.NAME, a field such as customer.id, or * for all fields", text)
	default:
		p.Path, err = field.ParsePath(text)
	}
	return p, err
}

func (p Part) equal(other Part) bool {
	return p.Key == other.Key && p.Header == other.Header && slices.Equal(p.Path, other.Path)
}

type condition struct {
	field.Condition
	about  Part
	text   string // as it was written
	id     string // equal for equal paths
	misfit error
	bit    uint64 // for its place among the watched paths
}

// Rules are the parsed form of a filter. They don't change. The nil Rules let everything pass.
type Rules struct {
	format     string
	conditions []condition // those about the value come last
	selects    bool        // or else whole records pass
	value      field.Selection
	headers    field.Selection
	key        *field.Selection
	hashes     bool
	coversHash bool // see CoversHash
	watched    []watched
	bits       [keptPath + 1]uint64 // of watched, by kind
	exclusions []string             // entries of keep that were probably meant to remove a field
	envelope   *envelope            // nil: values are plain records. Otherwise conditions and value are about a row
}

// Normalize returns a filter as it is stored, from what people have typed. It is nil if it would let everything pass.
func Normalize(typed *mirrorpb.Filter) *mirrorpb.Filter {
	clean := func(texts []string) (out []string) {
		for _, text := range texts {
			if text = strings.TrimSpace(text); !slices.Contains(out, text) {
				out = append(out, text)
			}
		}
		return out
	}
	f := &mirrorpb.Filter{Format: strings.ToLower(strings.TrimSpace(typed.GetFormat())), Where: clean(typed.GetWhere()), Keep: clean(typed.GetKeep()), Hash: clean(typed.GetHash())}
	FillLists(f, typed.GetLists())
	if f.Envelope = strings.ToLower(strings.TrimSpace(typed.GetEnvelope())); f.GetEnvelope() == NoEnvelope {
		f.Envelope = ""
	}
	if f.GetEnvelope() != "" && len(f.GetWhere()) > 0 && len(f.GetKeep())+len(f.GetHash()) == 0 { // a change is always written anew
		f.Keep = []string{"*", "@key", headerPrefix + "*"}
	}
	if f.GetFormat() == "avro" || f.GetFormat() == "protobuf" {
		f.Format = Registry
	}
	if len(f.GetHash()) > 0 {
		f.SecretFingerprint = strings.ToLower(strings.TrimSpace(typed.GetSecretFingerprint()))
	}
	if len(f.GetWhere())+len(f.GetKeep())+len(f.GetHash()) == 0 {
		return nil
	}
	return f
}

// ErrNoFormat refuses a filter that looks into values, and doesn't say how to read them.
var ErrNoFormat = errors.New("format: say how the values are written: json, or registry for Avro, Protobuf or JSON with the id of a schema")

// Parse checks a filter. It returns nil for nil. An error begins with the name of the setting.
func Parse(f *mirrorpb.Filter) (*Rules, error) {
	if f == nil {
		return nil, nil
	}
	r := &Rules{format: f.GetFormat(), selects: len(f.GetKeep())+len(f.GetHash()) > 0, hashes: len(f.GetHash()) > 0}
	switch {
	case len(f.ProtoReflect().GetUnknown()) > 0:
		return nil, errors.New("filter: it has settings of a newer version: upgrade")
	case r.format == "glue":
		return nil, errors.New("format: filters can't read records of Glue's registry")
	case r.format != "" && r.format != JSON && r.format != Registry:
		return nil, fmt.Errorf("format: %.40q is neither json nor registry", r.format)
	case f.GetEnvelope() != "" && f.GetEnvelope() != Debezium && f.GetEnvelope() != DebeziumFull:
		return nil, fmt.Errorf("envelope: %.40q is none of %s, %s and %s", f.GetEnvelope(), Debezium, DebeziumFull, NoEnvelope)
	case f.GetEnvelope() != "" && !r.selects:
		return nil, errors.New("envelope: it needs keep or hash")
	case len(f.GetWhere()) == 0 && !r.selects:
		return nil, errors.New("filter: it needs where, keep or hash")
	}
	if err := checkCounts(f); err != nil {
		return nil, err
	}
	lists := parseLists(f)
	for _, text := range f.GetWhere() {
		if err := r.addCondition(text, lists); err != nil {
			return nil, fmt.Errorf("where: %w", err)
		}
	}
	slices.SortStableFunc(r.conditions, func(a, b condition) int { return min(len(a.about.Path), 1) - min(len(b.about.Path), 1) })
	for _, text := range f.GetKeep() {
		if err := r.addPart(text, field.Keep); err != nil {
			return nil, fmt.Errorf("keep: %w", err)
		}
	}
	for _, text := range f.GetHash() {
		if err := r.addPart(text, field.Hash); err != nil {
			return nil, fmt.Errorf("hash: %w", err)
		}
	}
	r.coversHash = CoversHash(f)
	r.watchParts(f)
	r.exclusions = exclusionsIn(f.GetKeep())
	if f.GetEnvelope() != "" {
		if err := r.addEnvelope(f.GetEnvelope() == DebeziumFull); err != nil {
			return nil, err
		}
	}
	if r.format == "" && r.ReadsValues() {
		return nil, ErrNoFormat
	}
	return r, nil
}

func (r *Rules) addCondition(text string, lists parsedLists) (err error) {
	c := condition{text: text}
	if c.Condition, err = lists.condition(text); err != nil {
		return err
	}
	if c.about, err = parsePart(c.Field); err != nil {
		return err
	}
	if c.about.Header == "*" {
		return fmt.Errorf("%s names several headers, and a condition is about one", c.Field)
	}
	c.id, c.misfit = c.about.Path.String(), field.Unreadable(c.Field+" has another type than its condition expects")
	c.bit = r.watch(watched{kind: inCondition, text: c.Field, path: c.about.Path, numeric: c.Numeric()})
	r.conditions = append(r.conditions, c)
	return c.Unambiguous()
}

var withoutLists = strings.NewReplacer("[]", "", "[*]", "")

// ParseSelected reads an entry of keep or hash. Paths go through lists by themselves, so items[].sku is items.sku.
func ParseSelected(text string) (Part, error) {
	p, err := parsePart(withoutLists.Replace(text))
	if len(p.Path) > 0 && strings.Contains(text, "[") && strings.Count(text, "[") != strings.Count(text, "[]")+strings.Count(text, "[*]") {
		err = fmt.Errorf("%s names a position in a list, but a path stands for all items: write it as in items.sku", text)
	}
	return p, err
}

// withoutStar returns the path above a final *.
func withoutStar(p field.Path) field.Path {
	if endsInStar(p) {
		return p[:len(p)-1]
	}
	return p
}

func endsInStar(p field.Path) bool { return len(p) > 0 && p[len(p)-1] == "*" }

// maxLevels limits a path to keep or hash. The memory for a path grows with the square of its levels.
const maxLevels = 200

func (r *Rules) addPart(text string, action field.Action) error {
	switch p, err := ParseSelected(text); {
	case err != nil:
		return err
	case len(p.Path) > maxLevels:
		return fmt.Errorf("%.40s... has more than %d levels", text, maxLevels)
	case p.Header != "":
		return r.headers.Add(field.Path{p.Header}, action)
	case !p.Key:
		return r.value.Add(p.Path, action)
	case r.key != nil && r.key.Action != action:
		return errors.New("@key is to be kept and to be hashed: choose one")
	}
	r.key = &field.Selection{Action: action, Path: "@key"}
	return nil
}

// ReadsValues reports whether the rules need their format.
func (r *Rules) ReadsValues() bool {
	return r != nil && (r.selects || slices.ContainsFunc(r.conditions, condition.onValue))
}

// Whole reports whether the records that pass are unchanged.
func (r *Rules) Whole() bool { return r == nil || !r.selects }

// Hashes reports whether the rules need a secret.
func (r *Rules) Hashes() bool { return r != nil && r.hashes }

var everything = &field.Selection{Rest: true}

// Of returns what passes of a part, or nil if it is dropped.
func (r *Rules) Of(p Part) *field.Selection {
	switch {
	case r.Whole():
		return everything
	case p.Key:
		return r.key
	case p.Header != "":
		return r.headers.Of(p.Header)
	}
	return r.value.At(p.Path)
}

// Written returns what passes of a value as a whole, with its envelope.
func (r *Rules) Written() *field.Selection {
	if r != nil && r.envelope != nil {
		return r.envelope.selections[change{before: true, after: true}]
	}
	return r.Of(Part{})
}

// NeedsProof reports whether an old row passes only if the filter can prove that it is real.
func (r *Rules) NeedsProof() bool {
	return r != nil && r.envelope != nil && !r.envelope.full && slices.ContainsFunc(r.conditions, condition.onValue)
}

func (c condition) onValue() bool { return len(c.about.Path) > 0 }

// Shows reports whether readers get a part as it is.
func (r *Rules) Shows(p Part) bool {
	s := r.Of(Part{Key: p.Key, Header: p.Header})
	for i := 0; s != nil && i < len(p.Path); i++ {
		// A number that isn't named may be a position in a list, whose items have the list's own selection.
		if _, number := field.Index(p.Path[i]); !number || s.Fields[p.Path[i]] != nil || !s.Rest {
			s = s.Of(p.Path[i])
		}
	}
	return s != nil && (s.Action == field.Keep || s.Whole())
}

// Paths returns the paths that the rules have in a value. For an envelope, they are those in the old and in the new row.
func (r *Rules) Paths(p field.Path) []field.Path {
	if r.envelope == nil {
		return []field.Path{p}
	}
	var all []field.Path
	for _, at := range r.envelope.layouts[plain:] {
		all = append(all, slices.Concat(at.before.at.about.Path, p), slices.Concat(at.after.at.about.Path, p))
	}
	return all
}

// Conditions yields the parts that the conditions are about, each with its name as it was written.
func (r *Rules) Conditions(yield func(string, Part) bool) {
	for _, c := range r.conditions {
		if !yield(c.Field, c.about) {
			return
		}
	}
}

// SuitCompaction says why the rules would leave a compacted mirror wrong.
func (r *Rules) SuitCompaction() error {
	if r.Of(Part{Key: true}) == nil {
		return errors.New("the source is compacted, so its records need their keys: add @key to keep or hash")
	}
	return nil
}

func (r *Rules) implies(wider condition) bool {
	return r != nil && slices.ContainsFunc(r.conditions, func(c condition) bool { return c.narrows(wider) })
}

func (c condition) narrows(wider condition) bool {
	return c.about.equal(wider.about) && c.Implies(wider.Condition)
}

// Within says how the rules tell readers more than a limit would. Further conditions must be about parts that the limit shows, or readers
// could learn a hidden field from the records that pass.
func (r *Rules) Within(limit *Rules) error { return r.within(limit, true) }

// ShowsMore reports whether a record that has passed the rules may have a part that a limit would have withheld.
func (r *Rules) ShowsMore(limit *Rules) bool { return r.within(limit, false) != nil }

func (r *Rules) within(limit *Rules, conditionsTell bool) error {
	switch {
	case limit == nil:
		return nil
	case r == nil:
		return errors.New("it has no filter")
	case r.format != limit.format && limit.format != "":
		return fmt.Errorf("its format is not %s", limit.format)
	case (r.envelope == nil) != (limit.envelope == nil) && limit.ReadsValues():
		return errors.New("it has another envelope, so its paths name other fields")
	case limit.NeedsProof() && r.envelope.full:
		return errors.New("it believes that the database logs whole old rows. If the database doesn't, readers get the keys of other rows")
	case r.Whole() && !limit.Whole():
		return errors.New("it lets whole records pass")
	}
	for _, c := range limit.conditions {
		inRange := func(own condition) bool { return own.about.equal(c.about) && own.InRangeOf(c.Condition) }
		if !r.implies(c) && (conditionsTell || !slices.ContainsFunc(r.conditions, inRange)) { // a tighter bound tells more of a hidden field
			return fmt.Errorf("it lacks the condition on %s, or has a looser one", c.Field)
		}
	}
	for _, c := range r.conditions {
		if conditionsTell && !limit.Shows(c.about) && !slices.ContainsFunc(limit.conditions, c.narrows) {
			return fmt.Errorf("its condition on %s would tell readers about that part", c.Field)
		}
	}
	if limit.Whole() {
		return nil
	}
	if path, found := r.value.Beyond(&limit.value); found {
		return fmt.Errorf("it shows more of %s, and perhaps of other fields", path)
	}
	if name, found := r.headers.Beyond(&limit.headers); found {
		return fmt.Errorf("it shows more of %s%s", headerPrefix, name)
	}
	if _, found := r.key.Beyond(limit.key); found {
		return errors.New("it shows more of @key")
	}
	return nil
}
