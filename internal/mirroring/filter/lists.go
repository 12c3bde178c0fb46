package filter

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// People write "FIELD in file PATH". That is stored as "FIELD in list NAME", and the values are beside the conditions. So a filter stays short
// wherever it is shown. Earlier versions refuse both forms, because a value with a space needs quotes. The words are plain values after
// a quote, and in "kind in file , link".
var (
	inFile = lazyregexp.New(`^([^=<>"]+?)\s+(?i:in\s+file)\s+([^=<>,\s][^=<>]*)$`)
	inList = lazyregexp.New(`^([^=<>"]+?) in list ([0-9a-f]{16} \([0-9,]+ values?\))$`)
)

// MaxListFile bounds a file of values. It has room for UTF-16.
const MaxListFile = 3 * mirroring.MaxListBytes

func listName(values string) string {
	n, digest := int64(strings.Count(values, "\n")+1), sha256.Sum256([]byte(values))
	if n == 1 {
		return fmt.Sprintf("%x (1 value)", digest[:8])
	}
	return fmt.Sprintf("%x (%s values)", digest[:8], humanize.Comma(n))
}

// NewList reads a file that has one value in each line.
func NewList(file []byte) (*mirrorpb.List, error) {
	text, err := userfile.Text(file)
	if err != nil {
		return nil, err
	}
	values, err := field.ReadList(string(text), mirroring.MaxListValues)
	if err == nil && len(values) > mirroring.MaxListBytes {
		err = fmt.Errorf("its values have more than %d MiB, which is the limit", mirroring.MaxListBytes>>20)
	}
	if err != nil {
		return nil, err
	}
	return &mirrorpb.List{Name: listName(values), Values: values}, nil
}

// ReadFiles returns conditions in which lists have taken the place of files, and those lists.
func ReadFiles(where []string, read func(path string) ([]byte, error)) (conditions []string, lists []*mirrorpb.List, _ error) {
	for _, text := range where {
		if parts := inFile.FindStringSubmatch(strings.TrimSpace(text)); parts != nil {
			path := strings.Trim(parts[2], `"`)
			file, err := read(path)
			if err != nil {
				return nil, nil, err
			}
			list, err := NewList(file)
			if err != nil {
				return nil, nil, fmt.Errorf("%s: %w", path, err)
			}
			text, lists = parts[1]+" in list "+list.GetName(), append(lists, list)
		}
		conditions = append(conditions, text)
	}
	return conditions, lists, nil
}

// NamedLists returns the lists that some conditions name, with the values that known has for them.
func NamedLists(where []string, known ...*mirrorpb.List) (lists []*mirrorpb.List) {
	var names []string
	for _, text := range where {
		if parts := inList.FindStringSubmatch(text); parts != nil {
			names = append(names, parts[2])
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		lists = append(lists, &mirrorpb.List{Name: name, Values: ValuesOf(name, known)})
	}
	return lists
}

// ValuesOf returns the values of the list with a name, or "".
func ValuesOf(name string, lists []*mirrorpb.List) string {
	for _, l := range lists {
		if l.GetName() == name && l.GetValues() != "" {
			return l.GetValues()
		}
	}
	return ""
}

// FillLists gives a filter, which may be nil, exactly the lists that it names. It takes the values that it lacks from known.
func FillLists(f *mirrorpb.Filter, known []*mirrorpb.List) {
	if f != nil {
		f.Lists = NamedLists(f.GetWhere(), slices.Concat(f.GetLists(), known)...)
	}
}

// checkCounts refuses a filter with too many conditions or lists.
func checkCounts(f *mirrorpb.Filter) error {
	if max(len(f.GetWhere()), len(f.GetLists())) > maxConditions {
		return fmt.Errorf("where: a filter has at most %d conditions, and 'FIELD in A,B' counts as one", maxConditions)
	}
	return nil
}

// CheckSize refuses a filter whose conditions are too many or too long to look at. It parses nothing.
func CheckSize(f *mirrorpb.Filter) error {
	if err := checkCounts(f); err != nil {
		return err
	}
	if len(strings.Join(f.GetWhere(), "")) > mirroring.MaxFilterBytes {
		return fmt.Errorf("where: the conditions have more than %d KiB: put the values into a file, one in each line, and write 'FIELD in file ids.txt'",
			mirroring.MaxFilterBytes>>10)
	}
	return nil
}

// CheckLists refuses a filter with too many values, and one that lacks those of a list or has others than the name stands for.
func CheckLists(f *mirrorpb.Filter) error {
	if err := CheckSize(f); err != nil {
		return err
	}
	if values, bytes := mirroring.ListSize(f); values > mirroring.MaxListValues || bytes > mirroring.MaxListBytes {
		return fmt.Errorf("where: the lists have more than %d values or %d MiB together, which is the limit", mirroring.MaxListValues, mirroring.MaxListBytes>>20)
	}
	for _, l := range NamedLists(f.GetWhere(), f.GetLists()...) {
		if l.GetValues() == "" {
			return fmt.Errorf("where: the mirror doesn't have the list %s: name its file, as in 'FIELD in file ids.txt'", l.GetName())
		}
		if listName(l.GetValues()) != l.GetName() {
			return fmt.Errorf("where: the values of the list %s have changed: put them into a file, and name it as in 'FIELD in file ids.txt'", l.GetName())
		}
	}
	return nil
}

// parsedLists has a filter's lists by their names. Its conditions share them, because the limits count each list once.
type parsedLists map[string]field.List

func parseLists(f *mirrorpb.Filter) parsedLists {
	all := parsedLists{}
	for _, l := range NamedLists(f.GetWhere(), f.GetLists()...) {
		all[l.GetName()] = field.NewList(l.GetName(), l.GetValues())
	}
	return all
}

// ParseCondition reads an entry of where, without the values of its list.
func ParseCondition(text string) (field.Condition, error) {
	return parseLists(&mirrorpb.Filter{Where: []string{text}}).condition(text)
}

func (all parsedLists) condition(text string) (field.Condition, error) {
	if parts := inList.FindStringSubmatch(text); parts != nil {
		return field.InList(parts[1], all[parts[2]])
	}
	if inFile.MatchString(text) { // the console must not read the files of its machine
		return field.Condition{}, errors.New("only the command line and isthmus apply read values from a file")
	}
	return field.ParseCondition(text)
}
