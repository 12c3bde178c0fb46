//go:build e2e

package cluster

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// TestLittleHappensBeforeMain: every command pays for the variables of all packages. The usual cause of a failure is a regular expression
// with a large count, which belongs in a lazyregexp.Regexp.
func TestLittleHappensBeforeMain(t *testing.T) {
	t.Parallel()
	const most = 2 << 20
	const ballast = 24 << 20 // of package headroom, which never touches it
	cmd := exec.Command(programPath(), "version")
	cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1,gctrace=1", "GOGC=100", "GOMEMLIMIT=off")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	sum := 0
	for _, m := range regexp.MustCompile(`init (github\.com/isthmusdata/\S+) .* (\d+) bytes`).FindAllStringSubmatch(string(out), -1) {
		size, err := strconv.Atoi(m[2])
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(m[1], "/headroom") {
			size -= ballast
		}
		if sum += size; size > most/20 {
			t.Logf("%s allocates %d bytes", m[1], size)
		}
	}
	// The ballast itself causes one collection, while the heap is still empty.
	if n := len(regexp.MustCompile(`gc \d+ @`).FindAll(out, -1)); n > 1 {
		t.Errorf("the program collects garbage %d times: it allocates more than package headroom allows for, or before that package", n)
	}
	if sum == 0 || sum > most {
		t.Errorf("the packages of isthmus allocate %d bytes before main, want at most %d", sum, most)
	}
}
