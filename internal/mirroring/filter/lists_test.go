package filter_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
)

// inFiles returns a filter whose conditions name files, each with a text and then its own name.
func inFiles(t *testing.T, text string, where ...string) *mirrorpb.Filter {
	t.Helper()
	where, lists, err := filter.ReadFiles(where, func(path string) ([]byte, error) { return []byte(text + path), nil })
	if err != nil {
		t.Fatal(err)
	}
	return filter.Normalize(&mirrorpb.Filter{Format: filter.JSON, Where: where, Lists: lists})
}

func TestAListFromAFileMatchesAsOneInACondition(t *testing.T) {
	f := inFiles(t, "\ufeff7\r\n\r\n\"8\"\r\n", "c.id IN FILE 9")
	for value, want := range map[string]bool{`7`: true, `7.0`: true, `"7"`: true, `"8"`: true, `9`: true, `8`: false, `"7.0"`: false} {
		if v := source(nil).apply(filterOf(0, f), record.Content{Value: []byte(`{"c":{"id":` + value + `}}`)}); (v.Passed != nil) != want {
			t.Errorf("%s: %+v", value, v)
		}
	}
	f.Lists = nil
	if _, err := filter.New(must(filter.Parse(f)), nil, false); err == nil {
		t.Error("a filter runs without its values")
	}
}

func TestTooManyValuesAreRefusedBeforeTheyAreSent(t *testing.T) {
	var many strings.Builder
	for i := range 60_000 {
		fmt.Fprintln(&many, i)
	}
	for want, f := range map[string]*mirrorpb.Filter{
		"<nil>":       inFiles(t, many.String(), "a in file x"),
		"together":    inFiles(t, many.String(), "a in file x", "b in file y"),
		"into a file": {Where: []string{"a in " + strings.Repeat("1,", 9000) + "1"}},
	} {
		if got := fmt.Sprint(filter.CheckLists(f)); !strings.Contains(got, want) {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestValuesThatResembleAFileAreValues(t *testing.T) {
	for text, value := range map[string]string{
		`a in "not found in file system",x`:             "not found in file system",
		`a in x,"b in list 0123456789abcdef (1 value)"`: "b in list 0123456789abcdef (1 value)",
		`a="in file x"`:    "in file x",
		`a in file , link`: "file",
		`a in list ,set`:   "list",
	} {
		f := inFiles(t, "", text)
		if v := source(nil).apply(filterOf(0, f), record.Content{Value: []byte(`{"a":"` + value + `"}`)}); v.Passed == nil || len(f.GetLists()) > 0 {
			t.Errorf("%s: %v, %+v", text, f, v)
		}
	}
	if f := inFiles(t, "", `a in file "my ids"`); filter.ValuesOf(f.GetLists()[0].GetName(), f.GetLists()) != `"my ids"` {
		t.Errorf("a path in quotes: %v", f)
	}
}

func TestConditionsShareTheirList(t *testing.T) {
	var ids strings.Builder
	for i := range 5000 {
		fmt.Fprintln(&ids, i)
	}
	allocations := func(conditions int) float64 {
		var where, fields []string
		for i := range conditions {
			where, fields = append(where, fmt.Sprintf("f%d in file x", i)), append(fields, fmt.Sprintf(`"f%d":7`, i))
		}
		f, value := inFiles(t, ids.String(), where...), []byte("{"+strings.Join(fields, ",")+"}")
		return testing.AllocsPerRun(1, func() {
			if v := source(nil).apply(filterOf(0, f), record.Content{Value: value}); v.Passed == nil {
				t.Errorf("%+v", v)
			}
		})
	}
	if one, all := allocations(1), allocations(32); all > 2*one {
		t.Errorf("%.0f allocations for one condition, and %.0f for 32", one, all)
	}
}
