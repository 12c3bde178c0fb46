package records

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"unicode"
)

// matchesAsRegexp returns how many of the texts match.
func matchesAsRegexp(t *testing.T, pattern string, texts ...string) (matches int) {
	p, err := ParsePattern(pattern)
	want, refusal := regexp.Compile(pattern)
	if fmt.Sprint(err) != fmt.Sprint(refusal) {
		t.Fatalf("%q: %v, and in package regexp %v", pattern, err, refusal)
	} else if err != nil {
		return 0
	}
	for _, text := range texts {
		if got := p.Match([]byte(text)); got != want.MatchString(text) {
			t.Fatalf("%q in %q: %v, unlike in package regexp", pattern, text, got)
		} else if got {
			matches++
		}
	}
	return matches
}

func TestRandomPatternsMatchAsInRegexp(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	some := func(most int, parts ...string) (text string) {
		for range r.IntN(most + 1) {
			text += parts[r.IntN(len(parts))]
		}
		return text
	}
	letters := strings.Fields("a a a A A k K s 1 é É р Р σ ς Σ ß i ` @")
	const patterns, texts = 3000, 30
	matches := 0
	for range patterns {
		pattern := "(?i)" + some(3, letters...) + some(3, strings.Fields(`a k ẞ ſ İ \x{212a} \x{fffd} \x{d800} . .* + ? {2} | \b \B ^ $ (?m) (?-i) (a|k) (aa|ks|é1) |s1 * (ak)+ [ak] [^a] \d \pL \Q ( \n`)...)
		if r.IntN(5) == 0 {
			pattern = some(2, "a", `\b`, "^", "(a)", "[aA]", "ks|", "a*") + pattern
		}
		var all []string
		for range texts {
			all = append(all, some(20, letters...)+some(2, "\u212a", "ſ", "ẞ", "İ", "ı", "\ufffd", "\xff", "\xc3", "\x84", "\xe2\x84", "\n", " ")+some(30, letters[:1+r.IntN(len(letters))]...))
		}
		matches += matchesAsRegexp(t, pattern, all...)
	}
	if matches < patterns*texts/5 || matches > patterns*texts*4/5 {
		t.Errorf("%d of %d texts match", matches, patterns*texts)
	}
}

func TestEveryLetterIsFoundInEveryCase(t *testing.T) {
	for r := range unicode.MaxRune + 1 {
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			found := "-" + string(other) + "-"
			if matchesAsRegexp(t, "(?i)"+string(r)+"-", found, found+"0123456789", "-0123456789") != 2 {
				t.Errorf("%q doesn't find %q", r, other)
			}
		}
	}
}

func TestPatternsSkipToTheirBeginning(t *testing.T) {
	for pattern, want := range map[string]string{
		`(?i)order \d+`: "ORDER ,", `(?i)(ab)+c`: "ABAB overruns,ABC overruns,", `id=(?i:x)`: "ID=X,", `(?i)error|exit|a`: "ERROR,EXIT,A,", `(?i)a.*z|b`: "A overruns,AZ overruns,B overruns,",
		`order`: "", `(?i)12`: "", `(?i)a|\d\d`: "", `(?i)^a`: "", `(?i)a?`: "",
	} {
		p, err := ParsePattern(pattern)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, start := range p.prefixes {
			got += string(start.text) + map[bool]string{true: " overruns"}[start.overrun] + ","
		}
		if got != want {
			t.Errorf("%s begins with %q, not %q", pattern, got, want)
		}
	}
}

func FuzzPattern(f *testing.F) {
	f.Add(`(?i)kelvin\b`, "273 \u212aELVIN\xff")
	f.Add(`(?i)é+\Q.)`, "a long text with ÉÉ.) in it")
	f.Fuzz(func(t *testing.T, pattern, text string) {
		matchesAsRegexp(t, "(?i)"+pattern, text, pattern+text, text+strings.ToUpper(pattern))
	})
}
