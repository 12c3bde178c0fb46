package main

import (
	"path/filepath"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// waitLimit limits how long we wait for a process.
const waitLimit = 90 * time.Second

// start runs a program until it is killed. Its log is in dir. http is the address of its metrics, and environ has more environment variables.
func start(dir, name, http string, environ []string, program string, args ...string) (*proc.Process, error) {
	if len(args) > 0 && args[0] == "control" {
		environ = append(slices.Clone(environ), proc.TrustAgents)
	}
	p := &proc.Process{Name: name, Log: filepath.Join(dir, name+".log"), HTTP: http}
	if err := p.Start(proc.Command(environ, program, args...)); err != nil {
		return nil, err
	}
	return p, nil
}
