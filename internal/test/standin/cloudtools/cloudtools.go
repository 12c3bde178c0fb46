// Package cloudtools stands in for gcloud and az. They keep what they create, refuse unknown commands and flags, and don't know new things
// until a script has slept. make cloud-tools lets the real programs parse the same Calls, and format the same answers.
package cloudtools

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// Tools is a project of Google and a tenant of Azure, which are empty at first. Change its fields only between scripts.
type Tools struct {
	Path string // for the variable PATH

	Tenant          string
	Apps            []*App
	Assignments     []*Assignment
	HideAssignments bool // az role assignment list is behind

	Policies     map[string][]Binding // by bucket, folder or service account
	Disabled     map[string]bool      // by service account
	OtherAllowed bool                 // the organisation accepts service accounts of other projects

	FailAt int // the number of the call, from 1, that is denied

	mu      sync.Mutex
	calls   []Call
	ids     int
	created map[string][]string // names by kind
	young   []string            // names that other services don't know yet
}

// Call is one run of a program.
type Call struct {
	Args     []string `json:"args"`
	Resource any      `json:"resource,omitempty"` // that the cloud has answered with, if flags say how to print it
	Printed  string   `json:"printed"`
}

type object = map[string]any

// command is what a program accepts. Flags are separated by spaces.
type command struct {
	operands           bool
	required, optional string
	run                func(t *Tools, a args) (resource any, err error)
}

// args are the values of flags, and under "" the operand.
type args map[string]string

// Start puts the programs into a folder, until the test ends. One script may use them at a time.
func Start(t testing.TB, tenant string) *Tools {
	dir := t.TempDir()
	ask, answer := filepath.Join(dir, "ask"), filepath.Join(dir, "answer")
	tools := &Tools{
		Path: dir + string(os.PathListSeparator) + os.Getenv("PATH"), Tenant: tenant,
		Policies: map[string][]Binding{}, Disabled: map[string]bool{}, created: map[string][]string{},
	}
	program := fmt.Sprintf("printf '%%s\\0' \"${0##*/}\" \"$@\" >%s\neval \"$(cat %s)\"\n", shell.Quote(ask), shell.Quote(answer))
	err := errors.Join(syscall.Mkfifo(ask, 0o600), syscall.Mkfifo(answer, 0o600))
	for _, name := range []string{"gcloud", "az", "sleep"} {
		syscall.ForkLock.RLock() // a child of another test would keep the file open for writing, so that it can't run
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+program), 0o700))
		syscall.ForkLock.RUnlock()
	}
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() { done <- tools.serve(ask, answer) }()
	t.Cleanup(func() {
		if err := errors.Join(os.WriteFile(ask, nil, 0), <-done); err != nil {
			t.Error(err)
		}
	})
	return tools
}

// serve answers with commands of the shell, until it is asked nothing.
func (t *Tools) serve(ask, answer string) error {
	for {
		asked, err := os.ReadFile(ask)
		if err != nil || len(asked) == 0 {
			return err
		}
		printed, err := t.call(strings.Split(strings.TrimSuffix(string(asked), "\x00"), "\x00"))
		reply := "printf %s " + shell.Quote(printed) + "; exit\n"
		if err != nil {
			reply = "printf '%s\\n' " + shell.Quote("ERROR: "+err.Error()) + " >&2; exit 1\n"
		}
		if err := os.WriteFile(answer, []byte(reply), 0); err != nil {
			return err
		}
	}
}

// HandOver passes the fields between a test and the programs. Call it before and after a script: the race detector doesn't know that named
// pipes put them in order.
func (t *Tools) HandOver() {
	t.mu.Lock()
	defer t.mu.Unlock()
}

// Calls returns the calls so far.
func (t *Tools) Calls() []Call {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.calls)
}

// Ran returns a line for each call.
func (t *Tools) Ran() (lines string) {
	for _, c := range t.Calls() {
		lines += strings.Join(c.Args, " ") + "\n"
	}
	return lines
}

func (t *Tools) call(words []string) (printed string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if words[0] == "sleep" {
		t.young = nil
		return "", nil
	}
	t.calls = append(t.calls, Call{Args: words})
	if len(t.calls) == t.FailAt {
		return "", errors.New("the caller is denied")
	}
	commands, format := gcloud, formatAsGcloud
	if words[0] == "az" {
		commands, format = az, formatAsAz
	}
	for n := 2; n <= len(words); n++ {
		c, found := commands[strings.Join(words[1:n], " ")]
		if !found {
			continue
		}
		a, err := c.parse(words[n:])
		if err != nil {
			return "", err
		}
		resource, err := c.run(t, a)
		if err != nil || a["--format"]+a["--query"] == "" {
			text, _ := resource.(string)
			return text, err
		}
		printed, err = format(resource, a)
		t.calls[len(t.calls)-1] = Call{words, resource, printed}
		return printed, err
	}
	return "", fmt.Errorf("invalid choice: %q", words)
}

func (c command) parse(words []string) (args, error) {
	a, last := args{}, ""
	for _, word := range words {
		if !strings.HasPrefix(word, "--") {
			a[last] = strings.TrimPrefix(a[last]+" "+word, " ")
			continue
		}
		name, value, _ := strings.Cut(word, "=")
		if !slices.Contains(strings.Fields(c.required+" "+c.optional), name) {
			return nil, errors.New("unrecognized arguments: " + name)
		}
		a[name], last = value, name
	}
	for _, name := range strings.Fields(c.required) {
		if a[name] == "" {
			return nil, errors.New("required: " + name)
		}
	}
	if c.operands != (a[""] != "") {
		return nil, fmt.Errorf("wrong operands: %q", a[""])
	}
	return a, nil
}

// create refuses a name that is taken.
func (t *Tools) create(kind, name string) error {
	if slices.Contains(t.created[kind], name) {
		return fmt.Errorf("%s is the subject of a conflict", name)
	}
	t.created[kind], t.young = append(t.created[kind], name), append(t.young, name)
	return nil
}

// knows reports whether other services know something by now.
func (t *Tools) knows(kind, name string) bool {
	return slices.Contains(t.created[kind], name) && !slices.Contains(t.young, name)
}

// list returns an object for each name of a kind that has a prefix.
func (t *Tools) list(kind, prefix, field string) []object {
	all := []object{}
	for _, name := range t.created[kind] {
		if strings.HasPrefix(name, prefix) {
			all = append(all, object{field: name})
		}
	}
	return all
}
