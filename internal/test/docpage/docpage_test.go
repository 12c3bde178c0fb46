package docpage

import (
	"slices"
	"testing"
)

func TestCommandsOfAPage(t *testing.T) {
	page := "text\n\n    isthmus topic create a \\\n      -p 2  # refused\n```console\n$ ./isthmus consume a\nx\n```\n```yaml\n    b: c\n```\n"
	want := []Command{{3, "isthmus topic create a -p 2", "refused", ""}, {6, "./isthmus consume a", "", "x\n"}}
	if got := Commands(page); !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}
