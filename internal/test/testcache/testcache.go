// Package testcache finds the programs that scripts install for tests. All checkouts of a user share them. scripts/cache.sh names the
// same folder.
package testcache

import (
	"cmp"
	"os"
	"path/filepath"
)

// root is set before any test gives itself another home.
var root = cmp.Or(
	os.Getenv("ISTHMUS_TEST_CACHE"),
	filepath.Join(cmp.Or(os.Getenv("XDG_CACHE_HOME"), filepath.Join(os.Getenv("HOME"), ".cache")), "isthmus-tests"),
)

// Path returns the absolute path of a file or folder in the cache.
func Path(elements ...string) string {
	return filepath.Join(append([]string{root}, elements...)...)
}
