package lint

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	maxFirstWords = 13_000 // of the ten first pages together
	maxGuideWords = 2_500
)

// TestTheManualHasAWayIn: the index lists every guide and reference page, and a reader can finish its first pages in an afternoon.
func TestTheManualHasAWayIn(t *testing.T) {
	docs := filepath.Join(repositoryRoot, "docs")
	index, err := os.ReadFile(filepath.Join(docs, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	head, _, _ := strings.Cut(string(index), "\n## Guides")
	first, listed, firstWords := linksIn(head), linksIn(string(index)), 0
	long := []string{"secure/threat-model.md", "use/kafka-differences.md"} // each is one list, which readers search
	for _, folder := range []string{"start", "use", "secure", "operate", "judge", "reference"} {
		walk(t, filepath.Join(docs, folder), ".md", func(path, text string) {
			page, words := strings.TrimPrefix(fromRoot(t, path), "docs/"), len(strings.Fields(text))
			if !slices.Contains(listed, page) {
				t.Errorf("docs/README.md doesn't list %s", page)
			}
			if folder != "reference" && words > maxGuideWords && !slices.Contains(long, page) {
				t.Errorf("%s has %d words. Move what readers only look up to the reference", page, words)
			}
			if slices.Contains(first, page) {
				firstWords += words
			}
		})
	}
	if len(first) != 10 || firstWords > maxFirstWords {
		t.Errorf("the %d first pages have %d words, want 10 pages with at most %d", len(first), firstWords, maxFirstWords)
	}
}
