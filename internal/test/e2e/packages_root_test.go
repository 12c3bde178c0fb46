//go:build e2e && linux

package e2e

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// cleanRoot is the root folder of a Debian that has only its essential packages. systemd doesn't run there. Scripts of
// packages find a systemctl that writes down how it was called.
type cleanRoot struct {
	t   *testing.T
	dir string
}

const systemctl = `#!/bin/sh
echo "$@" >> /systemctl.log
`

func newRoot(t *testing.T) *cleanRoot {
	r := &cleanRoot{t: t, dir: t.TempDir()}
	command(t, "tar", "-C", r.dir, "-xf", need(t, "ISTHMUS_DEBIAN"), "--numeric-owner")
	if err := os.Chmod(r.dir, 0o755); err != nil { // users of the root can enter it
		t.Fatal(err)
	}
	if err := os.MkdirAll(r.path("/run/systemd/system"), 0o755); err != nil { // says that systemd runs
		t.Fatal(err)
	}
	r.write("/usr/bin/systemctl", systemctl)
	r.write("/systemctl.log", "")
	if err := os.Chmod(r.path("/usr/bin/systemctl"), 0o755); err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *cleanRoot) path(name string) string { return filepath.Join(r.dir, name) }

// run runs a program in the root. It has a network of its own, with loopback alone, and none of this machine's variables.
func (r *cleanRoot) run(args ...string) string {
	r.t.Helper()
	inside := `ip link set lo up && mount -t proc proc "$0/proc" && mount --bind /dev "$0/dev" && exec env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root chroot "$0" "$@"`
	return command(r.t, "unshare", append([]string{"--mount", "--net", "--pid", "--fork", "--kill-child", "sh", "-c", inside, r.dir}, args...)...)
}

// systemdSaw checks the calls of systemctl since the last check.
func (r *cleanRoot) systemdSaw(when string, want ...string) {
	r.t.Helper()
	text, err := os.ReadFile(r.path("/systemctl.log"))
	if err != nil {
		r.t.Fatal(err)
	}
	got := strings.FieldsFunc(strings.ReplaceAll(string(text), "--system ", ""), func(c rune) bool { return c == '\n' })
	if !slices.Equal(got, want) {
		r.t.Errorf("%s called systemctl with %q, want %q", when, got, want)
	}
	r.write("/systemctl.log", "")
}

func (r *cleanRoot) write(name, text string) {
	r.t.Helper()
	if err := os.MkdirAll(filepath.Dir(r.path(name)), 0o755); err != nil {
		r.t.Fatal(err)
	}
	if err := os.WriteFile(r.path(name), []byte(text), 0o644); err != nil {
		r.t.Fatal(err)
	}
}

func (r *cleanRoot) copy(from, name string) {
	r.t.Helper()
	text, err := os.ReadFile(from)
	if err != nil {
		r.t.Fatal(err)
	}
	r.write(name, string(text))
}

func (r *cleanRoot) holds(name, want string) {
	r.t.Helper()
	if got, err := os.ReadFile(r.path(name)); err != nil || string(got) != want {
		r.t.Errorf("%s holds %q (%v), want %q", name, got, err, want)
	}
}

func (r *cleanRoot) remove(names ...string) {
	r.t.Helper()
	for _, name := range names {
		if err := os.RemoveAll(r.path(name)); err != nil {
			r.t.Fatal(err)
		}
	}
}

// files returns the names of all files and folders.
func (r *cleanRoot) files() map[string]bool {
	r.t.Helper()
	names := map[string]bool{}
	err := filepath.WalkDir(r.dir, func(path string, _ fs.DirEntry, err error) error {
		names[strings.TrimPrefix(path, r.dir)] = true
		return err
	})
	if err != nil {
		r.t.Fatal(err)
	}
	return names
}

// since returns the files that weren't there before.
func (r *cleanRoot) since(before map[string]bool) []string {
	var added []string
	for name := range r.files() {
		if !before[name] {
			added = append(added, name)
		}
	}
	slices.Sort(added)
	return added
}
