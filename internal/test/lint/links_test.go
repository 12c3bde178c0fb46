package lint

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	markdownLink    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	markdownHeading = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor     = regexp.MustCompile(`\]\([^)]*\)|[^\pL\pN _-]`)
)

// TestLinksLeadSomewhere checks the file and the heading of every relative link in the repository's Markdown files.
func TestLinksLeadSomewhere(t *testing.T) {
	walk(t, repositoryRoot, ".md", func(path, text string) {
		for _, link := range linksIn(text) {
			if err := followLink(path, link); err != nil {
				t.Errorf("%s links to %s: %v", fromRoot(t, path), link, err)
			}
		}
	})
}

func TestBrokenLinksAreFound(t *testing.T) {
	page := filepath.Join(t.TempDir(), "page.md")
	text := "# 1. The `agent`'s [log](page.md)\n## Twice\n## Twice\n```sh\n# comment [a](b)\n```\n`[c](d)` [e](https://example.org) [f](#twice)\n"
	if err := os.WriteFile(page, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, want := linksIn(text), []string{"page.md", "#twice"}; !slices.Equal(got, want) {
		t.Errorf("links are %q, want %q", got, want)
	}
	for link, want := range map[string]bool{
		".": true, "page.md#1-the-agents-log": true, "#twice-1": true,
		"other.md": false, "page.md#log": false, "#twice-2": false, "#comment-a": false,
	} {
		if err := followLink(page, link); (err == nil) != want {
			t.Errorf("%s: error %v, want success %v", link, err, want)
		}
	}
}

func linksIn(page string) (links []string) {
	for _, m := range markdownLink.FindAllStringSubmatch(codeSpan.ReplaceAllString(fencedBlock.ReplaceAllString(page, ""), ""), -1) {
		if !strings.Contains(m[1], ":") {
			links = append(links, m[1])
		}
	}
	return links
}

func followLink(page, link string) error {
	file, anchor, _ := strings.Cut(link, "#")
	if file != "" {
		page = filepath.Join(filepath.Dir(page), filepath.FromSlash(file))
	}
	if anchor == "" {
		_, err := os.Stat(page)
		return err
	}
	text, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	if !slices.Contains(anchorsOf(string(text)), anchor) {
		return fmt.Errorf("no heading has the anchor %s", anchor)
	}
	return nil
}

// anchorsOf returns the anchors that GitHub gives to the headings of a page.
func anchorsOf(page string) (anchors []string) {
	seen := map[string]int{}
	for _, m := range markdownHeading.FindAllStringSubmatch(fencedBlock.ReplaceAllString(page, ""), -1) {
		anchor := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")
		if n := seen[anchor]; n > 0 {
			anchors = append(anchors, fmt.Sprintf("%s-%d", anchor, n))
		} else {
			anchors = append(anchors, anchor)
		}
		seen[anchor]++
	}
	return anchors
}
