// The race detector allocates too.
//go:build !race

package console

import (
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// What a request may cost beyond the same one with ordinary values, in bytes.
const (
	memoryPerByte, memoryBase = 128, 1 << 20
	answerPerByte, answerBase = 8, 16 << 10
)

var inputs = regexp.MustCompile(`<(?:input|textarea) [^>]*name="([^"]+)"`)

// TestI10EveryFormHasABoundedCost fills each field of each form to the limit of a request, and repeats equal and different fields in forms
// and pages. Whatever they send, the control plane gets one command, of a bounded size.
func TestI10EveryFormHasABoundedCost(t *testing.T) {
	s := newSite(t)
	rows := slices.Sorted(maps.Keys(changes))
	for name := range forms {
		if !slices.ContainsFunc(rows, func(address string) bool { return strings.HasPrefix(address, "/do/"+name+"?") }) {
			t.Errorf("the form %s has no row in changes", name)
		}
	}
	for _, address := range slices.Concat(rows, pages) {
		_, body := s.get("admin", address)
		path, query, _ := strings.Cut(address, "?")
		names, senders := [][]string{{"q", "name", "after", "order", "share"}, {"q"}}, []func(string, string) (int, string){s.get}
		if values, _ := url.ParseQuery(query); changes[address] != "" {
			names, senders = [][]string{{"back"}}, append(senders, s.post)
			for name := range values {
				names = append(names, []string{name})
			}
			for _, found := range inputs.FindAllStringSubmatch(body, -1) {
				if !strings.HasPrefix(found[1], "grant.") {
					names = append(names, found[1:])
				}
			}
		}
		for _, send := range senders {
			measure := func(query string) (memory, answer int) {
				s.get("admin", "/do/none") // reads the cluster again after a change
				var before, after runtime.MemStats
				s.ran = nil
				runtime.ReadMemStats(&before)
				_, body := send("admin", path+"?"+query)
				runtime.ReadMemStats(&after)
				return int(after.TotalAlloc - before.TotalAlloc), len(body)
			}
			usualMemory, usualAnswer := measure(query)
			for what, full := range fillings(query, names) {
				memory, answer := measure(full)
				if memory > usualMemory+memoryPerByte*len(full)+memoryBase || answer > usualAnswer+answerPerByte*len(full)+answerBase {
					t.Errorf("%.30s, %s: %d KiB cost %d KiB more memory, and %d KiB more in the answer", path, what, len(full)>>10, (memory-usualMemory)>>10, (answer-usualAnswer)>>10)
				}
				if len(s.ran) > 1 || len(fmt.Sprint(s.ran)) > maxFormBytes {
					t.Errorf("%.30s, %s: ran %.200q", path, what, s.ran)
				}
			}
		}
	}
}

// fillings returns queries that are almost as long as a form may be. The first value of a name counts.
func fillings(query string, long [][]string) map[string]string {
	const size = maxFormBytes - 4<<10
	var different strings.Builder
	for i := 0; different.Len() < size; i++ {
		fmt.Fprintf(&different, "&grant.%d=end", i)
	}
	all := map[string]string{"different fields": query + different.String(), "equal fields": query + strings.Repeat("&grant.0=end", size/12)}
	for _, names := range long {
		full := query
		for _, name := range names {
			full = url.QueryEscape(name) + "=" + strings.Repeat("/',+", size/4/len(names)) + "&" + full // quotes grow when they are escaped
		}
		all[fmt.Sprint("long ", names)] = full
	}
	return all
}
