package filter

import (
	"fmt"
	"regexp"
	"testing"
)

// The results are for a key that the mirror has, doesn't have, and may have. Each is what passes, or else how the record is counted.
func TestADeletePassesIfTheMirrorHasItsKey(t *testing.T) {
	const (
		shown, hashed, dropped = "where tenant=acme; keep id,@key", "where tenant=acme; keep id; hash @key", "where tenant=acme; keep id"
		unproven               = `k|{"op":"d","before":{"id":1,"tenant":"acme"},"after":null}`
		leaves                 = `k|{"op":"u","before":null,"after":{"id":1,"tenant":"other"}}`
	)
	digest := regexp.MustCompile(`[0-9a-f]{32}`)
	for _, c := range []struct {
		settings            string
		envelope, compacted bool
		in, want            string
	}{
		{shown, false, false, `k|-|h=SECRET`, "[k|- failed withheld]"},
		{hashed, false, false, `k|-`, "[#|- failed #|-]"},
		{dropped, false, false, `k|-`, "[withheld withheld withheld]"},
		{shown, false, false, `-|-`, "[failed failed failed]"},
		{shown, false, false, `k|{"tenant":"other"}`, "[failed failed failed]"},
		{shown, false, false, `k|{`, "[unreadable unreadable unreadable]"},
		{shown + "; where @key!=k", false, false, `k|-`, "[failed failed failed]"},
		{"where @key=k", false, false, `k|-`, "[k|- k|- k|-]"},
		{"where @header.h=a", false, false, `k|-|h=a`, "[k|-|h=a k|-|h=a k|-|h=a]"},
		{"where @header.h=a", false, false, `k|-`, "[k|- failed withheld]"},
		{"where @header.h=a; hash @key", false, false, `k|-|h=b`, "[#|- failed failed]"},

		{shown, false, true, `k|{"tenant":"other"}`, "[k|- failed withheld]"},
		{hashed, false, true, `k|{"tenant":"other"}`, "[#|- failed #|-]"},
		{shown, false, true, `k|{`, "[k|- unreadable unreadable]"},
		{"keep id,@key", false, true, `k|{`, "[k|- k|- k|-]"},

		{shown, true, false, unproven, "[k|- failed unreadable]"},
		{shown, true, false, leaves, "[k|- failed unreadable]"},
		{hashed, true, false, unproven, "[#|- failed #|-]"},
		{dropped, true, false, unproven, "[unreadable unreadable unreadable]"},
		{hashed, true, false, `k|-`, "[#|- failed failed]"},
		{dropped, true, false, `k|-`, "[failed failed failed]"},
		{shown, true, true, `k|-`, "[k|- failed withheld]"},
	} {
		rules := rulesOf(t, c.settings)
		if c.envelope {
			if err := rules.addEnvelope(false); err != nil {
				t.Fatal(err)
			}
		}
		f, err := New(rules, secret.Key("s", 1), c.compacted)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, key := range []Holding{Held, NotHeld, MaybeHeld} {
			r := NewReader(Schemas{})
			r.Reset(content(c.in))
			v, err := r.Apply(f)
			if err != nil || (v.Tombstone != nil && (v.Passed != nil || !rules.NeedsKeys())) {
				t.Fatalf("%+v: %+v, %v", c, v, err)
			}
			if v.Tombstone != nil {
				f.Decide(&v, key)
			}
			result := map[outcome]string{failed: "failed", deleted: "withheld", uncounted: "unreadable"}[v.outcome]
			if v.Passed != nil {
				result = digest.ReplaceAllString(describe(v.Passed), "#")
			}
			got = append(got, result)
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
