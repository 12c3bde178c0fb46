package cli

import (
	"strings"
	"testing"
)

// An empty list of shares means all of them.
func TestAListOfEmptyItemsIsNotAnEmptyList(t *testing.T) {
	if got := TidyItems([]string{"", ""}, strings.TrimSpace); len(got) == 0 {
		t.Error("the items are gone")
	}
}
