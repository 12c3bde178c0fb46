//go:build e2e

package console

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// playground is a cluster of several accounts, whose buckets check roles. The account shop owns it.
type playground struct {
	*proc.Process
	cache string // the variable with which commands find it
}

func startPlayground(t *testing.T, accounts string) *playground {
	p := &playground{cache: "XDG_CACHE_HOME=" + t.TempDir()}
	p.Process = start(t, []string{p.cache}, "playground", "--accounts", accounts, "--kafka", "127.0.0.1:0", "--catalog", "127.0.0.1:0")
	eventually.True(t, "the playground is ready", func() bool { return strings.Contains(p.Tail(math.MaxInt), "Ctrl-C stops it") })
	return p
}

func (p *playground) as(account string) []string { return []string{p.cache, "ISTHMUS_PLAY=" + account} }

// openConsole opens the owner's console in a new browser.
func (p *playground) openConsole(t *testing.T) (*tab, *proc.Process) {
	console := start(t, p.as("shop"), "console", "--open=false")
	eventually.True(t, "the console prints its link", func() bool { return printedLink.MatchString(console.Tail(math.MaxInt)) })
	return openTab(t, startBrowser(t), printedLink.FindStringSubmatch(console.Tail(math.MaxInt))[1]), console
}

// awaitRecords waits until an account reads exactly these records.
func (p *playground) awaitRecords(t *testing.T, account, topic, want string) {
	t.Helper()
	eventually.Succeeds(t, account+" reads "+topic, func() error {
		if got := sh(t, p.as(account), "isthmus consume "+topic+" || true"); got != want {
			return fmt.Errorf("it reads %q, want %q", got, want)
		}
		return nil
	})
}
