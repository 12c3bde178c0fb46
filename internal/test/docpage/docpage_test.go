package docpage

import (
	"slices"
	"testing"
)

func TestCommandsOfAPage(t *testing.T) {
	page := "## A\n\n    isthmus topic create a \\\n      -p 2  # refused\n```console\n$ ./isthmus consume a\nx\n```\n```yaml\n    b: c\n```\n"
	want := []Command{{3, "A", "isthmus topic create a -p 2", "refused", ""}, {6, "A", "./isthmus consume a", "", "x\n"}}
	if got := Commands(page); !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}

func TestSectionsOfAPage(t *testing.T) {
	page := "# Page\n## A\na\n### B\nb\n## C\nc\n"
	for heading, want := range map[string]string{"A": "a\n### B\nb", "B": "", "C": "c\n"} {
		if got := Section(page, heading); got != want {
			t.Errorf("section %s is %q, want %q", heading, got, want)
		}
	}
}
