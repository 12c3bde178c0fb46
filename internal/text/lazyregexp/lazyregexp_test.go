package lazyregexp

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestEveryPatternCompiles: an invalid pattern doesn't stop the program's start, so it could panic in a node that is serving.
func TestEveryPatternCompiles(t *testing.T) {
	call, module, found := regexp.MustCompile("lazyregexp\\.New\\((?:`([^`]+)`\\))?"), os.DirFS("../../.."), 0
	err := fs.WalkDir(module, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(path, ".go") {
			return err
		}
		source, err := fs.ReadFile(module, path)
		for _, m := range call.FindAllSubmatch(source, -1) {
			found++
			if len(m[1]) == 0 {
				t.Errorf("%s: a pattern must be one raw string, so that this test can compile it", path)
			} else if _, err := regexp.Compile(string(m[1])); err != nil {
				t.Errorf("%s: %v", path, err)
			}
		}
		return err
	})
	if err != nil || found == 0 {
		t.Fatalf("found %d patterns: %v", found, err)
	}
}
